// Deliveries: the queue of received messages that the application has not seen yet. The protocol
// only adds to this queue, so the protocol never waits for a handler.
//
// Each sender has a lane, which keeps its order, and the lanes take turns. While messages of a
// connection wait there, the sender's packets get a second lane. Answers to our requests and
// background traffic share the "prompt" lane, which gets up to half of the time, so a member that
// is overloaded can still make requests. Not thread-safe.
//
// These always hold:
// - A sender's lane exists only while something waits in it.
// - The counts of a lane cover only what waits in it, and `total_` is the sum over all lanes.
#pragma once

#include <array>
#include <list>
#include <map>
#include <set>

#include "messaging/context.hpp"
#include "messaging/frames.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

// Identifies one message that came on a connection, or that this node sent to itself.
struct RecordId {
    std::uint64_t channel = 0;
    std::uint64_t number = 0;
    friend auto operator<=>(const RecordId&, const RecordId&) = default;
};

// How a message has reached us.
struct Arrival {
    std::optional<RecordId> record{};  // none for a packet or a one-shot stream
    // For a repeated request: the earliest time, on our clock, at which the original can have been
    // sent.
    std::optional<TimePoint> first_sent{};
    // For a request: how long its caller will still wait, if the caller has told us.
    std::optional<Duration> time_left{};
};

struct Delivery {
    TopicMessage message;
    CallPart part{};
    Traffic traffic = Traffic::application;
    SocketAddress from{};
    TimePoint arrived{};
    std::optional<RecordId> record{};  // none for a packet or a one-shot stream

    // Whether this is a message whose sender waits for us to confirm that it has been handled.
    bool is_held() const { return record && part.role == CallPart::none; }
};

class Deliveries {
public:
    static constexpr std::size_t count_max = 65'536;

    explicit Deliveries(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    // Whether the queue can take the delivery. The rule is that of Quota::has_room(), so a sender
    // that fills the queue does not block the other senders.
    bool has_room(const Delivery& delivery) const;
    // Whether the request would wait so long for its handler that it should be refused at once.
    bool is_overloaded(const Delivery& request, Duration time_left) const;
    // Whether a request that has reached the front of the queue has so little time left that it
    // should be refused, in favor of the requests behind it.
    bool is_too_late(Duration time_left, Duration timeout) const;
    // Measures how fast handlers run. Call it when a delivery goes to a handler, but not for a
    // refused request, which takes no time and would distort the measurement.
    void note_handler(TimePoint now) {
        if (!lanes_.empty()) pace_.on_handler(now);
    }
    void add(Delivery delivery);
    std::optional<Delivery> take(TimePoint now);
    // Takes this sender's next delivery for the application, even if another sender would be next.
    std::optional<Delivery> take_of(const std::string& sender);

    // What to tell the sender of a message that this queue has taken: `held`, `no_handler` or
    // `accepted`.
    StatusCode status_of(RecordId record) const;
    // The message has left the queue, and has found no handler.
    void note_unhandled(RecordId record);
    // The sender has got the status of each earlier record of this channel.
    void forget_before(RecordId record);
    bool has_any_of(const std::string& sender) const { return lanes_.contains({sender, Track::main}); }
    // Whether any sender's queue still holds a delivery that had arrived by `time`.
    bool has_any_until(TimePoint time) const;
    // How many of the application's plain messages that had arrived by `time` still wait.
    std::size_t messages_until(TimePoint time) const;
    std::size_t size() const { return total_.messages; }
    // Returns how many of the application's messages it has dropped.
    std::size_t clear();

private:
    struct Lane {
        std::list<Delivery> waiting;
        std::size_t bytes = 0;
        std::size_t messages = 0;  // plain messages, without requests and answers
        std::size_t held = 0;
    };
    enum class Track : std::uint8_t { main, packets };
    using LaneId = std::pair<std::string, Track>;
    using Lanes = std::map<LaneId, Lane>;

    // Measures the time from the start of one handler to the start of the next. It is reset
    // whenever the queues of all senders are empty.
    class Pace {
    public:
        void on_handler(TimePoint now);
        // The time per handler in the faster of the last two measurements, so that a single pause
        // does not count. Zero until there are two measurements.
        Duration per_handler() const { return std::min(last_[0], last_[1]) / handlers; }

    private:
        static constexpr int handlers = 4;  // the number of handlers in one measurement
        std::uint64_t count_ = 0;
        TimePoint began_{};
        std::array<Duration, 2> last_{};
    };

    LaneId lane_for(const Delivery& delivery) const;
    bool is_prompt(const Delivery& delivery) const;
    Delivery take_from(Lanes::iterator lane);
    Delivery pop(Lane& lane);

    const std::size_t bytes_max_;
    Lanes lanes_;
    // The queue that was served last. The senders' queues are served in the order of their names.
    LaneId last_served_;
    Lane prompt_;
    Quota::Amount total_;
    std::set<RecordId> records_;    // of the held messages
    std::set<RecordId> unhandled_;  // at most `count_max`
    Pace pace_;
    // How much more time the deliveries in `prompt_` have had than those in the senders' queues,
    // while both kinds were waiting.
    Duration prompt_lead_{};
    std::optional<TimePoint> contested_since_;
};

}  // namespace memberlist::messaging
