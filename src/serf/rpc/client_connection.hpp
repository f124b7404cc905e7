// ClientConnection: a client's connection to the RPC of a Serf agent.
//
// The agent answers requests in order. Records of streams that earlier requests have started come
// in between. Up to 65,536 of them are kept until they are read; more fail a call. For one thread
// at a time, except wake(). Functions throw nlohmann::json::exception if a field of a header has an
// unexpected type.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "memberlist/result.hpp"
#include "serf/rpc/codec.hpp"
#include "serf/rpc/socket.hpp"

namespace memberlist::serf {
class RpcClient;
}

namespace memberlist::serf::rpc {

class ClientConnection {
public:
    // Connects to `address`, which is HOST or HOST:PORT; the default port is 7373. Errors:
    // - `invalid_argument`, `resolve_failed`: the address is malformed or cannot be resolved.
    // - `no_response`: nobody accepts the connection.
    static Result<std::unique_ptr<ClientConnection>> open(const std::string& address);
    static ClientConnection& of(RpcClient& client);

    struct Reply {
        std::string error;  ///< The agent's error text; empty on success.
        Value body;         ///< Null if the command's reply has no body.
    };
    // Sends a request and waits for the reply. `has_body`: whether the command's reply has a body.
    // Errors, after which the connection is of no use:
    // - `stream_closed`: the agent has closed the connection, or does not read.
    // - `malformed_message`, `limit_exceeded`: the peer does not speak Serf's RPC.
    Result<Reply> call(std::string_view command, const Value& body, bool has_body);
    // The sequence number of the last request. A stream has the number of the request that started
    // it.
    std::uint64_t last_request() const { return last_request_; }
    // Records of this stream are kept from now on, until it is forgotten.
    void expect(std::uint64_t stream) { streams_.push_back(stream); }
    void forget(std::uint64_t stream);
    // Waits for the stream's next record. Errors are those of call().
    Result<Value> next(std::uint64_t stream);

    // Ends all calls that wait for the agent. May be called on any thread.
    void wake() const { socket_.wake(); }

private:
    struct Record {
        std::uint64_t stream;
        Value body;
    };

    static constexpr std::size_t value_bytes_max = 256UL * 1024 * 1024;  // about a million members

    explicit ClientConnection(Socket socket) : socket_(std::move(socket)) {}
    Result<Value> receive();
    Result<void> keep_record(const Value& header);

    const Socket socket_;
    Reader input_{value_bytes_max};
    std::uint64_t last_request_ = 0;
    std::vector<std::uint64_t> streams_;
    std::deque<Record> waiting_;
};

}  // namespace memberlist::serf::rpc
