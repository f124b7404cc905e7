// ListFetcher: asks nodes for their lists, which come with the application's state.
//
// It begins with a few nodes at a time, and asks more at once only while the answers are small. So
// large states exhaust neither our memory nor the time of the other answers. Not thread-safe.
#pragma once

#include "base/function_ref.hpp"
#include "doctor/observer.hpp"
#include "doctor/stream_question.hpp"

namespace memberlist::tools {

using Tasks = std::vector<asio::awaitable<void>>;

// Runs all tasks at once, until the last one ends.
void run_all(asio::io_context& io, Tasks tasks);

class ListFetcher {
public:
    // Both outlive this object.
    ListFetcher(asio::io_context& io, const ObserveOptions& options) : io_(io), options_(options) {}

    // For each number below `count`, calls `address_of` when its turn has come, and unless that
    // returns nullopt, `take`.
    void fetch(std::size_t count, FunctionRef<std::optional<SocketAddress>(std::size_t)> address_of,
               FunctionRef<void(std::size_t, StreamReply&)> take);

private:
    struct Question {
        std::size_t number = 0;
        SocketAddress address;
        StreamReply reply{};
        bool deserves_retry = false;
    };

    void ask_at_once(std::span<Question> questions, Duration timeout);
    asio::awaitable<void> ask(Question& question, Duration timeout);

    asio::io_context& io_;
    const ObserveOptions& options_;
    frame::FrameConfig frame_ = options_.frame;
    std::size_t largest_bytes_ = 1;
};

}  // namespace memberlist::tools
