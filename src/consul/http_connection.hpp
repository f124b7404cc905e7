// HttpConnection: sends blocking HTTP requests, and keeps the connection open between them.
// It serves Consul's API, the checks of services and the agent's commands. It is not libcurl, whose
// wake-up sockets in 7.88 stay open in child processes, against docs/platforms.md.
//
// A call that waits asks `why_give_up` once a second and after wake(), and ends with the error that
// this returns. Only wake() is thread-safe.
//
// The connection is closed or open. What always holds: exchange() is called only while it is open.
#pragma once

#include <functional>
#include <vector>

#include "base/function_ref.hpp"
#include "consul/http_text.hpp"
#include "memberlist/transports.hpp"
#include "os/sockets.hpp"

namespace asio {
class io_context;
}
namespace memberlist::transports {
class Link;
}

namespace memberlist::consul {

using WhyGiveUp = FunctionRef<std::error_code()>;
// Takes a part of an answer's body. Returns false to end the request with `operation_canceled`.
using OnPart = std::function<bool(std::string_view part)>;

class HttpConnection {
public:
    explicit HttpConnection(Duration dial_timeout = std::chrono::seconds(3));

    Result<std::vector<IpAddress>> resolve(const std::string& host, WhyGiveUp why_give_up);
    // Replaces the connection. `tls` may be null.
    std::error_code open(const SocketAddress& to, std::shared_ptr<transports::Tls> tls,
                         WhyGiveUp why_give_up);
    // Replaces the connection with a connected socket of any family, which it then owns.
    std::error_code adopt(os::Socket socket);
    // Needs an open connection, and closes it unless it can take another request. See converse().
    Result<HttpAnswer> exchange(const std::string& request, Duration timeout, AnswerReader& reader,
                                WhyGiveUp why_give_up, const OnPart& on_part = {});
    bool is_open() const { return link_ != nullptr; }
    void close() { link_.reset(); }
    void wake();

private:
    Duration dial_timeout_;
    std::shared_ptr<asio::io_context> io_;  // shared, because a name lookup may outlive us
    std::shared_ptr<transports::Link> link_;
};

}  // namespace memberlist::consul
