// ApiClient: blocking requests to Consul's HTTP API, each on a connection of its own. It follows no
// redirect and uses no proxy, so the token goes only to the configured address. Not thread-safe.
#pragma once

#include "base/function_ref.hpp"
#include "consul/http_text.hpp"
#include "serf/consul_services.hpp"

namespace memberlist::transports {
class TlsContexts;
}

namespace memberlist::consul {

class ApiClient {
public:
    // Reads the files. Error: `invalid_argument`.
    static Result<ApiClient> create(serf::ConsulApi api);

    // Neither the answer nor the error contains the token. Calls `gives_up` twice a second,
    // except during a name lookup.
    Result<HttpAnswer> ask(const HttpRequest& request, FunctionRef<bool()> gives_up);

private:
    ApiClient() = default;
    Result<void> read_address();
    Result<void> read_token(bool is_first);

    serf::ConsulApi api_;
    std::string authority_;  // host and port, as written
    std::string path_prefix_;
    HostPort server_;
    bool uses_tls_ = false;
    std::shared_ptr<transports::TlsContexts> tls_;
};

}  // namespace memberlist::consul
