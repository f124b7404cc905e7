#include "agent/commands/reachability.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "agent/node/reachability_answers.hpp"
#include "memberlist/text.hpp"
#include "serf/core/undecoded_members.hpp"
#include "serf/rpc/codec.hpp"
#include "status/name_text.hpp"
#include "text/text_table.hpp"

namespace memberlist::agent {

namespace {

using serf::rpc::Value;

// The room for member names in a query. The rest of its 1024 bytes is left for the other fields.
constexpr std::size_t query_bytes_max = 700;
constexpr std::size_t filter_bytes_max = query_bytes_max / 2;
constexpr const char* room_for_names = "25 names of 10 bytes fit, or 15 names of 20 bytes";

std::size_t bytes_of(const std::string& name) { return name.size() + 3; }

// How many of the names, from `first` on, fit into a query.
std::size_t names_that_fit(const std::vector<std::string>& names, std::size_t first, std::size_t bytes_max) {
    std::size_t bytes = 0;
    std::size_t last = first;
    while (last < names.size() && (last == first || bytes + bytes_of(names[last]) < bytes_max))
        bytes += bytes_of(names[last++]);
    return last - first;
}

// Whether `answer` comes from one of our agents. A Go agent answers with whatever its handler for
// all queries prints. Our agents send one digit or '?' per target, and always '?' for themselves.
bool is_our_answer(std::string_view answer, const std::string& from,
                   const std::vector<std::string>& targets) {
    if (answer.size() != targets.size() || answer.find_first_not_of("01234567?") != std::string_view::npos)
        return false;
    const auto own = std::find(targets.begin(), targets.end(), from);
    return own == targets.end() || answer[static_cast<std::size_t>(own - targets.begin())] == '?';
}

// Names the members that the user expects in the table, but that are not alive: those in `wanted`,
// and the failed ones. Empty if there are none.
std::string warning_of_unchecked(serf::Serf& serf, const std::vector<std::string>& wanted) {
    std::map<std::string, std::string> reasons;
    for (const std::string& name : wanted) reasons[name] = "no such member";
    serf::visit_known_members(serf, [&](const serf::KnownMember& member) {
        const bool has_failed = member.status == serf::MemberStatus::failed;
        if (member.status == serf::MemberStatus::alive) {
            reasons.erase(member.name);
        } else if (has_failed || reasons.contains(member.name)) {
            reasons[member.name] = has_failed ? "failed" : "leaving or left";
        }
        return true;
    });
    std::string text;
    std::size_t untold = reasons.size();
    for (const auto& [name, reason] : reasons) {
        if (text.size() > message_bytes_shown / 2) break;
        text.append(text.empty() ? "not checked: " : ", ");
        text.append(tools::readable_text(status::name_text(name), name_bytes_shown));
        text.append(" (").append(reason).append(")");
        --untold;
    }
    return untold == 0 ? text : text + ", and " + std::to_string(untold) + " more";
}

class Inquiry {
public:
    explicit Inquiry(CommandContext& node) : serf_(*node.serf), list_(node.list) {}

    // Chooses the members that will ping each other: the live ones in `wanted`, or all live members
    // if `wanted` is empty.
    Result<void> choose(const std::vector<std::string>& wanted) {
        std::size_t count = 0;
        const auto is_chosen = [&](const serf::MemberView& member) {
            const bool is_wanted =
                wanted.empty() || std::find(wanted.begin(), wanted.end(), member.name) != wanted.end();
            if (!is_wanted || member.status != serf::MemberStatus::alive) return false;
            return ++count <= reachability_members_max;
        };
        for (const serf::Member& member : serf_.find_members(is_chosen)) members_[member.name] = member;
        warning_ = warning_of_unchecked(serf_, wanted);
        if (members_.size() < 2)
            return Error{Errc::invalid_argument,
                         "this needs at least two live members" + (warning_.empty() ? "" : "; " + warning_)};
        if (count > reachability_members_max)
            return Error{Errc::invalid_argument, std::to_string(count) +
                                                     " members are alive, and the limit is " +
                                                     std::to_string(reachability_members_max) +
                                                     "; choose some with --node: " + room_for_names};
        // Address the query only to the chosen members. Otherwise, all other members would ping
        // them, too.
        if (!wanted.empty()) askers_ = wanted;
        for (const std::string& name : askers_) filter_bytes_ += bytes_of(name);
        if (filter_bytes_ > filter_bytes_max)
            return Error{Errc::invalid_argument,
                         std::string("the names given with --node are too long in total: ") + room_for_names};
        return {};
    }

    Result<Json> ask() {
        std::vector<std::string> names;
        for (const auto& [name, member] : members_) names.push_back(name);
        for (std::size_t first = 0; first < names.size();) {
            const std::size_t count = names_that_fit(names, first, query_bytes_max - filter_bytes_);
            const auto begin = names.begin() + static_cast<std::ptrdiff_t>(first);
            if (auto asked = ask({begin, begin + static_cast<std::ptrdiff_t>(count)}, names); !asked)
                return asked.error();
            first += count;
        }
        for (const std::string& name : names) {
            if (!answered_.contains(name)) ping_through(members_[name]);
        }
        Json answer{{"reachability", std::move(records_)}};
        if (!warning_.empty()) answer["warning"] = warning_;
        return answer;
    }

private:
    Result<void> ask(const std::vector<std::string>& targets, const std::vector<std::string>& nodes) {
        // Have the answers relayed: the direct path to us may be one of the broken paths that we
        // are looking for.
        const serf::QueryOptions options{
            .nodes = askers_, .tags = {}, .relay_factor = 2, .timeout = std::chrono::seconds(4)};
        const auto replies = serf_.query(reachability_question, Value::to_msgpack(targets), options);
        if (!replies) return replies.error();
        for (const auto& [from, answer] : replies->answers) {
            if (std::find(nodes.begin(), nodes.end(), from) == nodes.end() ||
                !is_our_answer(as_text(answer), from, targets))
                continue;
            answered_.insert(from);
            for (std::size_t i = 0; i < targets.size(); ++i) {
                if (targets[i] == from) continue;
                const int ways = answer[i] - '0';
                const bool is_known = ways >= 0 && ways <= answers_packets + answers_streams + sends_packets;
                const auto has = [&](char way) { return is_known ? Json((ways & way) != 0) : Json(); };
                record({.from = from,
                        .to = targets[i],
                        .udp = has(answers_packets),
                        .tcp = has(answers_streams),
                        .is_heard = is_known && (ways & sends_packets) != 0,
                        .is_asked = true});
            }
        }
        return {};
    }

    // Pings all other members indirectly through `helper`. Each missing answer costs a timeout, so
    // no more pings are sent once the inquiry has run for 30 seconds.
    void ping_through(const serf::Member& helper) {
        const bool is_reached = !is_late() && list_.ping(node_of(helper)).has_value();
        for (const auto& [name, target] : members_) {
            if (name == helper.name) continue;
            Json udp;
            if (is_reached && !is_late())
                udp = list_.ping(node_of(target), no_timeout, {.through = node_of(helper)}).has_value();
            record({.from = helper.name, .to = name, .udp = std::move(udp)});
        }
    }
    bool is_late() const { return list_.now() - begin_ > std::chrono::seconds(30); }

    struct Pair {
        std::string_view from;
        std::string_view to;
        Json udp;
        Json tcp = {};
        bool is_heard = false;
        bool is_asked = false;
    };
    void record(const Pair& pair) {
        records_.push_back({{"from", status::name_text(pair.from)},
                            {"to", status::name_text(pair.to)},
                            {"udp", pair.udp},
                            {"tcp", pair.tcp},
                            {"heard", pair.is_heard},
                            {"asked", pair.is_asked}});
    }

    serf::Serf& serf_;
    Memberlist& list_;
    const TimePoint begin_ = list_.now();
    std::map<std::string, serf::Member> members_;
    // The members that the query is addressed to; empty means all.
    std::vector<std::string> askers_;
    std::size_t filter_bytes_ = 0;  // The bytes that the names in `askers_` take in a query.
    std::set<std::string> answered_;
    std::string warning_;
    Json records_ = Json::array();
};

}  // namespace

Result<Json> find_reachability(CommandContext& node, const Json& arguments) {
    Inquiry inquiry(node);
    if (auto chosen = inquiry.choose(arguments.value("node", std::vector<std::string>())); !chosen)
        return chosen.error();
    return inquiry.ask();
}

// --- the table -----------------------------------------------------------------------------------

namespace {

std::string shown_name(const Json& name) {
    return tools::readable_text(name.get<std::string>(), name_bytes_shown);
}

// Returns the text of the table cell for the pings from one member to another. `arrives` is whether
// UDP packets are known to arrive, although no answer comes back.
std::string cell_of(const Json& record, bool arrives) {
    const auto fails = [&](const char* way) { return record.at(way) == false; };
    if (record.at("udp").is_null()) return "?";
    if (!fails("udp")) return fails("tcp") ? "! no TCP" : "ok";
    if (arrives) return fails("tcp") ? "! no answer, no TCP" : "! no answer";
    return fails("tcp") ? "! nothing" : "! no UDP";
}

// Adds the verdict, and the notes that explain the marks.
void add_legend(const std::map<std::string, std::map<std::string, std::string>>& cells, bool lacks_members,
                ReachabilityText& text) {
    bool is_sound = true;
    bool is_one_way = false;
    bool is_unclear = false;
    bool has_gaps = false;
    const auto is_answer_lost = [](const std::string& cell) { return cell.starts_with("! no answer"); };
    for (const auto& [from, row] : cells) {
        is_sound = is_sound && row.size() + 1 == cells.size();
        for (const auto& [to, cell] : row) {
            is_sound = is_sound && cell == "ok";
            has_gaps = has_gaps || cell == "?";
            is_one_way = is_one_way || is_answer_lost(cell);
            const auto back = cells.find(to);
            const bool is_explained =
                is_answer_lost(cell) ||
                (back != cells.end() && back->second.contains(from) && is_answer_lost(back->second.at(from)));
            is_unclear = is_unclear || (cell.starts_with('!') && !is_explained);
        }
    }
    if (is_sound)
        text.lines.emplace_back(lacks_members
                                    ? "The members above can reach each other, but others were not checked."
                                    : "All members can reach each other.");
    if (has_gaps)
        text.notes.emplace_back(
            "?: not checked. The member does not answer or does not know the other, or the limit of 30 "
            "seconds was reached.");
    if (is_one_way)
        text.notes.emplace_back(
            "no answer: UDP packets arrive, but the answers do not. Only the other direction is blocked.");
    if (is_unclear)
        text.notes.emplace_back("Where both directions fail in the same way, one or both may be blocked.");
}

}  // namespace

ReachabilityText reachability_text(const Json& records, bool lacks_members) {
    // The pairs (from, to) between which UDP packets are known to arrive.
    std::set<std::pair<std::string, std::string>> arriving;
    for (const Json& record : records) {
        if (record.at("heard") == true)
            arriving.emplace(shown_name(record.at("to")), shown_name(record.at("from")));
    }
    std::map<std::string, std::map<std::string, std::string>> cells;
    std::set<std::string> unasked;
    for (const Json& record : records) {
        const std::string from = shown_name(record.at("from"));
        const std::string to = shown_name(record.at("to"));
        cells[from][to] = cell_of(record, arriving.contains({from, to}));
        if (record.at("asked") == false) unasked.insert(from);
    }
    std::vector<tools::TextRow> table{{"from \\ to"}};
    for (const auto& [name, row] : cells) table.front().push_back(name);
    for (const auto& [from, row] : cells) {
        tools::TextRow& line = table.emplace_back(1, from + (unasked.contains(from) ? " *" : ""));
        for (const auto& [to, ignored] : cells) {
            const auto cell = row.find(to);
            line.push_back(from == to ? "-" : cell == row.end() ? "?" : cell->second);
        }
    }
    ReachabilityText text{.lines = tools::text_table(table), .notes = {}};
    if (!unasked.empty())
        text.notes.emplace_back("* did not answer (Go agents never do); pinged through it, over UDP only");
    add_legend(cells, lacks_members, text);
    return text;
}

}  // namespace memberlist::agent
