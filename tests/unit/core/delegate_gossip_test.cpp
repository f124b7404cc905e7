// In which packets the messages of a delegate travel, and to whom.
#include <algorithm>
#include <map>
#include <set>

#include "support/catch.hpp"
#include "support/swim_script.hpp"
#include "wire/compound.hpp"

namespace memberlist::test::delegate_gossip_test {
namespace {

Bytes record(std::size_t number, std::size_t bytes) {
    std::string text = std::to_string(number);
    text.resize(bytes, '.');
    return to_bytes(text);
}

struct Application final : Delegate {
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return supply ? supply(overhead, limit) : std::vector<Bytes>();
    }
    std::function<std::vector<Bytes>(std::size_t overhead, std::size_t limit)> supply;
};

struct Gossiper {
    static core::SwimConfig without_probes() {
        core::SwimConfig config;
        config.probe_interval = config.push_pull_interval = config.heal_interval = 0s;
        return config;
    }
    explicit Gossiper(int peers, std::uint64_t seed = 1)
        : s(without_probes(), {.delegate = &application}, seed) {
        for (int i = 2; i < 2 + peers; ++i) s.alive("n" + std::to_string(i));
        s.run_for(1min);
        s.sent.clear();
    }
    std::string successor() const {
        const core::MemberTable& members = s.swim.state().members;
        return SwimScript::address_of(members[core::Successor(members, "self").find().value()].name())
            .to_string();
    }
    // Sends each of `count` records four times, the least often sent first, as a BroadcastQueue
    // does.
    void send_backlog(std::size_t count) {
        std::size_t next = 0;
        application.supply = [&](std::size_t overhead, std::size_t limit) {
            std::vector<Bytes> some;
            while (next < 4 * count && (some.size() + 1) * (20 + overhead) <= limit)
                some.push_back(record(next++ % count, 20));
            return some;
        };
        s.run_for(30min);
        REQUIRE(next == 4 * count);
        application.supply = nullptr;
    }
    // How many different messages each address has got.
    std::map<std::string, std::size_t> heard() const {
        std::map<std::string, std::set<Bytes>> all;
        for (const Sent& sent : s.sent) all[sent.to.to_string()].insert(*sent.bytes);
        std::map<std::string, std::size_t> counts;
        for (const auto& [address, messages] : all) counts[address] = messages.size();
        return counts;
    }
    std::map<std::size_t, std::vector<Sent>> packets() const {
        std::map<std::size_t, std::vector<Sent>> all;
        for (const Sent& sent : s.sent) all[sent.packet].push_back(sent);
        return all;
    }

    Application application;
    SwimScript s;
};

bool is_news(const Sent& sent) { return sent.type() != wire::MessageType::user; }

TEST_CASE("the messages of a delegate follow the news about members in every packet") {
    Gossiper node(GENERATE(2, 9));
    std::size_t number = 0;
    node.application.supply = [&](std::size_t, std::size_t) {
        return std::vector<Bytes>{record(++number, 20)};
    };
    for (std::uint32_t incarnation = 2; incarnation < 22; ++incarnation) {
        node.s.alive("n2", incarnation);
        node.s.message(wire::Ping{.seq_no = 7, .node = {}, .source = {}});
        node.s.run_for(200ms);
    }
    int mixed = 0;
    for (const auto& packet : node.packets()) {
        CHECK(std::ranges::is_partitioned(packet.second, is_news));
        mixed += is_news(packet.second.front()) && !is_news(packet.second.back());
    }
    CHECK(mixed >= 40);
}

TEST_CASE("what a delegate returns within its limit needs no further packet, also on its turn") {
    Gossiper node(1);
    node.application.supply = [](std::size_t overhead, std::size_t limit) {
        return std::vector<Bytes>{record(1, limit - overhead)};
    };
    for (int i = 0; i < 3; ++i) {
        node.s.message(wire::Ping{.seq_no = 7, .node = {}, .source = {}});
        node.s.message(wire::Ping{.seq_no = 8, .node = {}, .source = {}});
        node.s.run_for(200ms);
        node.s.message(wire::Ping{.seq_no = 9, .node = {}, .source = {}});
        node.s.run_for(400ms);
    }
    CHECK(node.s.sent_of(wire::MessageType::ack).size() == 9);
    CHECK(node.packets().size() == node.s.sent_of(wire::MessageType::user).size());
}

TEST_CASE("making room for a backlog forgets none of the messages that the successor has got") {
    core::AimedMessages aimed;
    const core::MemberId successor{1};
    REQUIRE(aimed.add(successor, as_bytes("first")));
    aimed.widen();
    CHECK_FALSE(aimed.add(successor, as_bytes("first")));
    aimed.clear();
    CHECK(aimed.add(successor, as_bytes("first")));
}

TEST_CASE("of a backlog, the successor gets everything, and the other members as much as from Go") {
    const std::size_t count = GENERATE(2'000U, 100'000U);
    const std::uint64_t seeds = count < 10'000 ? 10 : 1;
    std::size_t heard_by_others = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        Gossiper node(4, seed);
        node.send_backlog(count);
        auto heard = node.heard();
        CHECK(heard.extract(node.successor()).mapped() >= count - count / 1'000);
        for (const auto& other : heard) heard_by_others += other.second;
    }
    // Four copies to random members reach 68 % of four members.
    CHECK(heard_by_others > 3 * seeds * count * 62 / 100);
}

TEST_CASE("a backlog costs about one further copy of each message") {
    Gossiper node(90);
    node.send_backlog(4'000);
    // AimedMessages forgets a few messages, which the successor then gets again.
    CHECK(node.s.sent.size() <= 5 * 4'000U + 1'000);
}

TEST_CASE("a delegate that never repeats a message is heard by more members than the successor") {
    Gossiper node(9);
    std::size_t number = 0;
    node.application.supply = [&](std::size_t, std::size_t) {
        return std::vector<Bytes>{record(++number, 20)};
    };
    node.s.run_for(1min);
    auto heard = node.heard();
    CHECK(heard.size() == 9);
    for (const auto& member : heard) CHECK(member.second > number / 9 / 2);
}

TEST_CASE("the successor's copy of a message that is sent once is an extra one") {
    Gossiper node(2);
    constexpr std::size_t count = 400;
    for (std::size_t number = 0; number < count; ++number) {
        node.application.supply = [left = std::vector<Bytes>{record(number, 20)}](
                                      std::size_t, std::size_t) mutable { return std::exchange(left, {}); };
        node.s.run_for(1s);
    }
    auto heard = node.heard();
    CHECK(heard.extract(node.successor()).mapped() == count);
    REQUIRE(heard.size() == 1);
    CHECK(heard.begin()->second > count * 4 / 10);
}

TEST_CASE("a message that we repeat reaches the successor without an extra packet") {
    Gossiper node(9);
    constexpr std::size_t count = 100;
    for (std::size_t number = 0; number < count; ++number) {
        const Bytes payload = record(number, 20);
        node.s.message(wire::UserData{payload});
        node.application.supply = [left = std::vector<Bytes>{payload}](std::size_t, std::size_t) mutable {
            return std::exchange(left, {});
        };
        node.s.run_for(1s);
    }
    CHECK(node.heard() == std::map<std::string, std::size_t>{{node.successor(), count}});
}

TEST_CASE("what a delegate returns beyond its limit goes in further packets, in order") {
    const std::size_t bytes = GENERATE(1U, 100U, 1'300U);
    const bool is_behind_ack = GENERATE(false, true);
    Gossiper node(1);
    std::vector<Bytes> all;
    for (std::size_t i = 0; i < 600; ++i) all.push_back(record(i, bytes));
    node.application.supply = [left = all](std::size_t, std::size_t) mutable {
        return std::exchange(left, {});
    };
    if (is_behind_ack) node.s.message(wire::Ping{.seq_no = 7, .node = {}, .source = {}});
    node.s.run_for(1s);
    std::vector<Bytes> sent;
    for (const Sent& one : node.s.sent_of(wire::MessageType::user))
        sent.push_back(to_bytes(one.as<wire::UserData>().payload));
    CHECK(sent == all);
    for (const auto& packet : node.packets()) {
        std::size_t size = 0;
        for (const Sent& part : packet.second) size += part.bytes->size() + 2;
        CHECK(size <= node.s.budget.gossip.packet_bytes());
        CHECK(packet.second.size() <= wire::compound_parts_max);
    }
    const std::size_t per_packet = std::min<std::size_t>(wire::compound_parts_max, 1'390 / (bytes + 3));
    CHECK(node.packets().size() <= 2 + 600 / per_packet);
}

TEST_CASE("a message that is larger than a gossip packet travels alone, unless it fits no datagram") {
    Gossiper node(1);
    const std::size_t most = node.s.budget.packet.datagram_payload_bytes_max();
    std::vector<Bytes> left{record(1, most), record(2, 10), record(3, most + 1), record(4, 10),
                            record(5, 2'000)};
    node.application.supply = [&](std::size_t, std::size_t) { return std::exchange(left, {}); };
    const std::size_t packets_before = node.s.packets;
    node.s.run_for(1s);
    std::vector<std::size_t> parts;
    for (const auto& packet : node.packets()) parts.push_back(packet.second.size());
    CHECK(parts == std::vector<std::size_t>{1, 2, 1});
    CHECK(node.s.packets - packets_before == 3);
    CHECK(node.s.swim.state().drops[Errc::message_too_large] == 1);
}

}  // namespace
}  // namespace memberlist::test::delegate_gossip_test
