// KeptFrames reads the frames of kept connections as content (docs/internals/topics.md), and joins
// the messages that travel in pieces.
//
// A frame has no type byte, and a capture may lack the frames before it, so its form and position
// tell what it is. Unfinished messages are forgotten beyond the bounds below; their pieces are
// still shown. Not thread-safe.
#pragma once

#include <map>

#include "dissect/arrival.hpp"
#include "dissect/layer.hpp"
#include "dissect/tree_budget.hpp"
#include "messaging/frames.hpp"

namespace memberlist::tools {

class KeptFrames {
public:
    static constexpr std::size_t held_bytes_max = std::size_t{64} << 20;
    static constexpr std::size_t messages_max = 1'024;

    // `frame`: the payload of a user message on a stream. Returns nothing if it is no frame.
    std::optional<Content> read(BytesView frame, StreamPosition position, TreeBudget& budget);

private:
    struct Unfinished {
        std::uint64_t number = 0;
        Bytes envelope;  // as far as it has come
    };

    Content batch_content(const messaging::Batch& batch, TreeBudget& budget);
    std::optional<Content> message_in(const messaging::Record& record, std::uint64_t channel,
                                      TreeBudget& budget);
    // Returns the envelope if this piece completes it.
    std::optional<Bytes> join(const messaging::Record& piece, std::uint64_t channel);

    std::map<std::uint64_t, Unfinished> unfinished_;  // by channel, which has one at a time
    std::size_t held_bytes_ = 0;                      // the capacity of all their envelopes
};

}  // namespace memberlist::tools
