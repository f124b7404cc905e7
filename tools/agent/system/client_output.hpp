// ClientOutput: the messages that wait to be sent to one client of the agent. A client that does
// not read loses records, and delays nobody but itself. Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>

#include <functional>
#include "memberlist/bytes.hpp"

namespace memberlist::agent {

class ClientOutput {
public:
    static constexpr std::chrono::seconds usual_patience{3};
    // The default limit on queued stream records. Go's agent has the same limit for each stream.
    static constexpr std::size_t usual_records_max = 512;

    ClientOutput() = default;
    // `patience` is how long answer() waits for a client that does not read. `on_change` is called,
    // with `mutex_` held, whenever there may be a new message, and a last time when this object is
    // closed.
    explicit ClientOutput(std::chrono::milliseconds patience, std::size_t records_max = usual_records_max,
                          std::function<void()> on_change = {})
        : patience_(patience), records_max_(records_max), on_change_(std::move(on_change)) {}

    // Queues an answer to a request. If the queue is full, blocks until the client has read some
    // answers, or closes this object if the client does not read in time. Returns false if this
    // call has closed the object.
    bool answer(Bytes message);
    // Queues a record of a stream. Drops it if the queue is full, unless it is the stream's last
    // record, which clients wait for.
    void record(Bytes message, bool is_last = false);
    // Returns whether there is room for a record. If not, counts one as dropped, so that the caller
    // need not build it.
    bool has_room_for_record();
    // How many records were dropped.
    std::size_t dropped() const;
    // Whether the latest record was dropped, because the client does not read.
    bool has_stalled() const;

    // Keeps records back until an answer that must come first has been added.
    class Pause {
    public:
        explicit Pause(ClientOutput& output) : output_(output) { output_.set_paused(true); }
        ~Pause() { output_.set_paused(false); }
        Pause(const Pause&) = delete;
        Pause& operator=(const Pause&) = delete;

    private:
        ClientOutput& output_;
    };

    // Returns the next message, or nullopt if none is waiting. Does not block.
    std::optional<Bytes> take_waiting();
    // Accepts no more messages. take_waiting() still returns those that wait.
    void close();
    bool is_closed() const;

private:
    void set_paused(bool is_paused);
    std::optional<Bytes> take_next();
    bool has_room_for(const Bytes& answer) const;
    bool admit_record();
    void report_change() const {
        if (on_change_) on_change_();
    }
    bool may_take_record() const { return !records_.empty() && !is_paused_; }

    const std::chrono::milliseconds patience_ = usual_patience;
    const std::size_t records_max_ = usual_records_max;
    const std::function<void()> on_change_;
    mutable std::mutex mutex_;  // guards the members below
    std::condition_variable changed_;
    std::deque<Bytes> answers_;
    std::size_t answer_bytes_ = 0;
    std::deque<Bytes> records_;
    std::size_t record_bytes_ = 0;
    std::size_t dropped_ = 0;
    bool has_stalled_ = false;
    bool is_paused_ = false;
    bool is_closed_ = false;
};

}  // namespace memberlist::agent
