// ListFetcher: asks nodes for their member lists, which come with the application's state.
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
    // `io` and `options` must outlive this object.
    ListFetcher(asio::io_context& io, const ObserveOptions& options) : io_(io), options_(options) {}

    // Fetches up to `count` lists. For each index, calls `address_of` just before asking, and
    // passes the reply to `take`. An index is skipped if `address_of` returns nullopt.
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
    // Grows across calls of fetch(), because each wave lasts as long as its slowest answer.
    std::size_t wave_size_ = 4;
};

}  // namespace memberlist::tools
