// Serf's async_ functions, with the Asio that the namespace `io` names.
#pragma once

#include "serf/serf.hpp"
#include "visit.hpp"

namespace host {

namespace serf = memberlist::serf;

inline serf::Serf serf_on(io::io_context& context, const std::string& name,
                          const serf::EventChannel& events) {
    serf::Config config = serf::Config::local();
    config.node.name = name;
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;
    config.node.log = nullptr;
    config.events = events;
    const memberlist::Executor executor(context.get_executor());
    return serf::Serf::create(config, std::bind_front(memberlist::Memberlist::create_on, executor)).value();
}

inline io::awaitable<void> answer_queries(serf::Serf node, serf::EventChannel events) {
    while (const auto record = co_await async_next(events, memberlist::with_detail(io::use_awaitable))) {
        const auto* query = std::get_if<serf::Query>(&record->event);
        if (query != nullptr) node.respond(*query, query->payload).value();
    }
}

inline io::awaitable<void> ask_and_leave(serf::Serf node, serf::Serf peer) {
    const std::vector<std::string> seeds{peer.memberlist().bound_address().to_string()};
    const serf::Tags tags{{"role", "web"}};
    const serf::QueryOptions options{.nodes = {}, .tags = {}, .timeout = patience};
    co_await async_join(node, seeds, patience, io::use_awaitable);
    co_await async_wait_until_ready(node, patience, io::use_awaitable);
    co_await async_set_tags(node, tags, io::use_awaitable);
    const auto replies = co_await async_query(node, "echo", "text", options, 1, io::use_awaitable);
    require(memberlist::as_text(replies.answers.at("peer")) == "text", "the peer answers");
    co_await async_leave(node, patience, io::use_awaitable);
    require(peer.find_member("node")->status == serf::MemberStatus::left, "the peer lists the node as left");
    node.shutdown();
    peer.shutdown();
}

inline void check_serf_in_coroutines() {
    io::io_context context;
    const serf::EventChannel events;
    const serf::Serf peer = serf_on(context, "peer", events);
    int finished = 0;
    const auto count = [&finished](const std::exception_ptr& error) {
        if (error) std::rethrow_exception(error);
        ++finished;
    };
    io::co_spawn(context, answer_queries(peer, events), count);
    io::co_spawn(context, ask_and_leave(serf_on(context, "node", serf::EventChannel()), peer), count);
    context.run();
    require(finished == 2, "the context runs until both coroutines have finished");
}

inline void check_serf_in_dying_context(bool has_run) {
    const auto handlers = std::make_shared<int>();
    {
        io::io_context context;
        serf::EventChannel events;
        const serf::Serf node = serf_on(context, "node", events);
        if (has_run) context.poll();
        while (events.try_next()) continue;
        const auto done = [&] { return io::bind_executor(context, [handlers, node](const auto&...) {}); };
        async_next(events, done());
        async_join(node, {}, patience, done());
        async_wait_until_ready(node, patience, done());
        async_set_tags(node, {}, done());
        async_query(node, "echo", "text", {}, 0, done());
        async_leave(node, patience, done());
    }
    require(handlers.use_count() == 1, "a context destroys the handlers of a Serf node");
}

inline void check_serf() {
    check_serf_in_coroutines();
    check_serf_in_dying_context(false);
    check_serf_in_dying_context(true);
}

}  // namespace host
