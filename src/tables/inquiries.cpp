#include "tables/inquiries.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "tables/codec.hpp"

namespace memberlist::tables {

void Inquiries::on_asked(TimePoint now, const std::string& member) {
    if (partners_.is_in_doubt(member)) inquiries_.try_emplace(member, Waiting{now + first_wait()});
}

void Inquiries::on_compare_over(const std::string& member) {
    const auto found = inquiries_.find(member);
    if (found != inquiries_.end() && std::holds_alternative<Waiting>(found->second)) inquiries_.erase(found);
}

void Inquiries::send_due(TimePoint now) {
    for (auto next = inquiries_.begin(); next != inquiries_.end();) {
        const auto entry = next++;
        MEMBERLIST_ASSERT(partners_.contains(entry->first));
        if (std::holds_alternative<Following>(entry->second)) {
            entry->second = begin(now, entry->first);
            continue;
        }
        const auto* const waiting = std::get_if<Waiting>(&entry->second);
        if (waiting == nullptr || now < waiting->until) continue;
        if (partners_.is_in_doubt(entry->first)) {
            entry->second = begin(now, entry->first);
        } else {
            inquiries_.erase(entry);
        }
    }
}

// Begins to test whether the member ignores requests. If another table has already found that it
// does, that result is adopted only here, after the member has had time to disprove it by answering
// our own request.
Inquiries::Stage Inquiries::begin(TimePoint now, const std::string& member) {
    MEMBERLIST_ASSERT(!is_open(member));
    if (const MemberKnowledge* const node = context_.knowledge) {
        if (node->is_under_inquiry(member)) return Following{now + context_.timing.round};
        if (node->ignores_requests(member)) partners_.note_ignoring(member);
    }
    // We now know whether the member holds the table. A sync may be waiting for that, so we return
    // the deadline `now`, which makes the table advance again at once.
    if (!partners_.is_in_doubt(member)) return Waiting{now};
    return FirstPing{.ping = send_ping(member), .sent = now};
}

bool Inquiries::is_open(const std::string& member) const {
    const auto found = inquiries_.find(member);
    if (found == inquiries_.end()) return false;
    return !std::holds_alternative<Waiting>(found->second) &&
           !std::holds_alternative<Following>(found->second);
}

void Inquiries::on_ping_over(TimePoint now, const std::string& member, LogicalTime ping, Presence presence) {
    const auto found = inquiries_.find(member);
    if (found == inquiries_.end()) return;
    Stage& stage = found->second;
    if (auto* const first = std::get_if<FirstPing>(&stage);
        first != nullptr && first->ping.is_decided_by(ping, presence)) {
        if (presence == Presence::acks) {
            stage = Questioning{send_questions(member)};
        } else {
            // Count the pause from the ping's start, so that pings that fail at once cause no busy
            // loop.
            stage = Waiting{first->sent + first_wait()};
        }
    } else if (auto* const last = std::get_if<LastPing>(&stage);
               last != nullptr && last->ping.is_decided_by(ping, presence)) {
        if (presence == Presence::acks) {
            partners_.note_ignoring(member);
            if (context_.knowledge != nullptr) context_.knowledge->note_requests_ignored(member);
        }
        stage = Waiting{now};  // A new inquiry begins if the member is still in doubt.
    }
}

// Only a timeout suggests that the member ignores requests. Any other result means that the member
// has replied, or that the question was never sent.
void Inquiries::on_question_over(TimePoint now, const std::string& member, LogicalTime question,
                                 bool has_timed_out) {
    const auto found = inquiries_.find(member);
    if (found == inquiries_.end()) return;
    const auto* const questioning = std::get_if<Questioning>(&found->second);
    if (questioning == nullptr || questioning->last_question != question) return;
    if (has_timed_out) {
        found->second = LastPing{send_ping(member)};
    } else {
        found->second = Waiting{now + first_wait()};
    }
}

TimePoint Inquiries::next_deadline() const {
    TimePoint next = TimePoint::max();
    for (const auto& [member, stage] : inquiries_) {
        if (const auto* const waiting = std::get_if<Waiting>(&stage)) next = std::min(next, waiting->until);
        if (const auto* const following = std::get_if<Following>(&stage))
            next = std::min(next, following->next_look);
    }
    return next;
}

Inquiries::Ping Inquiries::send_ping(const std::string& member) {
    const Ping ping{.id = ++context_.logical_time, .open_copies = 3};
    for (int i = 0; i < ping.open_copies; ++i)
        context_.out.sends.push_back({.kind = Outputs::Send::ping, .member = member, .request = ping.id});
    return ping;
}

// Sends three test requests, one on a stream and two in packets: the stream gets through where
// packets are lost, and the packets where TCP is blocked. Each is a request for maps that names no
// map. Its answer has only two bytes, and so gets through wherever an ack does.
LogicalTime Inquiries::send_questions(const std::string& member) {
    using Send = Outputs::Send;
    for (const Send::Kind kind : {Send::stream_request, Send::plain_request, Send::plain_request}) {
        context_.out.sends.push_back({.kind = kind,
                                      .member = member,
                                      .payload = begin_message(Message::pull),
                                      .request = ++context_.logical_time,
                                      .timeout = context_.timing.answer_timeout - first_wait()});
    }
    return context_.logical_time;
}

}  // namespace memberlist::tables
