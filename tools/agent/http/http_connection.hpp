// HttpConnection: one client of an HttpListener.
//
// Bounds the size of a request and the time until it is complete. Disconnects a slow client if
// others need its place. Once `stop` is requested, never waits longer than a quarter of a second,
// and ends an answer that the client does not read within a second.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "agent/http/client_channel.hpp"
#include "agent/http/http_reader.hpp"

namespace memberlist::agent {

// How long we wait for a client.
struct HttpPatience {
    std::chrono::milliseconds head{3'000};      ///< Until the request has arrived up to its body.
    std::chrono::milliseconds request{10'000};  ///< Until all of it has arrived.
    std::chrono::milliseconds pause{1'000};     ///< Until the client reads more of the answer.
    std::chrono::milliseconds linger{1'000};    ///< For what still arrives after the answer.
};

class HttpConnection {
public:
    // `client` must outlive this object. `is_place_needed` returns whether other clients wait for a
    // thread. It is called only after this client has kept us waiting for 250 ms in total. Null
    // means that none wait.
    HttpConnection(ClientChannel& client, std::stop_token stop, HttpPatience patience = {},
                   std::function<bool()> is_place_needed = nullptr);
    HttpConnection(const HttpConnection&) = delete;
    HttpConnection& operator=(const HttpConnection&) = delete;

    // Receives the request without its body, like RequestReader::read_head(). nullopt: the client
    // has gone or is too slow.
    std::optional<HttpRequest> receive_head();
    // Receives the body of that request, if it has one, after inviting a client that waits for that
    // (Expect: 100-continue). Returns 200, or the status of HTTP that says what is wrong.
    int receive_body(HttpRequest& request);

    enum class Sending {
        complete,
        paused,  ///< The client has read nothing for a second, or others need its place.
        ended,   ///< The client has gone, or its time is over.
    };
    // Lets the client be slow even while others wait.
    void keep_place() { is_place_needed_ = nullptr; }
    // Sends `text`, and removes from it what the system has taken.
    Sending send(std::string_view& text);
    // Like send(), but lets the client pause for up to a minute in total unless others need its
    // place. Returns whether all of `text` was sent.
    bool send_whole(std::string_view text);
    // Ends the answer. The client can read it even if it sends more than we have read.
    void finish();

private:
    using Clock = ClientChannel::Clock;
    using Event = ClientChannel::Event;
    using Outcome = ClientChannel::Outcome;

    bool wait_for(Event event, Clock::time_point deadline);
    bool has_lost_place();
    bool receive(std::string& text);
    bool has_time();

    ClientChannel& client_;
    const std::stop_token stop_;
    const HttpPatience patience_;
    std::function<bool()> is_place_needed_;
    const Clock::time_point accepted_ = client_.now();
    Clock::duration waited_{0};  // for the client, in total
    bool has_lost_place_ = false;
    RequestReader reader_;
    Clock::time_point deadline_;            // for what we receive
    std::size_t bytes_left_;                // that may still be received
    bool has_body_ = false;                 // there may be more to receive
    std::optional<Clock::time_point> end_;  // of the answer, once `stop_` is requested
};

}  // namespace memberlist::agent
