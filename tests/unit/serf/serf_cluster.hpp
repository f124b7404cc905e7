// Serf nodes on the in-memory network, configured for tests, which note what they are told.
#pragma once

#include <algorithm>
#include <memory>

#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::serf {

using namespace std::chrono_literals;
// Tests use this namespace only, because both have a Config.
using ::memberlist::as_bytes;
using ::memberlist::Bytes;
using ::memberlist::Errc;
using ::memberlist::to_bytes;
using testing::Network;

struct Notes {
    std::vector<std::string> members;  // "member-join b"
    std::vector<std::string> events;   // "deploy v1"
    std::vector<Query> queries;
    bool lost_name = false;
};

inline Config named(const std::string& name) {
    Config config = Config::lan();
    config.node.name = name;
    config.node.log = nullptr;
    return config;
}

struct TestNode {
    Serf serf;
    std::shared_ptr<Notes> notes;
};

inline TestNode create(Network& network, Config config) {
    const auto notes = std::make_shared<Notes>();
    config.on_event = [notes](const Event& event) {
        if (const auto* change = std::get_if<MemberEvent>(&event)) {
            for (const Member& member : change->members)
                notes->members.push_back(std::string(member_change_name(change->change)) + ' ' + member.name);
        } else if (const auto* user = std::get_if<UserEvent>(&event)) {
            notes->events.push_back(user->name + ' ' + std::string(as_text(user->payload)));
        } else if (const auto* query = std::get_if<Query>(&event)) {
            notes->queries.push_back(*query);
        } else if (std::holds_alternative<NameLost>(event)) {
            notes->lost_name = true;
        }
    };
    auto serf = create_in(network, std::move(config));
    if (!serf) FAIL(serf.error().message());
    return {*serf, notes};
}

// Creates n0, n1, ..., which all know each other.
inline std::vector<TestNode> cluster(Network& network, std::size_t count, Duration patience = 10s) {
    std::vector<TestNode> nodes;
    for (std::size_t i = 0; i < count; ++i) {
        nodes.push_back(create(network, named("n" + std::to_string(i))));
        if (i > 0) REQUIRE(nodes.back().serf.join({"n0"}));
    }
    REQUIRE(network.run_until(
        [&] {
            return std::all_of(nodes.begin(), nodes.end(),
                               [&](TestNode& node) { return node.serf.members().size() == count; });
        },
        patience));
    network.run_for(5s);  // until no intent is on its way
    return nodes;
}

inline MemberStatus status_of(const TestNode& node, std::string_view name) {
    const auto member = node.serf.find_member(name);
    return member ? member->status : MemberStatus::none;
}

}  // namespace memberlist::serf
