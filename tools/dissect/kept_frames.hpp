// KeptFrames decodes the traffic of "kept" connections, which nodes keep open to send many topic
// messages (docs/internals/topics.md). Each frame on such a connection is a greeting, a batch of
// messages or a confirmation. Messages that were split into pieces are joined again.
//
// A frame has no type byte, and a capture may lack the frames before it, so its kind is inferred
// from its form and its position in the stream. Unfinished messages are forgotten if they exceed
// the bounds below; their pieces are still shown. Not thread-safe.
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

    // Decodes `frame`, the payload of a user message on a stream. Returns nothing if the payload is
    // not a greeting, a batch of topic messages or a confirmation.
    std::optional<Content> read(BytesView frame, StreamPosition position, TreeBudget& budget);

private:
    struct Unfinished {
        std::uint64_t number = 0;
        Bytes envelope;  // the pieces that have arrived so far
    };

    Content batch_content(const messaging::Batch& batch, TreeBudget& budget);
    std::optional<Content> message_in(const messaging::Record& record, std::uint64_t channel,
                                      TreeBudget& budget);
    // Adds one piece of a split message. Returns the whole encoded message if this piece completes
    // it.
    std::optional<Bytes> join(const messaging::Record& piece, std::uint64_t channel);

    // The unfinished message of each channel. A channel has at most one at a time.
    std::map<std::uint64_t, Unfinished> unfinished_;
    // The total capacity of the envelopes in `unfinished_`.
    std::size_t held_bytes_ = 0;
};

}  // namespace memberlist::tools
