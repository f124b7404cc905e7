#include "base/seams/layer_calls.hpp"

#include <new>

#include "api/blocking_calls.hpp"
#include "api/running_node.hpp"
#include "base/deadline.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist {

namespace {

// One operation of open_operation(). For the node's thread.
struct LayerOperation {
    api::RunningNode& node;
    const OpId id;
    bool has_started = false;
    OpId timer{};

    void finish(Error outcome) const {
        if (node.layer().operations.contains(id))
            node.complete({.operation = id, .error = std::move(outcome)});
    }
};

void start_timeout(const std::shared_ptr<LayerOperation>& operation, TimePoint called, Duration timeout) {
    if (timeout == no_timeout || timeout > api::longest_timer) return;
    operation->timer = operation->node.begin({}, endpoint::Timer{.time = called + timeout},
                                             [operation](std::error_code ended, const endpoint::Finish&) {
                                                 if (!ended) operation->finish(Errc::timed_out);
                                             });
}

}  // namespace

OpId open_operation(const Memberlist& list, OpId id, Duration timeout,
                    std::function<Result<void>(OpId)> start, Completion<> done) {
    api::RunningNode& node = api::RunningNode::of(list);
    const auto operation =
        std::make_shared<LayerOperation>(LayerOperation{node, id == OpId{} ? node.reserve() : id});
    auto end = [operation, done = std::move(done)](std::error_code, const endpoint::Finish& finish) mutable {
        if (operation->has_started) operation->node.layer().operations.erase(operation->id);
        done.call_with_detail(finish.error);
        if (operation->timer != OpId{}) operation->node.cancel(operation->timer);
    };
    auto begin = [operation, start = std::move(start), called = node.engine().now(),
                  timeout]() -> Result<void> {
        if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
        operation->node.layer().operations.insert(operation->id);
        operation->has_started = true;
        start_timeout(operation, called, timeout);
        return start(operation->id);
    };
    return node.open(operation->id, std::move(end), std::move(begin));
}

void finish_operation(const Memberlist& node, OpId id, Error outcome) {
    LayerOperation{api::RunningNode::of(node), id}.finish(std::move(outcome));
}

Result<JoinSummary> join_for_layer(const Memberlist& node, std::vector<std::string> seeds, Duration timeout,
                                   const JoinHooks& hooks) {
    return api::wait_for_join(api::RunningNode::of(node), endpoint::Join{std::move(seeds), timeout}, hooks);
}

OpId start_join_for_layer(const Memberlist& node, std::vector<std::string> seeds, Duration timeout,
                          JoinHooks hooks, Completion<JoinSummary> done, OpId id) {
    return api::RunningNode::of(node).join(id, endpoint::Join{std::move(seeds), timeout}, std::move(hooks),
                                           api::with_join(std::move(done)));
}

void start_leave_for_layer(const Memberlist& node, Duration timeout, Completion<> done) {
    api::RunningNode::of(node).leave({}, timeout, api::without_value(std::move(done)), /*is_for_layer=*/true);
}

void start_sharing(const Memberlist& node, Duration timeout, std::size_t members_max,
                   std::function<void(Reach)> done) {
    static constexpr Reach nobody{.reached = 0, .missed = 1};
    try {
        api::RunningNode::of(node).begin({}, endpoint::ShareState{timeout, members_max},
                                         [done](std::error_code error, const endpoint::Finish& finish) {
                                             if (error != Errc::shutting_down)
                                                 done(error ? nobody : finish.reach);
                                         });
    } catch (const std::bad_alloc&) {
        done(nobody);  // or the layer would wait for good
    }
}

// A destructor calls this function, so it warns of a failure itself, and does not throw.
Result<void> wait_before_stop(const Memberlist& node, Duration patience,
                              std::function<void(OpId)> start) try {
    const auto open = [&](api::RunningNode::Done done) {
        const auto begin = [start](OpId id) {
            start(id);
            return Result<void>();
        };
        open_operation(node, {}, no_timeout, begin,
                       [done = std::move(done)](std::error_code error) mutable { done(error, {}); });
    };
    auto taken = api::wait_before_stop(api::RunningNode::of(node), patience, open);
    if (!taken && (taken.error().code == Errc::timed_out || taken.error().code == Errc::no_response))
        warn_in_log_of(node, "the last user events may have reached no other member");
    return taken;
} catch (const std::bad_alloc&) {
    return Errc::limit_exceeded;
}

void report_in_turn(const Memberlist& node, std::size_t bytes, std::function<void()> report) {
    api::RunningNode::of(node).waiting_messages().on_layer_event(bytes, std::move(report));
}

void warn_in_log_of(const Memberlist& node, std::string text) {
    api::RunningNode& running = api::RunningNode::of(node);
    running.engine().post([&running, text = std::move(text)](std::error_code refused) {
        if (!refused) running.log().warn("{error}", {{"error", Error{Errc::remote_error, text}}});
    });
}

bool is_leave_announced(const Memberlist& node) {
    return api::RunningNode::of(node).leave_steps().was_announced();
}

bool could_hold_up(const Memberlist& node) {
    if (api::RunningNode::of(node).engine().must_not_wait()) return true;
    const std::optional<Executor> given = detail::given_executor(node);
    return given && given->scheduler().is_running_in_this_thread();
}

}  // namespace memberlist
