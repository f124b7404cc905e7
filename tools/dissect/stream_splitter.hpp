// StreamSplitter cuts what one side of a connection sends into its messages. It needs no keys.
//
// Most streams have one message, and nodes ignore any bytes behind it. So the first message is held
// with such bytes until flush(), unless a second message begins. The connection is then a kept one,
// and each message is ready as soon as it is complete. After a gap, reading resumes with the first
// segment that begins like a message: both sides take turns, so each message begins a segment.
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
    // Bytes are missing behind those that have come.
    void on_gap(WallTime time, Missing why);
    // The other side has shown that the connection is kept.
    void on_kept() { is_kept_ = true; }

    std::optional<Arrival> next();
    // Returns whatever is held as one arrival.
    std::optional<Arrival> flush();

    bool is_kept() const { return is_kept_; }
    bool holds_whole_message() const { return progress_ == Progress::whole; }
    bool is_inside_message() const { return progress_ == Progress::partial && !held().empty(); }
    // No further bytes can make a message of what is held.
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
    std::optional<Arrival> ready_;  // precedes it
    Bytes buffer_;
    std::size_t taken_ = 0;  // bytes of buffer_ that have been returned
    WallTime last_time_;     // of the last input
    std::optional<StreamExtent> extent_;
    Progress progress_ = Progress::partial;
    std::size_t message_bytes_ = 0;  // if it is whole
    bool is_kept_ = false;
    std::string label_;
};

// Calls `use` with each message of all that one side has sent, and at least once.
void split_stream(Arrival stream, const std::function<void(const Arrival&)>& use);

}  // namespace memberlist::tools
