// StreamSplitter cuts what one side of a connection sends into its messages. It needs no keys.
//
// Most streams have one message, and nodes ignore any bytes after it. So the first message is held,
// together with such bytes, until flush(), unless a second message begins. The connection then
// counts as "kept" (open for many messages), and each message is ready as soon as it is complete.
// After a gap, reading resumes with the first segment that begins like a message. That works
// because the two sides take turns, so each message begins at the start of a segment.
//
// Holds at most one message of wire::Limits::stream_message_bytes. Call next() after
// each input until it returns nothing. Not thread-safe.
#pragma once

#include <functional>

#include "dissect/arrival.hpp"
#include "dissect/stream_extent.hpp"

namespace memberlist::tools {

class StreamSplitter {
public:
    // `first` has the addresses, time and position of the first message, and no bytes.
    explicit StreamSplitter(Arrival first) : current_(std::move(first)) {}

    void on_bytes(WallTime time, BytesView segment);
    // Reports that bytes are missing after those that have arrived.
    void on_gap(WallTime time, Missing why);
    // Reports that the opposite direction has shown this to be a kept connection, which carries
    // several messages.
    void on_kept() { is_kept_ = true; }

    std::optional<Arrival> next();
    // Returns all buffered bytes as one message, even if it is incomplete.
    std::optional<Arrival> flush();

    bool is_kept() const { return is_kept_; }
    bool holds_whole_message() const { return progress_ == Progress::whole; }
    bool is_inside_message() const { return progress_ == Progress::partial && !held().empty(); }
    // Whether the held bytes cannot become a valid message, whatever bytes follow.
    bool is_unreadable() const { return progress_ == Progress::unreadable; }
    // The last label that this side has sent, or empty.
    const std::string& label() const { return label_; }
    std::size_t held_bytes() const { return held().size(); }
    std::size_t memory_bytes() const { return buffer_.capacity(); }

private:
    enum class Progress { partial, whole, unreadable };

    BytesView held() const { return BytesView(buffer_).subspan(taken_); }
    bool lacks_beginning() const;
    void measure();
    Arrival take(std::size_t bytes);

    Arrival current_;               // describes the message at the start of held()
    std::optional<Arrival> ready_;  // a finished message that precedes `current_`
    Bytes buffer_;
    std::size_t taken_ = 0;  // bytes of buffer_ that have been returned
    WallTime last_time_;     // when the last bytes arrived
    std::optional<StreamExtent> extent_;
    Progress progress_ = Progress::partial;
    std::size_t message_bytes_ = 0;  // the size of the held message, once it is whole
    bool is_kept_ = false;
    std::string label_;
};

// Splits `stream`, which has all bytes that one side has sent, and calls `use` with each message.
// `use` is called at least once.
void split_stream(Arrival stream, const std::function<void(const Arrival&)>& use);

}  // namespace memberlist::tools
