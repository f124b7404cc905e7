// Every allocation fails once, and nothing may be lost but what needed it.
#include <set>

#include "base/deadline_index.hpp"
#include "core/state/broadcast_queue.hpp"
#include "core/state/lost_members.hpp"
#include "core/state/member_table.hpp"
#include "endpoint/endpoint.hpp"
#include "support/catch.hpp"
#include "support/described.hpp"
#include "support/failing_allocations.hpp"
#include "support/joins_bench.hpp"
#include "support/seeded_entropy.hpp"

using namespace memberlist;
using namespace memberlist::core;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

std::string long_name(std::size_t number) {
    return "a name too long to be stored in place " + std::to_string(number);
}

void check(const MemberTable& members) {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < members.all().size(); ++i) {
        const MemberId id = members.all()[i];
        REQUIRE(members[id].position == i);
        REQUIRE(members.find(members[id].name()) == id);
        bytes += MemberTable::bytes_of(members[id].name().size(), members[id].meta().size());
    }
    REQUIRE(members.by_name().size() == members.size());
    REQUIRE(members.bytes() == bytes);
    REQUIRE(members.live_count() + members.count(NodeState::dead) + members.count(NodeState::left) ==
            members.size());
}

}  // namespace

TEST_CASE("a member table without memory stays as it was", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([](Allocations& allocations) {
        Rng rng(1);
        MemberTable members;
        for (std::size_t i = 0; i < 70; ++i) {
            const std::string name = long_name(i);
            const std::size_t before = members.size();
            const bool is_inserted = allocations.suffice_for([&] { members.insert(described(name), rng); });
            REQUIRE(members.size() == before + (is_inserted ? 1 : 0));
            check(members);
            if (!is_inserted) continue;
            const MemberId id = *members.find(name);
            const bool has_meta =
                allocations.suffice_for([&] { members.describe(id, described(name, "some metadata")); });
            REQUIRE(members[id].meta().empty() == !has_meta);
            if (i % 3 == 0) REQUIRE(allocations.suffice_for([&] { members.remove(id); }));
            check(members);
        }
    });
    CHECK(failures > 50);
}

TEST_CASE("lost members are found by their names after a failed allocation", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([](Allocations& allocations) {
        Rng rng(1);
        LostMembers lost(8);
        for (std::size_t i = 0; i < 20; ++i) {
            LostMember member{.name = long_name(i % 12), .address = {}};
            allocations.suffice_for([&] { lost.add(std::move(member), rng); });
            REQUIRE(lost.size() == lost.by_name().size());
            REQUIRE(lost.size() <= 8);
            for (const auto& [name, position] : lost.by_name()) REQUIRE(lost.find(name)->name == name);
        }
    });
    CHECK(failures > 10);
}

TEST_CASE("after failed allocations a deadline index fires exactly what was scheduled", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([](Allocations& allocations) {
        DeadlineIndex<std::size_t> index;
        std::vector<std::size_t> scheduled;
        for (std::size_t i = 0; i < 40; ++i) {
            TimerId timer;
            const bool is_scheduled =
                allocations.suffice_for([&] { timer = index.schedule(TimePoint{1s * i}, i); });
            REQUIRE(is_scheduled == static_cast<bool>(timer));
            if (i % 4 == 0) {
                REQUIRE(allocations.suffice_for([&] { index.cancel(timer); }));
            } else if (is_scheduled) {
                scheduled.push_back(i);
            }
            REQUIRE(index.size() == scheduled.size());
        }
        std::vector<std::size_t> fired;
        while (const auto due = index.pop_due(TimePoint::max())) fired.push_back(*due);
        REQUIRE(fired == scheduled);
    });
    CHECK(failures > 10);
}

TEST_CASE("a broadcast queue without memory keeps its order, its bytes and its waiters", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([](Allocations& allocations) {
        BroadcastQueue queue({.messages = 6, .bytes = 1'140});
        std::vector<OpId> waiting;
        std::vector<OpId> finished;
        for (std::size_t i = 0; i < 30; ++i) {
            const std::string name = long_name(i % 9);
            // Too long to be stored in place. Some replace a message of the same length.
            const Bytes message(130 + i % 9 + (i % 4 == 0 ? 1 : 0), 'm');
            const auto waiter = static_cast<OpId>(i);
            const bool is_added = allocations.suffice_for(
                [&] { queue.add(TimePoint{1s * i}, name, message, Urgency::patient, waiter); });
            if (is_added) waiting.push_back(waiter);
            REQUIRE(queue.size() == queue.by_name().size());
            if (i % 4 != 0) continue;
            allocations.suffice_for([&] {
                PacketRoom room{.bytes = 330, .part_overhead = 2, .parts = 9};
                Bytes packet;
                queue.take(room, 2, [&](BytesView taken) { append(packet, taken); });
                queue.end_packet();
            });
            allocations.suffice_for([&] { queue.take_finished(finished); });
        }
        queue.end_packet();
        while (queue.size() > 0) queue.remove_last();
        REQUIRE(queue.bytes() == 0);
        REQUIRE(queue.by_name().size() == 0);
        REQUIRE_FALSE(queue.oldest());
        queue.take_finished(finished);
        std::sort(finished.begin(), finished.end());
        REQUIRE(finished == waiting);
    });
    CHECK(failures > 50);
}

namespace {

// The application knows members from events only, so these must agree with the table.
void check(SwimScript& s, std::set<std::string>& reported) {
    s.collect();
    for (const Event& event : s.events) {
        if (const auto* joined = std::get_if<NodeJoined>(&event)) reported.insert(joined->node.name);
        if (const auto* left = std::get_if<NodeLeft>(&event)) reported.erase(left->node.name);
    }
    s.events.clear();
    const MemberTable& members = s.swim.state().members;
    check(members);
    std::set<std::string> live;
    for (const MemberId id : members.all()) {
        const Member& member = members[id];
        if (!member.is_gone()) live.emplace(member.name());
        REQUIRE((member.state == NodeState::suspect) == (member.suspicion != nullptr));
        REQUIRE((member.suspicion != nullptr) == static_cast<bool>(member.suspicion_timer));
    }
    live.erase("self");
    REQUIRE(live == reported);
}

}  // namespace

TEST_CASE("a node that runs out of memory loses messages, but no member, probe round or refutation",
          "[core][memory]") {
    const Bytes address{10, 0, 0, 7};
    const Bytes versions{1, 5, 2, 0, 0, 0};
    // The queue cannot store news about it in place.
    const std::string name = long_name(7) + std::string(60, 'n');
    const auto alive = [&](std::uint32_t incarnation, std::string_view meta) {
        return wire::Alive{incarnation, name, BytesView(address), 7946, as_bytes(meta), BytesView(versions)};
    };
    const std::vector<wire::PacketMessage> messages{
        alive(1, "old"),
        alive(2, "metadata that is too long to be stored in place"),
        wire::Suspect{2, name, "n2"},
        wire::Suspect{2, name, "n3"},
        alive(3, "new"),
        wire::Dead{3, name, "n2"},
        alive(4, "newer"),
        wire::Suspect{4, name, "an accuser with a name that is too long to be stored in place"},
        alive(5, "newest"),
        wire::Suspect{1, "self", "n2"},
        wire::Suspect{1, "self", "n3"},
    };
    const auto is_refutation = [](const Sent& sent) {
        const auto message = sent.as<wire::Alive>();
        return message.node == "self" && message.incarnation > 1;
    };
    const std::size_t failures = fail_each_allocation([&](Allocations& allocations) {
        SwimScript s;
        std::set<std::string> reported;
        for (const char* peer : {"n2", "n3", "n4", "n5"}) s.alive(peer);
        check(s, reported);
        for (const auto& message : messages) {
            allocations.suffice_for(
                [&] { s.swim.on_message(s.now, at("10.0.0.2:7946"), message, s.effects); });
            check(s, reported);
        }
        // Nobody answers. A member whose round could not start waits for the next turn, and our
        // poor health makes each round last eight seconds.
        while (!reported.empty() && *s.swim.next_deadline() < TimePoint{1200s}) {
            s.now = std::max(s.now, *s.swim.next_deadline());
            allocations.suffice_for([&] { s.swim.on_deadline(s.now, s.effects); });
            check(s, reported);
        }
        REQUIRE(reported.empty());
        REQUIRE_FALSE(s.sent_of(wire::MessageType::alive, is_refutation).empty());
    });
    CHECK(failures > 100);
}

TEST_CASE("an operation ends exactly once, wherever memory runs out", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([&](Allocations& allocations) {
        SwimScript s;
        for (const char* peer : {"n2", "n3"}) s.alive(peer);
        s.swim.update(s.now, OpId{1}, s.effects);
        s.swim.update(s.now, OpId{2}, s.effects);
        s.ping_n2(OpId{3});
        s.collect();
        while (s.finished.size() < 3 && *s.swim.next_deadline() < TimePoint{1060s}) {
            s.now = std::max(s.now, *s.swim.next_deadline());
            s.effects = Effects();  // which has no memory yet
            allocations.suffice_for([&] { s.swim.on_deadline(s.now, s.effects); });
            s.collect();
        }
        std::set<OpId> finished;
        for (const Finish& finish : s.finished) finished.insert(finish.operation);
        REQUIRE(s.finished.size() == 3);
        REQUIRE(finished.size() == 3);
    });
    CHECK(failures > 10);
}

namespace {

endpoint::EndpointConfig quiet_endpoint() {
    endpoint::EndpointConfig config;
    config.local.name = "self";
    config.local.address = at("10.0.0.1:7946");
    config.swim.gossip_interval = config.swim.push_pull_interval = config.swim.heal_interval = 0s;
    config.swim.probe_interval = 1h;
    return config;
}

}  // namespace

TEST_CASE("an operation that follows a large step ends exactly once, wherever memory runs out",
          "[core][memory]") {
    const auto timeout = GENERATE(0ms, -1ms);  // the second is refused
    const std::size_t failures = fail_each_allocation([&](Allocations& allocations) {
        SeededEntropy entropy(1);
        endpoint::Endpoint node(quiet_endpoint(), Rng(1), entropy, {}, Logger{});
        const TimePoint now{1000s};
        endpoint::Actions out;
        node.start(now, out);
        while (out.list().size() < 10'000) out.push(endpoint::AbortStream{});
        REQUIRE(allocations.suffice_for([&] { out.clear(); }));
        if (!allocations.suffice_for(
                [&] { node.begin(now, OpId{1}, endpoint::UpdateMetadata{timeout}, out); }))
            node.recover(now, out);
        const auto is_end = [](const endpoint::Action& action) {
            return std::holds_alternative<endpoint::Finish>(action);
        };
        REQUIRE(std::count_if(out.list().begin(), out.list().end(), is_end) == 1);
    });
    CHECK(failures > 0);
}

TEST_CASE("an operation that reaches its timeout ends exactly once, wherever memory runs out",
          "[core][memory]") {
    const std::size_t failures = fail_each_allocation([&](Allocations& allocations) {
        SeededEntropy entropy(1);
        endpoint::Endpoint node(quiet_endpoint(), Rng(1), entropy, {}, Logger{});
        TimePoint now{1000s};
        endpoint::Actions out;
        node.start(now, out);
        Bytes peer;
        const Bytes address{10, 0, 0, 2};
        const Bytes versions{1, 5, 2, 0, 0, 0};
        wire::encode(wire::Alive{1, "n2", BytesView(address), 7946, {}, BytesView(versions)}, peer);
        node.on_datagram(now, at("10.0.0.2:7946"), peer, out);
        REQUIRE(node.members().live_count() == 2);
        std::multiset<OpId> finished;
        const auto step = [&](const auto& act) {
            if (!allocations.suffice_for(act)) node.recover(now, out);
            for (const endpoint::Action& action : out.list()) {
                if (const auto* end = std::get_if<endpoint::Finish>(&action)) finished.insert(end->operation);
            }
            out = endpoint::Actions();  // which has no memory yet
        };
        out.make_room();  // as the step loop does
        step([&] { node.begin(now, OpId{1}, endpoint::UpdateMetadata{10ms}, out); });
        out.make_room();
        step([&] { node.begin(now, OpId{2}, endpoint::Timer{10ms}, out); });
        while (node.next_deadline() && *node.next_deadline() < TimePoint{1060s}) {
            now = std::max(now, *node.next_deadline());
            step([&] { node.on_deadline(now, out); });
        }
        REQUIRE(finished == std::multiset<OpId>{OpId{1}, OpId{2}});
    });
    CHECK(failures > 0);
}

TEST_CASE("a join of several addresses ends exactly once, wherever memory runs out", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([&](Allocations& allocations) {
        SeededEntropy entropy(1);
        endpoint::Endpoint node(quiet_endpoint(), Rng(1), entropy, {}, Logger{});
        const TimePoint now{1000s};
        endpoint::Actions out;
        node.start(now, out);
        out.make_room();
        while (out.list().size() + 1 < out.list().capacity()) out.push(endpoint::AbortStream{});
        endpoint::Operation join = endpoint::Join{{"10.0.0.2:7946", "10.0.0.3:7946"}, 0s};
        if (!allocations.suffice_for([&] { node.begin(now, OpId{1}, std::move(join), out); }))
            node.recover(now, out);
        int ends = 0;
        for (std::size_t i = 0; i < out.list().size(); ++i) {
            ends += std::holds_alternative<endpoint::Finish>(out.list()[i]) ? 1 : 0;
            if (const auto* dial = std::get_if<endpoint::Connect>(&out.list()[i]))
                node.on_stream_closed(now, dial->id, std::make_error_code(std::errc::timed_out), out);
        }
        REQUIRE(ends == 1);
    });
    CHECK(failures > 0);
}

TEST_CASE("a join that has no memory for its next exchange does not end as a success", "[core][memory]") {
    const std::size_t failures = fail_each_allocation([](Allocations& allocations) {
        JoinsBench bench;
        endpoint::Joins& joins = bench.all;
        const auto id = joins.start({.seeds = {"seed"}, .operation = OpId{1}});
        joins.on_resolved(id, 0, long_name(2), std::vector{at("10.0.0.2:7946")});
        const auto attempt = bench.next_attempt();
        if (allocations.suffice_for([&] { bench.ask_again(*attempt, TimePoint{}); })) return;
        endpoint::Actions out;
        joins.finish_complete(out);
        REQUIRE(out.list().empty());
        bench.on_failure(*attempt, Errc::limit_exceeded);
        joins.finish_complete(out);
        REQUIRE(std::get<endpoint::Finish>(out.list().at(0)).error.code == Errc::join_failed);
    });
    CHECK(failures > 0);
}
