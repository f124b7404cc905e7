// A program that runs its node on Boost.Asio, and drives it with a coroutine.
#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "memberlist/boost_asio.hpp"
#include "serf/boost_asio.hpp"
#include "visit.hpp"

namespace io = boost::asio;
#include "erased_handlers.hpp"
#include "serf_calls.hpp"

namespace {

using boost::asio::use_awaitable;
using memberlist::SendMode;

boost::asio::awaitable<void> visit(memberlist::Memberlist node) {
    co_await memberlist::async_join(node, host::seeds(), host::patience, use_awaitable);

    const auto payload = memberlist::to_bytes(std::string_view(host::own_topic));
    const auto reply = co_await memberlist::async_request(node, host::go_node, host::go_topic, payload,
                                                          host::patience, SendMode::automatic, use_awaitable);
    host::require_reply(reply);

    const auto refused =
        co_await memberlist::async_request(node, "nobody", host::go_topic, payload, host::patience,
                                           SendMode::automatic, boost::asio::as_tuple(use_awaitable));
    const boost::system::error_code& error = std::get<boost::system::error_code>(refused);
    host::require(std::error_code(error) == memberlist::Errc::unknown_node, "an error keeps its code");
    host::require(!memberlist::may_have_been_handled(error), "a refusal stays one");

    const auto explained = co_await memberlist::async_request(
        node, "nobody", host::go_topic, "text", host::patience, memberlist::with_detail(use_awaitable));
    host::require(!explained.error().detail.empty(), "an error keeps its detail");

    co_await memberlist::async_leave(node, host::patience, use_awaitable);
    node.shutdown();
}

}  // namespace

int main() {
    boost::asio::io_context context;
    auto node = memberlist::Memberlist::create_on(context.get_executor(), host::config_of_node(1)).value();
    bool has_finished = false;
    boost::asio::co_spawn(context, visit(node), [&has_finished](const std::exception_ptr& error) {
        if (error) std::rethrow_exception(error);
        has_finished = true;
    });
    context.run();
    host::require(has_finished, "the context runs until the coroutine has finished");
    host::check_erased_handlers<boost::system::error_code>();
    host::check_serf();
}
