// ApiClient: sends blocking requests to Consul's HTTP API, at whichever server answers.
//
// It stays with a server for as long as that works. It follows no redirect and uses no proxy, so
// the token goes only where plan_failover() allows. Only wake() is thread-safe.
#pragma once

#include "base/rng.hpp"
#include "consul/api_settings.hpp"
#include "consul/http_connection.hpp"

namespace memberlist::consul {

class ApiClient {
public:
    // Reads the token and certificate files that `api` names. Error: `invalid_argument`.
    static Result<ApiClient> create(const serf::Serf& node, serf::ConsulApi api);

    // Sends a request and waits for the answer. Neither the answer nor the error contains the
    // token. A status that blames the server is an error. Ends with `shutting_down` once `gives_up`
    // holds, which is asked once a second and after wake().
    Result<HttpAnswer> ask(const HttpRequest& request, FunctionRef<bool()> gives_up);
    // Call it if the last answer was of no use. The next request then chooses its server anew.
    void forget_server(const Error& why);
    void wake() { connection_.wake(); }

private:
    ApiClient(serf::Serf node, ApiSettings settings);
    Result<HttpAnswer> ask_each(const HttpRequest& request, WhyGiveUp why_give_up);
    Result<HttpAnswer> ask_at(const Destination& to, const HttpRequest& request, WhyGiveUp why_give_up);
    Result<HttpAnswer> exchange(const HttpRequest& request, WhyGiveUp why_give_up);
    std::vector<serf::Member> others_at(std::span<const IpAddress> addresses) const;
    void list_servers();
    bool has_lost_a_server();

    serf::Serf node_;
    std::string datacenter_;
    ApiSettings settings_;
    // From the last successful lookup of the configured host, so that a failed one changes no rule.
    bool asks_hosts_client_;
    HttpConnection connection_;
    SocketAddress connected_to_;
    SocketAddress last_failed_;          // the last server to give no usable answer; tried last
    std::vector<serf::Member> servers_;  // the Consul servers, as gossip last listed them
    TimePoint servers_listed_{};
    std::uint64_t listed_changes_ = 0;  // count_server_changes() when `servers_` was listed
    Rng rng_;
};

}  // namespace memberlist::consul
