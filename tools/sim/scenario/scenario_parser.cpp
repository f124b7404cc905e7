#include "sim/scenario/scenario_parser.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <sstream>

#include "base/plain_text.hpp"
#include "core/state/timing_profiles.hpp"

namespace memberlist::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t statements_max = 1'000;
constexpr std::size_t letters = 26;

// Takes all remaining words, of which there must be at least one.
std::vector<std::string> rest_of(Words& words, const char* what) {
    std::vector<std::string> rest{words.word(what)};
    while (!words.is_over()) rest.push_back(words.word(what));
    return rest;
}

}  // namespace

void ScenarioParser::statement(std::size_t line, const std::string& text) {
    Words words(scenario_.file, line, text);
    if (words.is_over()) return;
    const bool needs_luck = words.take_if("with-luck");
    const std::string verb = words.word("a verb");
    const auto found = verbs().find(verb);
    if (found == verbs().end()) words.fail("unknown verb '" + verb + "'; verbs are " + verb_names());
    if (scenario_.statements.size() == statements_max) words.fail("more than 1000 statements");
    Step step = (this->*found->second)(words);
    words.end();
    if (!step) return;
    if (names_.empty()) words.fail("'nodes' must come first");
    const bool is_traced = verb != "expect";
    if (!is_traced && !needs_luck) scenario_.has_expectations = true;
    scenario_.statements.push_back(
        {line, is_traced ? normalized(text) : std::string(), std::move(step), needs_luck});
}

const std::map<std::string_view, ScenarioParser::Verb>& ScenarioParser::verbs() {
    static const std::map<std::string_view, Verb> all{
        {"nodes", &ScenarioParser::nodes},
        {"seed", &ScenarioParser::seed},
        {"tries", &ScenarioParser::tries},
        {"timing", &ScenarioParser::timing},
        {"key", &ScenarioParser::key},
        {"start", &ScenarioParser::start},
        {"restart", &ScenarioParser::restart},
        {"crash", &ScenarioParser::crash},
        {"power-off", &ScenarioParser::power_off},
        {"shutdown", &ScenarioParser::shutdown},
        {"pause", &ScenarioParser::pause},
        {"resume", &ScenarioParser::resume},
        {"skew", &ScenarioParser::skew},
        {"join", &ScenarioParser::join},
        {"leave", &ScenarioParser::leave},
        {"update", &ScenarioParser::update},
        {"loss", &ScenarioParser::loss},
        {"duplicate", &ScenarioParser::duplicate},
        {"reorder", &ScenarioParser::reorder},
        {"delay", &ScenarioParser::delay},
        {"jitter", &ScenarioParser::jitter},
        {"bandwidth", &ScenarioParser::bandwidth},
        {"mtu", &ScenarioParser::mtu},
        {"cut-off", &ScenarioParser::cut_off},
        {"block-inbound", &ScenarioParser::block_inbound},
        {"block-outbound", &ScenarioParser::block_outbound},
        {"lose-packets", &ScenarioParser::lose_packets},
        {"block-link", &ScenarioParser::block_link},
        {"flap", &ScenarioParser::flap},
        {"partition", &ScenarioParser::partition},
        {"heal", &ScenarioParser::heal},
        {"run", &ScenarioParser::run},
        {"expect", &ScenarioParser::expect},
    };
    return all;
}

std::string ScenarioParser::verb_names() {
    return joined(verbs(), ", ", [](const auto& entry) { return entry.first; });
}

std::string ScenarioParser::normalized(const std::string& text) {
    std::istringstream stream(text.substr(0, text.find('#')));
    std::string result;
    for (std::string word; stream >> word;) result += (result.empty() ? "" : " ") + word;
    return result;
}

// --- setup ---------------------------------------------------------------------------------------

ScenarioParser::Step ScenarioParser::nodes(Words& words) {
    require_setup(words);
    if (!names_.empty()) words.fail("'nodes' was given already");
    scenario_.setup.nodes = words.number("a number of nodes", 1, letters);
    for (std::size_t i = 0; i < scenario_.setup.nodes; ++i)
        names_.emplace_back(1, static_cast<char>('a' + i));
    return {};
}

ScenarioParser::Step ScenarioParser::seed(Words& words) {
    require_setup(words);
    scenario_.setup.seed = words.number("a seed", 0, 1'000'000'000);
    return {};
}

ScenarioParser::Step ScenarioParser::tries(Words& words) {
    require_setup(words);
    scenario_.setup.tries = words.number("a number of seeds", 1, 100);
    return {};
}

ScenarioParser::Step ScenarioParser::timing(Words& words) {
    require_setup(words);
    const std::string name = in_lower_case(words.word("lan, wan or local"));
    core::SwimConfig& swim = scenario_.setup.swim;
    swim = {};
    if (name == "local") {
        core::use_local_timing(swim);
    } else if (name == "wan") {
        core::use_wan_timing(swim);
    } else if (name != "lan") {
        words.fail("expected lan, wan or local, found '" + name + "'");
    }
    return {};
}

// As a setting, "key 1" is the initial key of every node. Later, "key add 2" and so on change
// keyrings.
ScenarioParser::Step ScenarioParser::key(Words& words) {
    static const std::map<std::string_view, KeyAct> acts{
        {"add", KeyAct::add}, {"use", KeyAct::use}, {"remove", KeyAct::remove}};
    for (const auto& [name, act] : acts) {
        if (!words.take_if(name)) continue;
        const auto number = static_cast<std::uint8_t>(words.number("a key", 1, 255));
        const Names names = words.take_if("on") ? nodes_of(words) : Names{};
        if (!scenario_.setup.key) words.fail("no initial 'key' was given");
        return [names, act = act, number](ScenarioRunner& runner) {
            runner.change_key(names.empty() ? runner.started() : names, act, number);
        };
    }
    require_setup(words);
    scenario_.setup.key =
        static_cast<std::uint8_t>(words.number("add, use, remove or the first key", 1, 255));
    return {};
}

// --- processes -----------------------------------------------------------------------------------

ScenarioParser::Step ScenarioParser::start(Words& words) {
    const std::string name = words.word("a name");
    const bool is_plain =
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
    if (!is_plain || name == "all" || name.size() > 20) words.fail("'" + name + "' is not a valid node name");
    if (std::count(names_.begin(), names_.end(), name) > 0) words.fail("node " + name + " already exists");
    names_.push_back(name);
    return [name](ScenarioRunner& runner) { runner.start(name); };
}

ScenarioParser::Step ScenarioParser::restart(Words& words) {
    const std::string name = node(words);
    const bool is_elsewhere = words.take_if("elsewhere");
    return [name, is_elsewhere](ScenarioRunner& runner) { runner.restart(name, is_elsewhere); };
}

ScenarioParser::Step ScenarioParser::on_process(Words& words,
                                                void (ScenarioRunner::*act)(const std::string&, bool),
                                                bool value) {
    return [names = nodes_of(words), act, value](ScenarioRunner& runner) {
        for (const std::string& name : names) (runner.*act)(name, value);
    };
}

ScenarioParser::Step ScenarioParser::shutdown(Words& words) {
    return [name = node(words)](ScenarioRunner& runner) { runner.shutdown(name); };
}

ScenarioParser::Step ScenarioParser::pause(Words& words) {
    const Names names = nodes_of(words);
    return [names, lasts = time(words)](ScenarioRunner& runner) {
        for (const std::string& name : names) runner.pause(name, lasts);
    };
}

ScenarioParser::Step ScenarioParser::resume(Words& words) {
    return [name = node(words)](ScenarioRunner& runner) { runner.resume(name); };
}

ScenarioParser::Step ScenarioParser::skew(Words& words) {
    const std::string name = node(words);
    const std::int64_t ppm = words.share_ppm("a clock skew", -50, 100);
    return [name, ppm](ScenarioRunner& runner) { runner.set_skew(name, ppm); };
}

// --- applications --------------------------------------------------------------------------------

ScenarioParser::Step ScenarioParser::join(Words& words) {
    if (words.take_if("all")) return [](ScenarioRunner& runner) { runner.join_all(); };
    const std::string name = node(words);
    return [name, seed = node(words)](ScenarioRunner& runner) { runner.join(name, seed); };
}

ScenarioParser::Step ScenarioParser::leave(Words& words) {
    return [name = node(words)](ScenarioRunner& runner) { runner.leave(name); };
}

ScenarioParser::Step ScenarioParser::update(Words& words) {
    const std::string name = node(words);
    return
        [name, meta = words.word("its new metadata")](ScenarioRunner& runner) { runner.update(name, meta); };
}

std::string ScenarioParser::node(Words& words) {
    std::string name = words.word("a node");
    if (std::count(names_.begin(), names_.end(), name) == 0) words.fail("unknown node " + name);
    return name;
}

ScenarioParser::Names ScenarioParser::nodes_of(Words& words) {
    if (words.take_if("all")) return names_;
    Names names = words.list("nodes, such as a,b");
    for (const std::string& name : names) {
        if (std::count(names_.begin(), names_.end(), name) == 0) words.fail("unknown node " + name);
    }
    return names;
}

std::optional<NodeState> ScenarioParser::state(Words& words) {
    const std::string name = words.word("a state");
    if (name == "unknown") return std::nullopt;
    for (const auto state : {NodeState::alive, NodeState::suspect, NodeState::dead, NodeState::left}) {
        if (node_state_name(state) == name) return state;
    }
    words.fail("unknown state '" + name + "'; states are alive, suspect, dead, left and unknown");
}

// --- network -------------------------------------------------------------------------------------

ScenarioParser::Step ScenarioParser::share(Words& words, std::uint32_t LinkProfile::*field) {
    const auto ppm = static_cast<std::uint32_t>(words.share_ppm("a percentage", 0, 100));
    return [field, ppm](ScenarioRunner& runner) { runner.cluster().network().profile().*field = ppm; };
}

ScenarioParser::Step ScenarioParser::length(Words& words, Duration LinkProfile::*field) {
    const Duration time = words.duration("a time");
    return [field, time](ScenarioRunner& runner) { runner.cluster().network().profile().*field = time; };
}

ScenarioParser::Step ScenarioParser::bandwidth(Words& words) {
    const std::uint64_t rate = words.number("bytes per second", 1'000, 1'000'000'000);
    return [rate](ScenarioRunner& runner) { runner.cluster().network().profile().bytes_per_second = rate; };
}

ScenarioParser::Step ScenarioParser::mtu(Words& words) {
    const std::size_t bytes = words.number("bytes", 64, frame::PacketBudget::datagram_bytes_max);
    return [bytes](ScenarioRunner& runner) { runner.cluster().network().profile().mtu = bytes; };
}

ScenarioParser::Step ScenarioParser::for_a_time(Words& words,
                                                std::function<void(ScenarioRunner&, bool)> set) {
    return [set = std::move(set), lasts = time(words)](ScenarioRunner& runner) {
        set(runner, true);
        if (lasts) runner.later(*lasts, [set, &runner] { set(runner, false); });
    };
}

ScenarioParser::Step ScenarioParser::cut_off(Words& words) {
    const std::string name = node(words);
    return for_a_time(words, [name](auto& runner, bool cut) { runner.cluster().cut_off(name, cut); });
}

ScenarioParser::Step ScenarioParser::block_inbound(Words& words) {
    const std::string name = node(words);
    return for_a_time(words,
                      [name](auto& runner, bool block) { runner.cluster().block_inbound(name, block); });
}

ScenarioParser::Step ScenarioParser::block_outbound(Words& words) {
    const std::string name = node(words);
    return for_a_time(words,
                      [name](auto& runner, bool block) { runner.cluster().block_outbound(name, block); });
}

ScenarioParser::Step ScenarioParser::lose_packets(Words& words) {
    const std::string name = node(words);
    return for_a_time(words,
                      [name](auto& runner, bool lose) { runner.cluster().lose_packets_of(name, lose); });
}

ScenarioParser::Step ScenarioParser::block_link(Words& words) {
    const std::string from = node(words);
    const std::string to = node(words);
    return for_a_time(words,
                      [from, to](auto& runner, bool block) { runner.cluster().block_link(from, to, block); });
}

ScenarioParser::Step ScenarioParser::flap(Words& words) {
    const std::string name = node(words);
    if (!words.take_if("every")) words.fail("expected 'every' after the node");
    const Duration period = words.duration("a time");
    if (!words.take_if("for")) words.fail("expected 'for' after the period");
    const Duration lasts = words.duration("a time");
    constexpr int flaps_max = 10'000;
    if (period <= 0s || lasts / period > flaps_max) words.fail("more than 10000 flaps");
    return [name, period, lasts](ScenarioRunner& runner) {
        runner.cluster().cut_off(name, true);
        bool is_cut = true;
        for (Duration at = period; at < lasts || is_cut; at += period) {
            is_cut = !is_cut;
            runner.later(at, [&runner, name, is_cut] { runner.cluster().cut_off(name, is_cut); });
        }
    };
}

// Parses the sides of a partition. "a,b" separates these nodes from all others, and "a,b | c,d | e"
// makes three sides. With "a > b,c", traffic from the left side still reaches the right side.
ScenarioParser::Step ScenarioParser::partition(Words& words) {
    std::vector<Names> sides{nodes_of(words)};
    const bool is_one_way = words.take_if(">");
    if (is_one_way) sides.push_back(nodes_of(words));
    while (!is_one_way && words.take_if("|")) sides.push_back(nodes_of(words));
    if (sides.size() > 1) {
        std::set<std::string> named;
        std::size_t count = 0;
        for (const Names& side : sides) {
            named.insert(side.begin(), side.end());
            count += side.size();
        }
        if (named.size() != names_.size() || count != names_.size())
            words.fail("every node must be on exactly one side");
    }
    return for_a_time(words, [sides, is_one_way](ScenarioRunner& runner, bool divide) {
        for (std::size_t i = 0; i < sides.size(); ++i) {
            for (const std::string& name : sides[i])
                runner.cluster().put_on_side(name, divide ? static_cast<int>(i) + 1 : 0);
        }
        runner.cluster().network().let_through(1, 2, divide && is_one_way);
    });
}

// --- time, expectations --------------------------------------------------------------------------

ScenarioParser::Step ScenarioParser::run(Words& words) {
    if (!words.take_if("until")) {
        const Duration time = words.duration("a time");
        return [time](ScenarioRunner& runner) { runner.run_for(time); };
    }
    Condition condition;
    if (words.take_if("mesh")) {
        condition = full_mesh();
    } else if (words.take_if("everybody")) {
        if (!words.take_if("sees")) words.fail("expected 'sees' after 'everybody'");
        condition = everybody_sees_count(words.number("a number of members", 1, 1'000));
    } else {
        const std::string name = node(words);
        const auto wanted = state(words);
        condition = seen_everywhere_as(name, wanted.value_or(NodeState::dead));
    }
    if (!words.take_if("within")) words.fail("expected 'within' after the condition");
    const Duration limit = words.duration("a time");
    return [condition, limit](ScenarioRunner& runner) { runner.run_until(condition, limit); };
}

ScenarioParser::Step ScenarioParser::expect(Words& words) {
    const bool is_some = words.take_if("some");
    if (is_some || words.take_if("no")) {
        const std::string what = words.word("a counter");
        const auto& counters = ScenarioRunner::counters();
        if (std::count(counters.begin(), counters.end(), what) == 0) {
            words.fail("unknown counter '" + what + "'; counters are " + joined(counters, ", "));
        }
        const auto wanted = is_some ? std::nullopt : std::optional<std::uint64_t>(0);
        return [what, wanted](ScenarioRunner& runner) { runner.expect_count(what, wanted); };
    }
    // An empty list stands for all nodes that are running when the expectation is checked.
    const Names observers = words.take_if("all") ? Names{} : nodes_of(words);
    const auto who = [observers](ScenarioRunner& runner) {
        return observers.empty() ? runner.cluster().running() : observers;
    };
    if (words.take_if("reports") || words.take_if("report")) return expect_reports(words, who);
    if (words.take_if("finished")) return expect_calls(words, who);
    if (!words.take_if("sees") && !words.take_if("see")) words.fail("expected 'sees' after the nodes");
    const std::string subject = words.word("a node or a number of members");
    if (subject.find_first_not_of("0123456789") == std::string::npos && subject.size() < 5) {
        if (!words.take_if("members")) words.fail("expected 'members' after the number");
        return [who, count = std::stoul(subject)](ScenarioRunner& runner) {
            for (const std::string& observer : who(runner)) runner.expect_members(observer, count);
        };
    }
    if (std::count(names_.begin(), names_.end(), subject) == 0) words.fail("unknown node " + subject);
    return [who, subject, wanted = state(words)](ScenarioRunner& runner) {
        for (const std::string& observer : who(runner)) {
            if (observer != subject) runner.expect_state(observer, subject, wanted);
        }
    };
}

ScenarioParser::Step ScenarioParser::expect_reports(Words& words, Observers who) {
    const Names subjects = nodes_of(words);
    return [who = std::move(who), subjects, wanted = rest_of(words, "an event")](ScenarioRunner& runner) {
        for (const std::string& observer : who(runner)) {
            for (const std::string& subject : subjects) {
                // A node's events about itself are checked only if the statement names no other
                // node.
                if (observer != subject || (subjects.size() == 1 && who(runner).size() == 1))
                    runner.expect_reports(observer, subject, wanted);
            }
        }
    };
}

ScenarioParser::Step ScenarioParser::expect_calls(Words& words, Observers who) {
    return [who = std::move(who), wanted = rest_of(words, "a call")](ScenarioRunner& runner) {
        for (const std::string& name : who(runner)) runner.expect_calls(name, wanted);
    };
}

}  // namespace memberlist::sim
