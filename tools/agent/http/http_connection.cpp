#include "agent/http/http_connection.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "agent/http/http_writer.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

// The largest head and body, and some more, because chunks are longer than what they hold.
constexpr std::size_t request_bytes_max = std::size_t{1120} * 1024;
constexpr auto end_limit = 1s;  // for the rest of the answer
constexpr auto pauses_limit = 1min;
constexpr auto usual_wait = 250ms;
constexpr auto check_interval = 250ms;  // of `stop`, and of whether others wait

}  // namespace

HttpConnection::HttpConnection(ClientChannel& client, std::stop_token stop, HttpPatience patience,
                               std::function<bool()> is_place_needed)
    : client_(client),
      stop_(std::move(stop)),
      patience_(patience),
      is_place_needed_(std::move(is_place_needed)),
      reader_([this](std::string& text) { return receive(text); }),
      deadline_(accepted_ + patience_.head),
      bytes_left_(request_bytes_max) {}

bool HttpConnection::wait_for(Event event, Clock::time_point deadline) {
    while (!has_lost_place()) {
        const auto began = client_.now();
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - began);
        const auto pause = std::clamp<std::chrono::milliseconds>(left, 0ms, check_interval);
        const Outcome outcome = client_.wait_for(event, pause);
        waited_ += client_.now() - began;
        if (outcome == Outcome::happened) return true;
        if (outcome == Outcome::failed || left <= 0ms || stop_.stop_requested()) return false;
    }
    return false;
}

bool HttpConnection::has_lost_place() {
    if (!has_lost_place_ && waited_ >= usual_wait && is_place_needed_) has_lost_place_ = is_place_needed_();
    return has_lost_place_;
}

// ---- the request --------------------------------------------------------------------------------

bool HttpConnection::receive(std::string& text) {
    std::array<char, 4096> part;
    if (!wait_for(Event::readable, deadline_)) return false;
    const std::size_t size = client_.receive(std::span(part).first(std::min(part.size(), bytes_left_)));
    bytes_left_ -= size;
    text.append(part.data(), size);
    return size > 0;
}

std::optional<HttpRequest> HttpConnection::receive_head() {
    auto request = reader_.read_head();
    has_body_ = request && !reader_.is_complete();
    return request;
}

int HttpConnection::receive_body(HttpRequest& request) {
    deadline_ = accepted_ + patience_.request;
    // HTTP/1.0 has neither this header nor interim answers.
    if (const std::string_view expected = request.field("Expect");
        !expected.empty() && !request.is_http_1_0) {
        if (!equals_ignoring_case(expected, "100-continue")) return 417;
        if (reader_.wants_body() && !send_whole(answer_head(100, {}))) return 408;
    }
    const int status = reader_.read_body(request.body);
    if (status == 200) return status;
    if (bytes_left_ == 0) return 413;  // chunks can be much longer than what they hold
    return has_lost_place_ || client_.now() >= deadline_ ? 408 : status;
}

// ---- the answer ---------------------------------------------------------------------------------

// Once `stop` is requested, the rest of the answer has a second, however steadily the client reads.
bool HttpConnection::has_time() {
    if (stop_.stop_requested() && !end_) end_ = client_.now() + end_limit;
    return !end_ || client_.now() < *end_;
}

HttpConnection::Sending HttpConnection::send(std::string_view& text) {
    while (!text.empty()) {
        if (!has_time()) return Sending::ended;
        const auto sent = client_.send(text);
        if (!sent) return Sending::ended;
        text.remove_prefix(*sent);
        if (*sent == 0 && !wait_for(Event::writable, client_.now() + patience_.pause)) return Sending::paused;
    }
    return Sending::complete;
}

bool HttpConnection::send_whole(std::string_view text) {
    for (Clock::duration paused{0}; paused < pauses_limit; paused += patience_.pause) {
        if (const Sending sending = send(text); sending != Sending::paused)
            return sending == Sending::complete;
        if (has_lost_place_) break;
    }
    return false;
}

// If we closed a connection with unread input, the system would discard the answer.
void HttpConnection::finish() {
    client_.end_answer();
    if (!has_body_) return;
    deadline_ = client_.now() + patience_.linger;
    std::array<char, 4096> ignored;
    // wait_for() also succeeds later, if there is always something to read.
    while (client_.now() < deadline_ && wait_for(Event::readable, deadline_) &&
           client_.receive(ignored) > 0) {
    }
}

}  // namespace memberlist::agent
