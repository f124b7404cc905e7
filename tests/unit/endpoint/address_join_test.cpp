// The states of AddressJoin: one row for each transition, and what each state ignores.
#include "endpoint/join/address_join.hpp"

#include <vector>

#include "support/catch.hpp"

namespace memberlist::endpoint::address_join_test {

namespace {

using namespace std::chrono_literals;
using State = AddressJoin::State;
using Evidence = AddressJoin::Evidence;
using Input = AddressJoin::Input;
using Inputs = std::vector<Input>;

constexpr Duration gossip_interval = 200ms;
constexpr std::uint64_t packets_at_push = 7;

// Our incarnation was 2 when the exchange began, and is 3 now.
JoinReply listing(NodeState state, std::uint32_t incarnation = 3, bool is_here = true) {
    return {.record = core::OwnRecord{{}, state, incarnation, is_here},
            .lists_others = true,
            .told_incarnation = 2,
            .incarnation = 3};
}

Input reply(JoinReply facts, bool JoinReply::*toggled = nullptr) {
    if (toggled != nullptr) facts.*toggled = !(facts.*toggled);
    return [facts](AddressJoin& join) { join.on_reply(facts); };
}

Inputs operator+(Inputs first, const Inputs& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
}

struct Script {
    Input start = [](AddressJoin& join) { join.on_started(false); };
    Input start_look = [](AddressJoin& join) { join.on_started(true); };
    Input connect = [](AddressJoin& join) { join.on_connected(packets_at_push); };
    Input connect_later = [](AddressJoin& join) { join.on_connected(packets_at_push + 1); };
    Input allow_redial = [](AddressJoin& join) { join.allow_redial(true); };
    Input look_lists_us = [](AddressJoin& join) { join.on_look({}, true); };
    Input look_omits_us = [](AddressJoin& join) { join.on_look({}, false); };
    Input look_forbids = [](AddressJoin& join) { join.on_look(Errc::refused_by_policy, true); };
    Input lists_us = reply(listing(NodeState::alive));
    Input lists_only_us = reply(listing(NodeState::alive), &JoinReply::lists_others);
    Input may_be_ours = reply(listing(NodeState::alive), &JoinReply::may_be_ours);
    Input lists_our_death = reply(listing(NodeState::dead, 2));
    Input omits_us = reply({});
    Input balanced = reply({.may_be_balanced = true, .packets_received = packets_at_push});
    Input merged = [](AddressJoin& join) { join.on_merged({}, {}, gossip_interval); };
    Input pinged = [](AddressJoin& join) { join.on_merged({}, 30ms, gossip_interval); };
    Input echo = [](AddressJoin& join) { join.on_pause_over(true); };
    Input no_echo = [](AddressJoin& join) { join.on_pause_over(false); };
    Input ack = [](AddressJoin& join) { join.on_own_name_asked(true); };
    Input no_ack = [](AddressJoin& join) { join.on_own_name_asked(false); };
    Input broken = [](AddressJoin& join) { join.on_failure(Errc::stream_closed); };
    Input proxy_broken = [](AddressJoin& join) { join.on_failure(Errc::stream_closed, true); };
    Input drop = [](AddressJoin& join) { join.on_dropped(); };
    Input deadline = [](AddressJoin& join) { join.on_deadline(); };
    Input cancel = [](AddressJoin& join) { join.on_canceled(Errc::operation_canceled); };

    // The inputs that lead to each state.
    Inputs looking{start_look, connect};
    Inputs pushing{start, connect};
    Inputs awaiting_merge = pushing + Inputs{omits_us};
    Inputs pausing = awaiting_merge + Inputs{pinged};
    Inputs checking = awaiting_merge + Inputs{merged, start, connect_later};
    Inputs pushing_again = pushing + Inputs{lists_our_death, merged, start, connect};
    Inputs asking_own_name = pushing + Inputs{may_be_ours, merged, start};
    Inputs inconclusive{balanced, merged, no_echo, start, connect_later};
    Inputs second_check = checking + inconclusive;
    Inputs last_check = second_check + inconclusive + inconclusive + inconclusive;
};

AddressJoin after(const Inputs& inputs, bool look_suffices = false) {
    AddressJoin join("", look_suffices);
    for (const Input& input : inputs) input(join);
    return join;
}

}  // namespace

TEST_CASE_METHOD(Script, "an address that stays open moves along the arrows of its diagram") {
    struct Row {
        const char* rule;
        Inputs before;
        Input input;
        State state;
        State next;
    };
    const Inputs redialing = Inputs{allow_redial} + pushing;
    for (const Row& row : std::vector<Row>{
             {"the first exchange is a push", {}, start, State::pushing, State::pushing},
             {"or a look", {}, start_look, State::looking, State::pushing},
             {"a queued address can be dropped", {}, drop, State::dropped, State::pushing},
             {"a push follows a look", looking, look_omits_us, State::queued, State::pushing},
             {"even one that lists us", looking, look_lists_us, State::queued, State::pushing},
             {"there is one look", looking + Inputs{look_omits_us}, start_look, State::pushing,
              State::pushing},
             {"a push that omits us is checked", pushing, omits_us, State::awaiting_merge, State::checking},
             {"so is an old incarnation", pushing, reply(listing(NodeState::alive, 2)), State::awaiting_merge,
              State::checking},
             {"and a suspicion", pushing, reply(listing(NodeState::suspect)), State::awaiting_merge,
              State::checking},
             {"and our name elsewhere", pushing, reply(listing(NodeState::alive, 3, false)),
              State::awaiting_merge, State::checking},
             {"and a death that the push has refuted", pushing, reply(listing(NodeState::dead, 1)),
              State::awaiting_merge, State::checking},
             {"a push in vain is repeated", pushing, lists_our_death, State::awaiting_merge,
              State::pushing_again},
             {"but only once", pushing_again, lists_our_death, State::awaiting_merge, State::checking},
             {"the reply may be our own", pushing, may_be_ours, State::awaiting_merge,
              State::asking_own_name},
             {"our own reply may lead to a redial", redialing, lists_only_us, State::queued, State::pushing},
             {"so may our own ack", asking_own_name + Inputs{allow_redial}, ack, State::queued,
              State::pushing},
             {"the next exchange follows the merge", awaiting_merge, merged, State::queued, State::checking},
             {"or a pause for the ack", awaiting_merge, pinged, State::pausing, State::checking},
             {"a check follows a pause", pausing, no_echo, State::queued, State::checking},
             {"a balanced check is repeated", checking, balanced, State::awaiting_merge, State::checking},
             {"after a pause for gossip", checking + Inputs{balanced}, merged, State::pausing,
              State::checking},
         }) {
        INFO(row.rule);
        const AddressJoin join = after(row.before + Inputs{row.input});
        CHECK(join.state() == row.state);
        CHECK(join.next() == row.next);
    }
}

TEST_CASE_METHOD(Script, "an address is joined only on the evidence that is listed") {
    struct Row {
        const char* rule;
        Inputs before;
        Input input;
        Evidence evidence;
    };
    for (const Row& row : std::vector<Row>{
             {"a look lists us, where that suffices", looking, look_lists_us, Evidence::first_reply},
             {"the push lists us", pushing, lists_us, Evidence::first_reply},
             {"the repeated push lists us", pushing_again, lists_us, Evidence::later_reply},
             {"a check lists us", checking, lists_us, Evidence::later_reply},
             {"even as a suspect", checking, reply(listing(NodeState::suspect, 1)), Evidence::later_reply},
             {"our name gets no ack", asking_own_name, no_ack, Evidence::not_ourselves},
             {"the peer echoes our record", pausing, echo, Evidence::echo},
             {"no packet has come since the push", last_check, balanced, Evidence::no_gossip},
             {"gossip has not had its time", second_check, deadline, Evidence::deadline},
         }) {
        INFO(row.rule);
        const AddressJoin join = after(row.before + Inputs{row.input}, true);
        CHECK(join.state() == State::joined);
        CHECK(join.evidence() == row.evidence);
    }
}

TEST_CASE_METHOD(Script, "an address fails with the error that names the cause") {
    struct Row {
        const char* rule;
        Inputs before;
        Input input;
        Errc error;
    };
    const Input gossip_works = reply({.may_be_balanced = true, .packets_received = packets_at_push + 1});
    const Input name_taken = reply(listing(NodeState::alive, 3, false), &JoinReply::may_be_balanced);
    for (const Row& row : std::vector<Row>{
             {"the look shows another cluster", looking, look_forbids, Errc::refused_by_policy},
             {"the look breaks", looking, proxy_broken, Errc::stream_closed},
             {"the push breaks", pushing, proxy_broken, Errc::stream_closed},
             {"the reply is our own", pushing, lists_only_us, Errc::own_address},
             {"the ack is our own", asking_own_name, ack, Errc::own_address},
             {"a check omits us", checking, omits_us, Errc::join_refused},
             {"a check lists our death", checking, lists_our_death, Errc::join_refused},
             {"a check of a member breaks", checking, broken, Errc::stream_closed},
             {"gossip has had its time", last_check, gossip_works, Errc::join_refused},
             {"another node has our name", last_check, name_taken, Errc::join_refused},
             {"memory runs out during the merge", awaiting_merge, broken, Errc::stream_closed},
             {"the deadline comes before the dial", {}, deadline, Errc::timed_out},
             {"or after the address was dropped", {drop}, deadline, Errc::timed_out},
             {"or during the pause for an ack", pausing, deadline, Errc::timed_out},
             {"or during the first check", checking, deadline, Errc::timed_out},
             {"a cancellation is never a success", second_check, cancel, Errc::operation_canceled},
         }) {
        INFO(row.rule);
        const AddressJoin join = after(row.before + Inputs{row.input});
        CHECK(join.state() == State::failed);
        CHECK(join.error().value_or(Errc::ok).code == row.error);
    }
}

TEST_CASE_METHOD(Script, "a check that breaks behind a proxy is repeated, until twelve have in a row") {
    Inputs eleven;
    for (int i = 0; i < 11; ++i) eleven = eleven + Inputs{proxy_broken, start};
    CHECK(after(checking + eleven).state() == State::checking);
    CHECK(after(checking + eleven + Inputs{lists_us}).evidence() == Evidence::later_reply);
    CHECK(after(checking + eleven + Inputs{deadline}).state() == State::failed);
    CHECK(after(checking + eleven + Inputs{proxy_broken}).error().value_or(Errc::ok).code ==
          Errc::stream_closed);
    // Broken checks take no time, so they must not use up those that wait for gossip.
    CHECK(after(checking + eleven + inconclusive + eleven + inconclusive).state() == State::checking);
}

TEST_CASE_METHOD(Script, "an address ignores the reports that do not fit its state") {
    const Inputs from_streams{look_lists_us, look_forbids, lists_us, omits_us, merged, echo, ack, broken};
    const Inputs all = from_streams + Inputs{deadline, cancel};
    CHECK(after(from_streams).state() == State::queued);
    CHECK(after(Inputs{drop} + from_streams).state() == State::dropped);
    CHECK(after(pushing + Inputs{lists_us} + all).evidence() == Evidence::first_reply);
    CHECK(after(pushing + Inputs{broken} + all).error().value_or(Errc::ok).code == Errc::stream_closed);
    CHECK(after(pushing + Inputs{look_forbids, merged, echo, ack}).state() == State::pushing);
}

TEST_CASE_METHOD(Script, "a peer is pinged after a push, unless it lists us as gone") {
    CHECK(after(awaiting_merge).wants_echo());
    CHECK_FALSE(after(pushing + Inputs{reply(listing(NodeState::left, 1))}).wants_echo());
    CHECK_FALSE(after(checking + Inputs{balanced}).wants_echo());
}

TEST_CASE_METHOD(Script, "the pauses between inconclusive checks double") {
    CHECK(after(pausing).pause_end() == TimePoint{30ms});
    Inputs inputs = checking;
    for (const int rounds : {1, 2, 4, 8}) {
        CHECK(after(inputs + Inputs{balanced, merged}).pause_end() == TimePoint{rounds * gossip_interval});
        inputs = inputs + inconclusive;
    }
}

TEST_CASE_METHOD(Script, "an address that leads back is dialed twelve times") {
    Inputs inputs{allow_redial};
    for (int dials = 1; dials <= 12; ++dials) {
        inputs = inputs + pushing + Inputs{lists_only_us};
        CHECK(after(inputs).is_ours() == (dials == 12));
    }
}

}  // namespace memberlist::endpoint::address_join_test
