// Tests RecentAnswers, and the two options that use it.
#include "core/state/recent_answers.hpp"

#include <set>

#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;
using wire::MessageType;

namespace {

// Thirty other members, n2 to n31. Each probe sends one ping.
struct ProbingNode : SwimScript {
    ProbingNode(bool Config::*option, bool is_on) : SwimScript(with(option, is_on)) {
        for (int i = 2; i <= 31; ++i) alive("n" + std::to_string(i));
    }
    static core::SwimConfig with(bool Config::*option, bool is_on) {
        core::SwimConfig config;
        config.*option = is_on;
        config.pings_per_probe = 1;
        return config;
    }

    // The ping of the next probe is lost, but a helper reaches the member. Returns the helpers.
    std::set<std::string> lose_next_ping() {
        sent.clear();
        while (sent_of(MessageType::indirect_ping).empty()) run_for(1ms);
        const std::vector<Sent> requests = sent_of(MessageType::indirect_ping);
        message(wire::Ack{.seq_no = requests[0].as<wire::IndirectPing>().seq_no, .payload = {}},
                requests[0].to.to_string());
        std::set<std::string> helpers;
        for (const Sent& request : requests) helpers.insert(request.to.to_string());
        return helpers;
    }

    // Returns the address of the member that answered.
    std::string answer_promptly() {
        answer_next_ping();
        return sent_of(MessageType::ping)[0].to.to_string();
    }

    Duration suspicion_of(std::string_view name) {
        suspect(name, 1, "n31");
        return member(name).suspicion->deadline() - now;
    }
};

}  // namespace

TEST_CASE("the latest sixteen members that answered promptly are remembered, each once") {
    core::RecentAnswers answers;
    for (std::uint32_t i = 0; i < 20; ++i) answers.on_prompt_answer(core::MemberId{i});
    answers.on_prompt_answer(core::MemberId{10});
    const auto responsive = answers.responsive();
    CHECK(std::set(responsive.begin(), responsive.end()).size() == 16);
    CHECK(responsive.front() == core::MemberId{4});
    CHECK(responsive.back() == core::MemberId{10});
    answers.on_late_answer(core::MemberId{4});
    CHECK(answers.responsive().front() == core::MemberId{5});
}

TEST_CASE("helpers are members that answered recently, but only if that is asked for") {
    const bool prefers = GENERATE(true, false);
    ProbingNode s(&Config::prefer_responsive_helpers, prefers);
    std::set<std::string> answered;
    for (int i = 0; i < 3; ++i) answered.insert(s.answer_promptly());
    CHECK((s.lose_next_ping() == answered) == prefers);
}

TEST_CASE("if too few members answered recently, any member may help") {
    ProbingNode s(&Config::prefer_responsive_helpers, true);
    s.answer_promptly();
    CHECK(s.lose_next_ping().size() == 3);
}

TEST_CASE("a member that the table has forgotten no longer counts as responsive") {
    SwimScript s(ProbingNode::with(&Config::prefer_responsive_helpers, true));
    s.alive("n2");
    s.answer_next_ping();
    REQUIRE(s.swim.state().answers.responsive().size() == 1);
    s.dead("n2", 1, "n2");
    s.run_for(1min);
    REQUIRE_FALSE(s.knows("n2"));
    CHECK(s.swim.state().answers.responsive().empty());
}

TEST_CASE("suspicions last up to twice as long while pings are lost, but only if that is asked for") {
    const bool extends = GENERATE(true, false);
    ProbingNode s(&Config::extend_suspicions_on_loss, extends);
    const Duration usual = core::suspicion_timeouts(4, 6, 31, 1s).max;
    CHECK(s.suspicion_of("n2") == usual);
    s.alive("n2", 2);
    for (int i = 0; i < 30; ++i) s.lose_next_ping();
    const Duration during_loss = s.suspicion_of("n3");
    CHECK(during_loss >= (extends ? usual * 19 / 10 : usual));
    CHECK(during_loss <= (extends ? usual * 2 : usual));
    s.alive("n3", 2);
    for (int i = 0; i < 40; ++i) s.answer_promptly();
    CHECK(s.suspicion_of("n4") < usual * 101 / 100);
}
