// A program that runs its node on another version of Asio.
#include "node_on_asio.hpp"

#if __has_include(<asio/any_completion_handler.hpp>)
#include <asio/any_completion_handler.hpp>
namespace io = asio;
#include "erased_handlers.hpp"
#endif

int main() {
    host::NodeOnAsio node;
    node.join();
    node.ask();
    node.leave_and_stop();
#if __has_include(<asio/any_completion_handler.hpp>)
    host::check_erased_handlers<std::error_code>();
#endif
}
