// Destroying the last Memberlist of a node gives its queued posts and broadcasts time to go out.
#include <atomic>
#include <future>

#include "unit/net/loopback_node.hpp"

namespace memberlist::test::last_handle_test {
namespace {

struct Job {
    Job() {
        collector->on_message("result", [this](const TopicMessage&) { ++handled; });
        REQUIRE(node->join(collector.address()));
    }

    std::atomic<int> handled{0};
    LoopbackNode collector{"collector"};
    std::optional<Memberlist> node = Memberlist::create(quick_config("job")).value();
};

TEST_CASE_METHOD(Job, "what is queued arrives although the last handle is destroyed at once", "[net]") {
    SECTION("a post") { REQUIRE(node->post("collector", "result", Bytes(100'000))); }
    SECTION("a broadcast") { REQUIRE(node->broadcast("result", "done")); }
    node.reset();
    CHECK(eventually([&] { return handled == 1; }));
    CHECK(collector->find_node("job"));  // it has not left
}

TEST_CASE_METHOD(Job, "posts to the node itself are handled before its last handle ends", "[net]") {
    node->on_message("result", [this](const TopicMessage&) { ++handled; });
    for (int i = 0; i < 300; ++i) REQUIRE(node->post("job", "result", ""));
    node.reset();
    CHECK(handled == 300);
}

TEST_CASE_METHOD(Job, "the last handle ends although its post cannot be delivered", "[net]") {
    std::promise<void> is_stuck;
    std::promise<void> has_ended;
    collector->defer([&, ended = has_ended.get_future()](std::error_code) {
        is_stuck.set_value();
        ended.wait();
    });
    is_stuck.get_future().wait();
    CHECK(node->post("collector", "result", Bytes(100'000)));
    node.reset();
    CHECK(handled == 0);
    has_ended.set_value();
    collector->shutdown();
}

}  // namespace
}  // namespace memberlist::test::last_handle_test
