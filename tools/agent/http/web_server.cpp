#include "agent/http/web_server.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/http/read.hpp>
#include <list>
#include <utility>

#include <boost/asio/basic_waitable_timer.hpp>
#include "agent/http/http_reader.hpp"
#include "agent/system/tcp_listener.hpp"
#include "agent/system/unix_flavors.hpp"
#include "agent/system/worker.hpp"
#include "node_client/accept_loop.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
namespace beast = boost::beast;
namespace http = beast::http;
namespace io = boost::asio;
using beast::error_code;
using Executor = io::io_context::executor_type;
using ClientSocket = io::basic_stream_socket<io::generic::stream_protocol, Executor>;
using Time = WebServer::Clock::time_point;

constexpr auto usual_wait = 250ms;
// How long a client may take to read the rest of its answer once the server stops.
constexpr auto end_limit = 1s;
constexpr auto pauses_limit = 1min;

class Session;

// The part of the server that its sessions use.
struct Shared {
    const WebServer::Options options;
    const std::function<void()> wake;
    std::list<Session*> sessions = {};  // the oldest first
    std::atomic<bool> is_stopping = false;
    bool has_complained = false;  // Whether the failure to start a thread has been logged.
};

// The connection of one client. The handler of its pending operation owns the session, so an
// exception in any step disconnects the client.
class Session : public std::enable_shared_from_this<Session> {
public:
    Session(Shared& server, ClientSocket socket) : server_(server), socket_(std::move(socket)) {}
    ~Session() { server_.sessions.erase(place_); }

    void start() { http::async_read_header(socket_, buffer_, parser_, then(&Session::on_head)); }
    // Sends the answer or the stream's messages if they are ready, and enforces the time limits.
    // Returns the next deadline. May destroy this object, as may give_up().
    Time check(Time now);
    bool is_slow(Time now) const {
        return phase_ != Phase::command && phase_ != Phase::stream && now >= slow_at_;
    }
    void give_up();

private:
    enum class Phase { head, body, command, answer, stream, linger };
    using Step = void (Session::*)(error_code error, std::size_t bytes);
    struct Handler {
        std::shared_ptr<Session> session;
        Step step;
        void operator()(error_code error, std::size_t bytes) const { (*session.*step)(error, bytes); }
    };

    Handler then(Step step) { return {shared_from_this(), step}; }
    void on_head(error_code error, std::size_t);
    void on_body(error_code error, std::size_t);
    bool start_command();
    void respond();
    void send(std::string text);
    void on_sent(error_code error, std::size_t bytes);
    void send_messages();
    void linger(error_code error, std::size_t);

    Shared& server_;
    const WebServer::Options& options_ = server_.options;
    ClientSocket socket_;
    HttpRequest request_;
    RequestParser parser_{request_};
    RequestBuffer buffer_;
    // Whether the request has a body, which may still be arriving after we have answered.
    bool has_body_ = false;
    HttpResponse response_;
    std::string output_;
    std::string_view unsent_;  // The part of `output_` that is not sent yet.

    Phase phase_ = Phase::head;
    Time began_ = options_.now();  // When the request began; later, when its command began.
    Time deadline_ = began_ + options_.timeouts.head;
    Time slow_at_ = began_ + usual_wait;
    Time end_ = Time::max();  // The final deadline, which is set once the server stops.
    std::chrono::milliseconds paused_{0};

    // Keeps this session alive while it has no pending operation and waits for check().
    std::shared_ptr<Session> parked_;
    std::atomic<bool> is_answered_ = false;
    std::jthread command_;
    const std::list<Session*>::iterator place_ = server_.sessions.insert(server_.sessions.end(), this);
};

Time Session::check(Time now) {
    if (phase_ == Phase::command && !is_answered_) return Time::max();
    const auto self = shared_from_this();
    const bool was_parked = std::exchange(parked_, nullptr) != nullptr;
    if (phase_ == Phase::command) {
        command_.join();
        slow_at_ += now - began_;
        respond();
    } else if (was_parked) {
        send_messages();
    }
    if (server_.is_stopping) end_ = std::min(end_, now + (phase_ == Phase::answer ? end_limit : usual_wait));
    if (phase_ == Phase::answer && now >= deadline_) {
        paused_ += options_.timeouts.pause;
        if (paused_ < pauses_limit) deadline_ += options_.timeouts.pause;
    }
    if (now >= std::min(deadline_, end_)) give_up();
    return std::min(deadline_, end_);
}

// Closes the connection. If the client's body is late, only cancels the read, so that on_body() can
// answer with the status 408.
void Session::give_up() {
    error_code ignored;
    if (phase_ == Phase::body) {
        socket_.cancel(ignored);
    } else {
        socket_.close(ignored);
    }
    const auto self = std::move(parked_);
}

void Session::on_head(error_code error, std::size_t) {
    const bool is_malformed = error.category() == make_error_code(http::error::bad_method).category() &&
                              error != http::error::end_of_stream && error != http::error::partial_message;
    if ((error && !is_malformed) || !socket_.is_open()) return;
    has_body_ = !parser_.is_done();
    // If the body is too large, still run the access check, so that only a client that passes it is
    // told about the size.
    if (error && error != http::error::body_limit) {
        request_ = {.fault = parser_.refusal_for(error)};
    } else if (options_.check) {
        request_.client = client_address(socket_.native_handle());
        request_.fault = options_.check(request_);
    }
    // HTTP/1.0 has neither the header Expect nor interim responses such as "100 Continue".
    const std::string_view expected = request_.is_http_1_0 ? "" : request_.field("Expect");
    if (!request_.fault && !expected.empty() && !equals_ignoring_case(expected, "100-continue"))
        request_.fault = {417, "the header Expect must be 100-continue"};
    if (error || request_.fault || !has_body_) return on_body(error, 0);

    // The write below cannot block, because the socket's send buffer is still empty.
    constexpr std::string_view invitation = "HTTP/1.1 100 Continue\r\n\r\n";
    if (!expected.empty()) socket_.write_some(io::buffer(invitation.data(), invitation.size()), error);
    if (error) return;
    phase_ = Phase::body;
    deadline_ = began_ + options_.timeouts.request;
    http::async_read(socket_, buffer_, parser_, then(&Session::on_body));
}

void Session::on_body(error_code error, std::size_t) {
    if (error == io::error::operation_aborted)
        request_.fault = {
            408, "the request did not arrive in time; it has 10 s, or less while other clients wait"};
    if (error && !request_.fault) request_.fault = parser_.refusal_for(error);
    if (!request_.fault && options_.may_block && options_.may_block(request_) && start_command()) return;
    response_ = options_.answer(request_);
    respond();
}

// Starts a thread that computes the response. Returns false if the system has no thread left; the
// caller then computes the response on the server's thread, which delays the other clients.
bool Session::start_command() {
    try {
        command_ = std::jthread([this] {
            try {
                response_ = options_.answer(request_);
            } catch (const std::bad_alloc&) {
                response_.status = 500;
            }
            is_answered_ = true;
            server_.wake();
        });
    } catch (const std::system_error& error) {
        if (!std::exchange(server_.has_complained, true))
            complain("no thread could be started for a command over HTTP: " + std::string(error.what()));
        return false;
    }
    phase_ = Phase::command;
    began_ = options_.now();
    parked_ = shared_from_this();
    return true;
}

void Session::respond() {
    const std::string head = head_of(response_, !request_.is_http_1_0);
    if (request_.method == "HEAD") response_ = {};
    phase_ = response_.next ? Phase::stream : Phase::answer;
    end_ = Time::max();
    send(std::move(response_.body.insert(0, head)));
}

void Session::send(std::string text) {
    output_ = std::move(text);
    unsent_ = output_;
    on_sent({}, 0);
}

void Session::on_sent(error_code error, std::size_t bytes) {
    if (error) return;
    unsent_.remove_prefix(bytes);
    if (!unsent_.empty()) {
        // A stream has no deadline here: only the kernel disconnects a follower that stops reading
        // (see HttpTimeouts::stall).
        deadline_ = phase_ == Phase::stream ? Time::max() : options_.now() + options_.timeouts.pause;
        socket_.async_write_some(io::buffer(unsent_.data(), unsent_.size()), then(&Session::on_sent));
    } else if (response_.next) {
        deadline_ = options_.now() + usual_wait;
        send_messages();
    } else {
        phase_ = Phase::linger;
        deadline_ = options_.now() + options_.timeouts.linger;
        socket_.shutdown(ClientSocket::shutdown_send, error);
        if (has_body_) linger(error, 0);
    }
}

// Sends the stream's next messages. A quiet stream gets an empty server-sent comment from time to
// time, because only a failed write shows that its reader has gone.
void Session::send_messages() {
    // `text` stays empty only if the server stops; the empty chunk then ends the stream.
    std::string text = response_.next();
    if (text.empty() && server_.is_stopping) {
        response_.next = nullptr;
    } else if (text.empty()) {
        if (options_.now() < deadline_) {
            parked_ = shared_from_this();
            return;
        }
        text = ":\n\n";
    }
    send(request_.is_http_1_0 ? std::move(text) : body_chunk(text));
}

// Reads and discards the client's remaining input. Closing a connection with unread input would
// reset it, and the client could lose the answer.
void Session::linger(error_code error, std::size_t) {
    if (!error) socket_.async_read_some(buffer_.prepare(4096), then(&Session::linger));
}

}  // namespace

// Accepts clients and enforces their deadlines. Sleeps while there are no clients.
class WebServer::Loop {
public:
    Loop(serf::rpc::Socket socket, Options options)
        : socket_(std::move(socket)), shared_{std::move(options), [this] { interrupt(); }} {}
    ~Loop() {
        listener_.release();
        for (auto next = shared_.sessions.begin(); next != shared_.sessions.end();) (*next++)->give_up();
    }

    void run() {
        for (step(); has_clients_ || !shared_.is_stopping; step()) {
            if (has_clients_) {
                io_.run_one_for(due_ - shared_.options.now());
            } else {
                io_.run_one();
            }
        }
    }
    void poll() {
        for (step(); io_.poll_one() > 0;) step();
    }
    void wake() {
        if (has_clients_) interrupt();
    }
    void stop() {
        shared_.is_stopping = true;
        socket_.wake();
        interrupt();
    }

private:
    using Listener = io::posix::basic_stream_descriptor<Executor>;
    using Timer = io::basic_waitable_timer<Clock, io::wait_traits<Clock>, Executor>;

    // Wakes the event loop, and makes the next step() check all sessions.
    void interrupt() {
        try {
            if (!is_interrupted_.exchange(true)) io::post(io_, [this] { due_ = Time::min(); });
        } catch (const std::bad_alloc&) {
            is_interrupted_ = false;
            io_.stop();  // Unlike post(), stop() wakes the loop without allocating.
        }
    }

    void step() {
        io_.restart();  // interrupt() stops `io_` if it runs out of memory.
        const Time now = shared_.options.now();
        if (now >= due_) {
            is_interrupted_ = false;
            Time due = now + usual_wait;
            for (auto next = shared_.sessions.begin(); next != shared_.sessions.end();)
                due = std::min(due, (*next++)->check(now));
            // Check at most every 10 ms, which leaves time to serve the sockets.
            due_ = std::max(due, shared_.options.now() + 10ms);
        }
        accepts_.resume();
        has_clients_ = !shared_.sessions.empty();
    }

    bool admit(Time now) {
        if (std::cmp_greater_equal(shared_.sessions.size(), shared_.options.clients_max)) {
            const auto slow = std::find_if(shared_.sessions.begin(), shared_.sessions.end(),
                                           [now](const Session* session) { return session->is_slow(now); });
            if (slow != shared_.sessions.end()) (*slow)->give_up();
            return false;
        }
        // Asio's accept does not set close-on-exec, so the processes of --event-handler would
        // inherit the connection.
        const int client = accept_client(socket_.descriptor());
        if (client < 0) return errno == EAGAIN;
        watch_client(client);
        // Ignore the result: the limit cannot be set on a Unix socket.
        static_cast<void>(os::limit_unacknowledged(client, shared_.options.timeouts.stall));
        ClientSocket socket(io_.get_executor());
        try {
            socket.assign({AF_UNSPEC, 0}, client);
        } catch (const std::exception&) {
            ::close(client);
            return true;
        }
        std::make_shared<Session>(shared_, std::move(socket))->start();
        return true;
    }

    const serf::rpc::Socket socket_;
    Shared shared_;
    Time due_ = Time::min();  // When the sessions must be checked next.
    std::atomic<bool> has_clients_ = false;
    std::atomic<bool> is_interrupted_ = false;
    io::io_context io_{1};
    const io::executor_work_guard<Executor> work_{io_.get_executor()};
    Listener listener_{io_, socket_.descriptor()};
    tools::AcceptLoop<Listener, Timer> accepts_{
        listener_, [this] { return !shared_.is_stopping && admit(shared_.options.now()); }};
};

WebServer::WebServer(serf::rpc::Socket socket, Options options)
    : loop_(std::make_unique<Loop>(std::move(socket), std::move(options))) {}

WebServer::~WebServer() { stop(); }

void WebServer::start() {
    thread_ = start_worker([this](const std::stop_token&) { loop_->run(); });
}

void WebServer::poll() { loop_->poll(); }

void WebServer::wake() { loop_->wake(); }

void WebServer::stop() { loop_->stop(); }

}  // namespace memberlist::agent
