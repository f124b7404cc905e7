// HttpConnection: sends blocking HTTP requests, and keeps the connection open between them.
//
// A call that waits asks `why_give_up` once a second and after wake(), and ends with the error that
// this returns. Only wake() is thread-safe.
//
// The connection is closed or open. What always holds: exchange() is called only while it is open.
#pragma once

#include <vector>

#include "base/function_ref.hpp"
#include "consul/http_text.hpp"
#include "memberlist/transports.hpp"

namespace asio {
class io_context;
}
namespace memberlist::transports {
class Link;
}

namespace memberlist::consul {

using WhyGiveUp = FunctionRef<std::error_code()>;

class HttpConnection {
public:
    HttpConnection();

    Result<std::vector<IpAddress>> resolve(const std::string& host, WhyGiveUp why_give_up);
    // Replaces the connection. `tls` may be null.
    std::error_code open(const SocketAddress& to, std::shared_ptr<transports::Tls> tls,
                         WhyGiveUp why_give_up);
    // Needs an open connection, and closes it unless it can take another request.
    Result<HttpAnswer> exchange(const std::string& request, Duration timeout, AnswerReader& reader,
                                WhyGiveUp why_give_up);
    bool is_open() const { return link_ != nullptr; }
    void close() { link_.reset(); }
    void wake();

private:
    std::shared_ptr<asio::io_context> io_;  // shared, because a name lookup may outlive us
    std::shared_ptr<transports::Link> link_;
};

}  // namespace memberlist::consul
