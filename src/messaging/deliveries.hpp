// Deliveries: what we have received, and the application has not seen yet. The protocol only adds
// to this queue, so it never waits for a handler.
//
// Each sender has a lane, which keeps its order, and the lanes take turns. Answers to our requests
// and background traffic have a lane that gets up to half of the time, so a member that is
// overloaded can still make requests. Not thread-safe.
#pragma once

#include <array>
#include <list>
#include <map>
#include <set>

#include "messaging/context.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

// Names a record of a connection, or a message to ourselves.
struct RecordId {
    std::uint64_t channel = 0;
    std::uint64_t number = 0;
    friend auto operator<=>(const RecordId&, const RecordId&) = default;
};

// How a message has reached us.
struct Arrival {
    std::optional<RecordId> record{};  // none for a packet or a single stream
    // For a repeated request: a time on our clock before which it was not first sent.
    std::optional<TimePoint> first_sent{};
    std::optional<Duration> time_left{};  // for a request, if its caller has told us
};

struct Delivery {
    TopicMessage message;
    CallPart part{};
    Traffic traffic = Traffic::application;
    SocketAddress from{};
    TimePoint arrived{};
    std::optional<RecordId> record{};  // if its sender waits until it is handled
};

class Deliveries {
public:
    static constexpr std::size_t count_max = 65'536;

    explicit Deliveries(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    // As with a Quota, a sender that fills the queue does not block the others.
    bool has_room(const Delivery& delivery) const;
    // Whether a request of this sender would begin too late to be worth queuing.
    bool is_overloaded(TimePoint now, const std::string& sender, std::optional<Duration> time_left) const;
    void add(Delivery delivery);
    std::optional<Delivery> take(TimePoint now);

    bool holds(RecordId record) const { return records_.contains(record); }
    bool has_any_of(const std::string& sender) const { return lanes_.contains(sender); }
    // Whether one of the application's is left that had arrived by then.
    bool has_any_until(TimePoint time) const;
    std::size_t size() const { return total_.messages; }
    // Returns how many of the application's messages it has dropped.
    std::size_t clear();

private:
    struct Lane {
        std::list<Delivery> waiting;
        std::size_t bytes = 0;
        std::size_t messages = 0;  // as opposed to requests and answers
    };
    using Lanes = std::map<std::string, Lane>;

    // The time from one handler to the next, since the lanes were last empty.
    class Pace {
    public:
        void on_taken(TimePoint now);
        // The faster of two measurements, so that one pause does not count. Zero before that.
        Duration per_handler() const { return std::min(last_[0], last_[1]) / handlers; }

    private:
        static constexpr int handlers = 8;  // per measurement
        std::uint64_t taken_ = 0;
        TimePoint began_{};
        std::array<Duration, 2> last_{};
    };

    bool is_prompt(const Delivery& delivery) const;
    Delivery pop(Lane& lane);

    const std::size_t bytes_max_;
    Lanes lanes_;
    std::string last_served_;  // lanes take turns in the order of their names
    Lane prompt_;
    Quota::Amount total_;
    std::set<RecordId> records_;
    Pace pace_;
    // While both kinds wait: how much more time the prompt lane has had than the others.
    Duration prompt_lead_{};
    std::optional<TimePoint> contested_since_;
};

}  // namespace memberlist::messaging
