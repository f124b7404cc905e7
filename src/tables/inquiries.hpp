// Inquiries: find out whether a silent member ignores all requests, as a plain Go member does, or
// is only cut off, paused or losing packets. Only a member that ignores requests is sure to lack
// the table.
//
// An inquiry sends small requests, the questions, between two pings. If both pings are acked, the
// member was there to hear the questions. The pings also introduce us, because a member that has
// missed the gossip about us drops our requests. Without loss, an inquiry costs a plain Go member
// six acks, two packets and a stream. All tables of our node share the result. Not thread-safe.
//
// The stages are Waiting -> FirstPing -> Questioning -> LastPing, and each can fall back to
// Waiting. While another table inquires about the same member, Following comes before FirstPing.
//
// What always holds:
// - Only current members have an inquiry, and one that is_open() is not begun again.
// - In FirstPing and LastPing, the result of at least one copy of the ping is still to come.
#pragma once

#include "base/assert.hpp"
#include "tables/partners.hpp"

namespace memberlist::tables {

// What a ping has shown of a member.
enum class Presence : std::uint8_t {
    silent,
    acks,
    reads_requests,  // the member has sent our protocol's greeting, so it is no plain Go member
};

class Inquiries {
public:
    // `context` and `partners` must outlive this object.
    Inquiries(Context& context, Partners& partners) : context_(context), partners_(partners) {}

    // Call it when we have asked the member for its versions. Begins an inquiry if
    // Partners::is_in_doubt() holds for the member, and it has no inquiry yet.
    void on_asked(TimePoint now, const std::string& member);
    // Call it when our request for the member's versions has ended.
    void on_compare_over(const std::string& member);
    void forget(const std::string& member) { inquiries_.erase(member); }
    void on_ping_over(TimePoint now, const std::string& member, LogicalTime ping, Presence presence);
    void on_question_over(TimePoint now, const std::string& member, LogicalTime question, bool has_timed_out);

    // Whether pings or questions to the member are under way.
    bool is_open(const std::string& member) const;

    void send_due(TimePoint now);
    TimePoint next_deadline() const;

private:
    // The pause before the first ping. Most members answer our request for their versions during
    // this pause, and need no ping.
    struct Waiting {
        TimePoint until;
    };
    // Another table of this node is testing whether the member ignores requests. We adopt that
    // table's result, even if our own request to the member has timed out by then.
    struct Following {
        TimePoint next_look;
    };
    // Each ping is sent several times under one id, so that one lost packet does not spoil an
    // inquiry.
    struct Ping {
        LogicalTime id = 0;
        int open_copies = 0;

        // Counts the result of one copy. Returns whether the ping is now decided, because the
        // member has responded or all copies have failed. Copies of other pings are ignored.
        bool is_decided_by(LogicalTime copy, Presence presence) {
            MEMBERLIST_ASSERT(open_copies > 0);
            return copy == id && (presence != Presence::silent || --open_copies == 0);
        }
    };
    // The first ping tests whether the member is reachable at all.
    struct FirstPing {
        Ping ping;
        TimePoint sent;
    };
    // The member has acked the first ping, and we wait for its answer to our test requests.
    struct Questioning {
        LogicalTime last_question = 0;
    };
    // Our test requests have timed out. The last ping tests whether the member is still reachable.
    struct LastPing {
        Ping ping;
    };
    using Stage = std::variant<Waiting, Following, FirstPing, Questioning, LastPing>;

    Duration first_wait() const { return context_.timing.answer_timeout / 3; }
    Stage begin(TimePoint now, const std::string& member);
    Ping send_ping(const std::string& member);
    LogicalTime send_questions(const std::string& member);

    Context& context_;
    Partners& partners_;
    std::map<std::string, Stage> inquiries_;
};

}  // namespace memberlist::tables
