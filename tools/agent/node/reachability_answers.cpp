#include "agent/node/reachability_answers.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "agent/system/error_output.hpp"
#include "serf/rpc/codec.hpp"

namespace memberlist::agent {

namespace {

constexpr int rounds_max = 2;  // more questions at the same time are ignored

// Anybody can send such data. The reader limits how deeply it is nested.
std::vector<std::string> names_in(BytesView data) {
    serf::rpc::Reader reader(data.size());
    reader.add(data);
    serf::rpc::Value names;
    std::vector<std::string> list;
    if (reader.next(names) != Errc::ok || !names.is_array() || names.size() > reachability_members_max)
        return list;
    // Each member once, or else one question could flood it.
    for (const auto& name : names) {
        if (name.is_string() && std::find(list.begin(), list.end(), name.get<std::string>()) == list.end())
            list.push_back(name.get<std::string>());
    }
    return list;
}

}  // namespace

// One question. The callbacks of its pings share it, and the last one answers.
class ReachabilityAnswers::Round {
public:
    Round(const serf::Serf& serf, const serf::Query& query, std::shared_ptr<int> running)
        : names(names_in(query.payload)),
          answer(names.size(), '?'),
          serf_(serf),
          query_(query),
          running_(std::move(running)) {
        ++*running_;
    }
    ~Round() {
        --*running_;
        std::ignore = serf_.respond(query_, as_bytes(answer));
    }
    Round(const Round&) = delete;
    Round& operator=(const Round&) = delete;

    // Asks the members that did not answer over UDP for an acknowledgement. The question reaches
    // them through others, too, but the acknowledgement comes directly. If it arrives, only the
    // packets from us to them are lost.
    static void listen(const std::shared_ptr<Round>& round) {
        constexpr std::chrono::milliseconds timeout{1'500};
        std::vector<std::string> silent;
        for (std::size_t i = 0; i < round->names.size(); ++i) {
            const char ways = round->answer[i];
            if (ways != '?' && ((ways - '0') & answers_packets) == 0) silent.push_back(round->names[i]);
        }
        if (silent.empty()) return;
        const auto note = [round](const serf::QueryReply& reply) {
            const auto from = std::find(round->names.begin(), round->names.end(), reply.from);
            if (reply.kind != serf::QueryReply::Kind::ack || from == round->names.end()) return;
            char& ways = round->answer[static_cast<std::size_t>(from - round->names.begin())];
            ways = static_cast<char>(ways + sends_packets);
        };
        const serf::QueryOptions options{
            .nodes = std::move(silent), .tags = {}, .wants_acks = true, .timeout = timeout};
        std::ignore = round->serf_.start_query("_serf_ping", {}, options, note);
    }

    const std::vector<std::string> names;
    std::string answer;
    std::size_t open_pings = 0;

private:
    serf::Serf serf_;
    const serf::Query query_;
    const std::shared_ptr<int> running_;
};

bool ReachabilityAnswers::handle(const serf::Serf& serf, const serf::Event& event) {
    const auto* query = std::get_if<serf::Query>(&event);
    if (query == nullptr || query->name != reachability_question) return false;
    Memberlist list = serf.memberlist();
    if (*running_ >= rounds_max) {
        if (list.now() < next_complaint_) return true;
        next_complaint_ = list.now() + std::chrono::minutes(1);
        complain("ignoring a check of reachability: the limit is " + std::to_string(rounds_max) +
                 " at a time");
        return true;
    }
    // With --profile wan, a node's own timeout is longer than the member that asks will wait.
    constexpr std::chrono::seconds ping_timeout{1};
    const auto round = std::make_shared<Round>(serf, *query, running_);
    for (std::size_t i = 0; i < round->names.size(); ++i) {
        const auto target = serf.find_member(round->names[i]);
        if (!target || target->status != serf::MemberStatus::alive || target->name == list.local_node().name)
            continue;
        round->answer[i] = '0';
        for (const char way : {answers_packets, answers_streams}) {
            const auto note = [round, i, way](std::error_code error, Duration) {
                if (!error) round->answer[i] = static_cast<char>(round->answer[i] + way);
                if (--round->open_pings == 0) Round::listen(round);
            };
            ++round->open_pings;
            list.start_ping(node_of(*target), ping_timeout, {.over_stream = way == answers_streams}, note);
        }
    }
    return true;
}

Node node_of(const serf::Member& member) {
    return {.name = member.name, .address = member.address, .meta = {}, .versions = member.versions};
}

}  // namespace memberlist::agent
