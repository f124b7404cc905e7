// RpcSession: Serf's RPC with one client, without I/O. `serf` commands such as `serf members` are
// such clients.
//
// Requests are handled one after the other. Some start a stream, whose records are sent between the
// answers: events, log lines, or the answers to a query.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "agent/events/event_filter.hpp"
#include "agent/events/log_history.hpp"
#include "agent/rpc/rpc_commands.hpp"
#include "agent/rpc/seen_queries.hpp"
#include "agent/system/client_output.hpp"
#include "serf/query.hpp"

namespace memberlist::agent {

class RpcSession {
public:
    // `agent` outlives this object.
    RpcSession(RpcAgent& agent, std::shared_ptr<ClientOutput> output);
    // Ends the client's queries.
    ~RpcSession();
    RpcSession(const RpcSession&) = delete;
    RpcSession& operator=(const RpcSession&) = delete;

    // --- one thread ---
    // Handles what the client sent. Blocks as long as its commands take. Returns false if the
    // connection is to be closed.
    bool receive(BytesView bytes);
    // Call this when the client has gone. Cancels its queries.
    void end();

    // --- any thread ---
    // Whether the client has shown that it speaks this protocol, and knows the key.
    bool is_accepted() const { return has_handshake_ && is_authorized_; }
    // Whether the client neither waits for an answer nor follows anything.
    bool is_idle() const;
    // Whether the client does not read the events that it follows.
    bool has_stalled() const { return output_->has_stalled(); }
    void on_event(const serf::Event& event);
    void on_log_line();

private:
    struct Request {
        std::uint64_t id = 0;
        std::string command;
        rpc::Value body = rpc::Value::object();
    };
    struct Monitor {
        std::uint64_t id;
        LogReader lines;
    };
    // What a client must have sent before a command. The key comes after the handshake.
    enum class Needs : std::uint8_t { nothing, handshake_only, key };
    // A command that needs the connection's state, so the session handles it itself.
    struct OwnCommand {
        std::string_view name;
        std::string_view fields;  // The fields of the request's body; see RpcCommand::fields.
        void (RpcSession::*run)(const Request&);
        Needs needs = Needs::key;
    };
    static const OwnCommand own_commands[];
    static const OwnCommand* find_own_command(std::string_view name);

    bool take(rpc::Value value);
    bool give_up(const std::string& reason);
    bool handle(const Request& request);
    void answer(const Request& request, const RpcAnswer& answer);
    void handshake(const Request& request);
    void authorize(const Request& request);
    void stream(const Request& request);
    void monitor(const Request& request);
    void stop(const Request& request);
    void query(const Request& request);
    void respond(const Request& request);
    void leave(const Request& request);

    // The size limit of a request until the client has completed the handshake and sent the key.
    static constexpr std::size_t first_request_bytes_max = 16 * 1024;

    RpcAgent& agent_;
    const std::shared_ptr<ClientOutput> output_;
    rpc::Reader input_{first_request_bytes_max};
    Request request_;  // The latest request.
    // The fields expected in the body of `request_`. Empty while the next header is awaited.
    std::string_view body_fields_;
    std::atomic<bool> has_handshake_{false};
    std::atomic<bool> is_authorized_;
    std::vector<serf::StartedQuery> queries_;
    std::atomic<bool> is_handling_{false};    // Whether a request is being handled.
    std::atomic<TimePoint> last_deadline_{};  // The latest deadline among this client's queries.

    mutable std::mutex mutex_;  // guards the members below
    std::map<std::uint64_t, EventFilter> streams_;
    std::optional<Monitor> monitor_;
    SeenQueries seen_queries_;
};

}  // namespace memberlist::agent
