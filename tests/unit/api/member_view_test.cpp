#include "api/view/member_view.hpp"

#include <atomic>
#include <thread>
#include <type_traits>

#include "support/catch.hpp"
#include "support/failing_allocations.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace std::chrono_literals;

namespace {

Node node(const std::string& name, NodeState state = NodeState::alive, const std::string& meta = "") {
    Node node;
    node.name = name;
    node.state = state;
    node.meta = to_bytes(meta);
    return node;
}

std::vector<std::string> names(const api::MemberView& view) {
    std::vector<std::string> names;
    for (const Node& member : view.members()) names.push_back(member.name);
    return names;
}

void apply(api::MemberView& view, Event event) {
    view.apply({.sequence = view.members().sequence() + 1, .event = std::move(event)}, core::MemberTable());
}

void join_chunks(api::MemberView& view, std::size_t chunks) {
    const core::MemberTable none;
    for (std::size_t i = 1; i <= chunks * api::MemberTree::chunk_max; ++i)
        view.apply({.sequence = i, .event = NodeJoined{node(std::to_string(100'000 + i))}}, none);
}

std::vector<const Node*> references(const Members& members) {
    std::vector<const Node*> nodes;
    for (const Node& member : members) nodes.push_back(&member);
    return nodes;
}

}  // namespace

TEST_CASE("the view follows joins and leaves") {
    api::MemberView view;
    for (const char* name : {"a", "b", "c"}) apply(view, NodeJoined{node(name)});
    CHECK(names(view) == std::vector<std::string>{"a", "b", "c"});
    apply(view, NodeLeft{node("a", NodeState::left), true});
    CHECK(names(view) == std::vector<std::string>{"b", "c"});
    apply(view, NodeLeft{node("c", NodeState::dead), false});
    apply(view, NodeJoined{node("a")});
    CHECK(names(view) == std::vector<std::string>{"a", "b"});
    CHECK(view.member_count() == 2);
}

TEST_CASE("a node that is not listed can leave without harm") {
    api::MemberView view;
    apply(view, NodeJoined{node("a")});
    apply(view, NodeLeft{node("b", NodeState::dead), false});
    CHECK(names(view) == std::vector<std::string>{"a"});
}

TEST_CASE("a suspect stays listed and is counted apart") {
    api::MemberView view;
    apply(view, NodeJoined{node("a")});
    apply(view, NodeJoined{node("b")});
    apply(view, NodeSuspected{node("b", NodeState::suspect), "a"});
    CHECK(view.member_count() == 2);
    CHECK(view.stats(TimePoint{}).alive == 1);
    CHECK(view.stats(TimePoint{}).suspect == 1);
    apply(view, NodeRefuted{node("b")});
    CHECK(view.stats(TimePoint{}).suspect == 0);
}

TEST_CASE("new metadata replace the old") {
    api::MemberView view;
    apply(view, NodeJoined{node("a", NodeState::alive, "old")});
    apply(view, NodeUpdated{node("a", NodeState::alive, "new"), to_bytes("old")});
    REQUIRE(view.member_count() == 1);
    CHECK(as_text(view.members().begin()->meta) == "new");
}

TEST_CASE("a member list that was read before a change stays as it was") {
    api::MemberView view;
    apply(view, NodeJoined{node("a")});
    const Members before = view.members();
    apply(view, NodeJoined{node("b")});
    apply(view, NodeLeft{node("a", NodeState::left), true});
    CHECK(before.size() == 1);
    CHECK(before.begin()->name == "a");
    CHECK(names(view) == std::vector<std::string>{"b"});
}

TEST_CASE("a list of members says which events are in it") {
    api::MemberView view;
    CHECK(view.members().sequence() == 0);
    view.apply({.sequence = 7, .event = NodeJoined{node("a")}}, core::MemberTable());
    const Members members = view.members();
    view.apply({.sequence = 8, .event = UserMessage{}}, core::MemberTable());
    CHECK(members.sequence() == 7);
    CHECK(view.members().sequence() == 8);
    CHECK(view.stats(TimePoint{}).events == 8);
}

TEST_CASE("a member is found by its name, as it is now") {
    api::MemberView view;
    apply(view, NodeJoined{node("a")});
    const Members before = view.members();
    apply(view, NodeSuspected{node("a", NodeState::suspect), "b"});
    REQUIRE(view.find("a"));
    CHECK(view.find("a")->state == NodeState::suspect);
    CHECK(before.find("a")->state == NodeState::alive);
    CHECK_FALSE(view.find("b"));
    CHECK_FALSE(before.find("b"));
    const Members nobody;
    CHECK_FALSE(nobody.find("a"));
}

TEST_CASE("a list needs memory only for references, and later lists share it") {
    api::MemberView view;
    apply(view, NodeJoined{node("a")});  // so short that a Node needs no memory of its own
    apply(view, NodeJoined{node("b")});
    const auto allocates = [](const auto& action) { return !test::Allocations(1).suffice_for(action); };
    std::string seen;
    CHECK_FALSE(allocates([&] {
        const Members members = view.members();
        for (const Node& member : members.copies()) seen += member.name;
        seen += members.find("a")->name + view.members().begin()->name;
    }));
    CHECK(seen == "abaa");

    Members members = view.members();
    const auto look = [&] { seen = members.begin()->name; };
    CHECK(allocates(look));
    look();
    members = view.members();
    CHECK_FALSE(allocates(look));
    members = Members();
    members = view.members();
    CHECK_FALSE(allocates(look));
}

TEST_CASE("a loop sees each change, and references into an earlier list see none") {
    api::MemberView view;
    join_chunks(view, 2);
    const Members before = view.members();
    const std::vector<const Node*> earlier = references(before);
    const std::string name = earlier.front()->name;
    for (const char* meta : {"new", "newer"}) {
        apply(view, NodeUpdated{node(name, NodeState::alive, meta), {}});
        const Members after = view.members();
        CHECK(as_text(after.begin()->meta) == meta);
        CHECK(references(after).back() == earlier.back());  // its chunk has not changed
    }
    CHECK(references(before) == earlier);
    CHECK(earlier.front()->meta.empty());
}

TEST_CASE("a reference into Members lives as long as a copy of the list") {
    // Too long for a std::string to hold without allocating, so a sanitizer sees a dangling
    // reference.
    const std::string anna = "anna, whose name is on the heap";
    api::MemberView view;
    apply(view, NodeJoined{node(anna)});
    apply(view, NodeJoined{node("bert")});
    std::optional<Members> members = view.members();
    const Members copy = *members;
    const std::string& name = members->begin()->name;
    const Node* const second = &*std::next(members->begin());
    members.reset();
    apply(view, NodeLeft{node("bert", NodeState::left), true});

    CHECK(name == anna);
    CHECK(second->name == "bert");
    CHECK(&name == &copy.begin()->name);
    CHECK(second == &*std::next(copy.begin()));
}

TEST_CASE("the first member of a temporary list outlives that list") {
    const std::string anna = "anna, whose name is on the heap";
    api::MemberView view;
    apply(view, NodeJoined{node(anna)});
    STATIC_REQUIRE(std::is_same_v<decltype(*view.members().begin()), Node>);
    const Node& first = *view.members().begin();
    CHECK(first.name == anna);
}

TEST_CASE("threads that loop over a new list at once get the same Nodes", "[loopback]") {
    api::MemberView view;
    join_chunks(view, 40);
    const Members members = view.members();
    std::vector<const Node*> theirs;
    std::atomic<bool> has_started{false};
    std::thread reader([&] {
        has_started = true;
        theirs = references(members);
    });
    while (!has_started) std::this_thread::yield();
    const std::vector<const Node*> ours = references(members);
    reader.join();
    CHECK((ours == theirs));
}

TEST_CASE("the list shares what members say about themselves with the node's own table") {
    test::SwimScript s;
    s.alive("a");
    s.alive("b");
    const core::MemberTable& members = s.swim.state().members;
    const core::Member& a = members[*members.find("a")];
    api::MemberView view;
    view.apply({.sequence = 1, .event = NodeJoined{a.to_node()}}, members);
    CHECK(view.find("a")->name().data() == a.name().data());

    // The table may be ahead of the event.
    Node before = members[*members.find("b")].to_node();
    before.meta = to_bytes(as_bytes("older"));
    view.apply({.sequence = 2, .event = NodeJoined{before}}, members);
    CHECK(as_text(view.find("b")->meta()) == "older");
}

TEST_CASE("a reader on another thread never sees a change without the number of its event", "[loopback]") {
    constexpr std::uint32_t changes = 50'000;
    api::MemberView view;
    apply(view, NodeJoined{node("a")});  // event 1
    std::atomic<bool> is_over{false};
    std::uint64_t torn = 0;
    std::uint64_t looks = 0;
    std::thread reader([&] {
        do {
            const Members members = view.members();
            if (members.find("a")->incarnation != members.sequence() && members.sequence() > 1) ++torn;
            ++looks;
        } while (!is_over);
    });
    for (std::uint32_t i = 2; i <= changes; ++i) {
        Node changed = node("a");
        changed.incarnation = i;
        view.apply({.sequence = i, .event = NodeUpdated{std::move(changed), {}}}, core::MemberTable());
    }
    is_over = true;
    reader.join();
    CHECK(looks > 0);
    CHECK(torn == 0);
}

TEST_CASE("stats list accusers by number of accusations, and the age of the oldest broadcast") {
    core::SwimConfig config;
    config.gossip_interval = 0s;
    config.probe_interval = 1h;
    config.limits.broadcasts = 4;
    test::SwimScript s(config);
    api::MemberView view;
    view.publish(s.swim.state(), {});
    CHECK(view.stats(s.now).top_accusers.empty());
    for (const char* name : {"n2", "n3", "n4", "n5"}) s.alive(name);  // more than the queue holds
    s.run_for(5s);
    s.suspect("n2", 1, "n4");
    s.suspect("n3", 1, "n5");
    s.suspect("n4", 1, "n5");
    view.publish(s.swim.state(), {});
    const Stats stats = view.stats(s.now + 2s);
    REQUIRE(stats.top_accusers.size() == 2);
    CHECK(stats.top_accusers[0].name == "n5");
    CHECK(stats.top_accusers[0].count == 2);
    CHECK(stats.top_accusers[1].name == "n4");
    CHECK(stats.top_accusers[1].count == 1);
    CHECK(stats.oldest_broadcast_age == 7s);  // about n5; nothing newer is known of it
    CHECK(stats.broadcasts_dropped > 0);
    CHECK(stats.broadcasts_dropped == s.swim.state().broadcasts.dropped());
}
