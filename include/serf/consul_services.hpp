// Services in Consul's catalog and DNS, without a Consul agent. Link memberlist::consul.
//
//   auto services = memberlist::serf::register_services(node, {{.name = "web", .port = 8080}});
//
// Their health is that of the node: after a crash, gossip takes them out of DNS, and after a leave,
// Consul removes them. docs/consul.md is the guide.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "memberlist/transports.hpp"
#include "serf/serf.hpp"

namespace memberlist::serf {

/// A service at the node's address. Its id in the catalog is "NAME:PORT".
struct ConsulService {
    std::string name;                    ///< Up to 128 letters, digits, `-` and `_`.
    std::uint16_t port = 0;              ///< From 1 to 65535.
    std::vector<std::string> tags = {};  ///< DNS finds the service as TAG.NAME.service.consul, too.
    /// Up to 63 pairs. Keys are written like `name`, and values have at most 512 bytes.
    std::map<std::string, std::string> meta = {};
};

/// How to reach the HTTP API of a Consul server or agent.
struct ConsulApi {
    /// Reads the variables that the comments below name, as Consul's commands do.
    static ConsulApi from_environment();

    /// "HOST:PORT", which may begin with "http://" or "https://". CONSUL_HTTP_ADDR and
    /// CONSUL_HTTP_SSL.
    std::string address = "127.0.0.1:8500";
    /// The ACL token. It is never logged. CONSUL_HTTP_TOKEN.
    std::string token = {};
    /// A file whose token replaces `token`, and is read for each request. CONSUL_HTTP_TOKEN_FILE.
    std::string token_file = {};
    /// "USER:PASSWORD" for a proxy in front of Consul. CONSUL_HTTP_AUTH.
    std::string basic_auth = {};
    /// For HTTPS. Here, `ca_file` may be a folder, or empty for the authorities of the system.
    /// CONSUL_CACERT, CONSUL_CAPATH, CONSUL_CLIENT_CERT, CONSUL_CLIENT_KEY, CONSUL_TLS_SERVER_NAME.
    transports::TlsOptions tls = {};
    /// Whether the server's certificate is checked at all. CONSUL_HTTP_SSL_VERIFY.
    bool verifies_server = true;
};

/// Keeps services registered for as long as it exists, on a thread of its own. It holds a handle to
/// the node. Its end leaves the entries in the catalog; Serf::leave() removes them. The destructor
/// waits up to six seconds for a registration that is under way.
///
/// The node's MetricsSink receives the gauges serf.consul.services and serf.consul.registered,
/// which is 1 while status() succeeds, and the counter serf.consul.failed_syncs.
class ConsulRegistration {
public:
    virtual ~ConsulRegistration() = default;
    /// Succeeds if the last look at the catalog found all services there. Otherwise, the error says
    /// what is missing. Thread-safe.
    virtual Result<void> status() const = 0;
    /// Whether status() has ever succeeded. Use it to say whether the program is ready, because an
    /// outage of Consul must not make all running instances unready. Thread-safe.
    virtual bool has_registered() const { return status().has_value(); }
};

/// Registers `services` in the background, once Consul lists `node`, and again whenever they are
/// missing. Removes entries that an earlier call made for this node and `services` lacks, so use
/// one call per node. Failures are retried and go to `log`, which may be null. Errors:
/// - `invalid_argument`: `node` is not from consul_config(), or the detail names the field or file.
Result<std::unique_ptr<ConsulRegistration>> register_services(
    const Serf& node, std::vector<ConsulService> services,
    const ConsulApi& api = ConsulApi::from_environment(), LogSink log = stderr_sink());

}  // namespace memberlist::serf
