#include "agent/node/reachability_answers.hpp"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "agent/system/error_output.hpp"
#include "serf/rpc/codec.hpp"

namespace memberlist::agent {

namespace {

// The limit on queries that are handled at the same time; further ones are ignored.
constexpr int rounds_max = 2;

// Decodes the names of the members to ping from a query. Any member can send this data, so it is
// read with rpc::Reader, which limits the nesting depth.
std::vector<std::string> names_in(BytesView data) {
    serf::rpc::Reader reader(data.size());
    reader.add(data);
    serf::rpc::Value names;
    std::vector<std::string> list;
    if (reader.next(names) != Errc::ok || !names.is_array() || names.size() > reachability_members_max)
        return list;
    // Skip repeated names, or else one query could flood a member with pings.
    for (const auto& name : names) {
        if (name.is_string() && std::find(list.begin(), list.end(), name.get<std::string>()) == list.end())
            list.push_back(name.get<std::string>());
    }
    return list;
}

}  // namespace

// The handling of one reachability query. The callbacks of its pings share this object, and its
// destructor sends the answer when the last callback has finished.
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

    // Sends a Serf query that asks for an acknowledgement from the members that did not answer our
    // UDP ping. The query is gossiped, so it reaches them through other members, too, but the
    // acknowledgement comes directly. If it arrives, only the packets from us to that member are
    // lost.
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
    // Ping with a fixed timeout instead of the node's probe timeout. With --profile wan, the probe
    // timeout is longer than the query's sender waits for our answer.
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
