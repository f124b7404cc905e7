// any_completion_handler, with the Asio that the namespace `io` names. Debian 12's has none.
#pragma once

#include "visit.hpp"

namespace host {

// `executor_of` makes the handler's executor of a context.
template <class ErrorCode, class ExecutorOf>
void check_erased_handler(ExecutorOf executor_of, bool names_context = true) {
    const auto calls = std::make_shared<int>(0);
    auto node = memberlist::Memberlist::create(config_of_node(9)).value();
    std::optional<io::io_context> context(std::in_place);
    const auto handler = [&] {
        return io::any_completion_handler<void(ErrorCode, memberlist::Bytes)>(
            io::bind_executor(executor_of(*context), [calls, &context](ErrorCode, const memberlist::Bytes&) {
                require(context->get_executor().running_in_this_thread(), "it runs on its executor");
                ++*calls;
            }));
    };
    memberlist::async_request_owner(node, "key", own_topic, "text", patience, handler());
    context->run();
    require(*calls == 1, "an erased handler counts as work, and is called");
    if (!names_context) {
        // The system's pool has passed the handler on, and may still hold its executor.
        io::query(io::system_executor(), io::execution::context).join();
        return;
    }

    std::vector<memberlist::TopicRequest> unanswered;
    node.on_request("slow", [&](const memberlist::TopicRequest& request) { unanswered.push_back(request); });
    memberlist::async_request_owner(node, "key", "slow", "text", patience, handler());
    context.reset();
    require(calls.use_count() == 1 && *calls == 1, "its context destroys an erased handler");
    node.shutdown();
}

template <class ErrorCode>
void check_erased_handlers() {
    check_erased_handler<ErrorCode>([](io::io_context& context) { return context.get_executor(); });
    check_erased_handler<ErrorCode>([](io::io_context& context) { return io::make_strand(context); });
    check_erased_handler<ErrorCode>(
        [](io::io_context& context) { return io::any_io_executor(context.get_executor()); });
    check_erased_handler<ErrorCode>(
        [](io::io_context& context) { return io::make_strand(io::make_strand(context)); }, false);
}

}  // namespace host
