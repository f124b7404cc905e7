#include "doctor/list_fetcher.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>

namespace memberlist::tools {

void run_all(asio::io_context& io, Tasks tasks) {
    std::size_t running = tasks.size();
    if (running == 0) return;
    for (auto& task : tasks)
        asio::co_spawn(io, std::move(task), [&](const std::exception_ptr& failure) {
            if (failure) std::rethrow_exception(failure);
            if (--running == 0) io.stop();
        });
    io.restart();
    io.run();
}

void ListFetcher::fetch(std::size_t count, FunctionRef<std::optional<SocketAddress>(std::size_t)> address_of,
                        FunctionRef<void(std::size_t, StreamReply&)> take) {
    constexpr std::size_t mebibyte = std::size_t{1} << 20;
    constexpr std::size_t wave_max = 256;
    int failed_retries_left = 2;
    for (std::size_t next = 0; next < count; wave_size_ = std::min(4 * wave_size_, wave_max)) {
        std::vector<Question> wave;
        for (; next < count &&
               wave.size() < std::clamp<std::size_t>(8 * mebibyte / largest_bytes_, 1, wave_size_);
             ++next) {
            if (const auto address = address_of(next)) wave.push_back({next, *address});
        }
        ask_at_once(wave, options_.timeout + std::chrono::seconds(wave.size() * largest_bytes_ / mebibyte));
        for (Question& question : wave) {
            if (question.deserves_retry && failed_retries_left > 0) {
                ask_at_once({&question, 1}, options_.timeout + std::chrono::seconds(20));
                if (!question.reply.view) --failed_retries_left;
            }
            largest_bytes_ = std::max(largest_bytes_, question.reply.view_bytes);
            take(question.number, question.reply);
        }
    }
}

void ListFetcher::ask_at_once(std::span<Question> questions, Duration timeout) {
    if (questions.empty()) return;
    wire::Limits& limits = frame_.limits;
    limits.push_pull_nodes = 100'000;
    limits.user_state_bytes = limits.stream_message_bytes = limits.decompressed_bytes =
        limits.compressed_bytes = limits.sealed_stream_bytes = tool_state_bytes_max / questions.size();
    Tasks tasks;
    for (Question& question : questions) tasks.push_back(ask(question, timeout));
    run_all(io_, std::move(tasks));
}

// Asks one node for its list. If the list times out but the node answers a ping, its state may just
// be large, so the question deserves a retry.
asio::awaitable<void> ListFetcher::ask(Question& question, Duration timeout) {
    std::vector<SocketAddress> addresses{question.address};
    question.reply = co_await ask_for_members(io_, frame_, std::move(addresses), timeout, options_.route);
    question.deserves_retry = question.reply.answer == StreamAnswer::too_large &&
                              frame_.limits.user_state_bytes < tool_state_bytes_max;
    if (question.reply.answer != StreamAnswer::silent) co_return;
    const StreamReply ack =
        co_await ping_over_stream(io_, frame_, question.address, options_.timeout, options_.route);
    question.reply.answers_ping = ack.answer == StreamAnswer::understood;
    question.deserves_retry = question.reply.answers_ping;
}

}  // namespace memberlist::tools
