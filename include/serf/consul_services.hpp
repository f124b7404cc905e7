// Services in Consul's catalog and DNS, without a Consul agent. Link memberlist::consul.
//
//   auto services = memberlist::serf::register_services(node, {{.name = "web", .port = 8080}});
//
// If the node crashes, gossip takes its services out of DNS. If it leaves, Consul removes them. A
// service can also report a health of its own. serf/consul_watch.hpp finds other services, and
// docs/consul.md is the guide.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/detail/stopped_memberlist.hpp"
#include "memberlist/transports.hpp"
#include "serf/serf.hpp"

namespace memberlist::serf {

/// The state of a check in Consul.
enum class ConsulHealth : std::uint8_t {
    passing,  ///< The service is offered.
    /// The service is offered with its weight for warnings, unless a caller wants only `passing`.
    warning,
    critical,  ///< The service is not offered.
};

/// An instance's share of the calls, as SRV records and watches report it.
struct ConsulWeights {
    std::uint16_t passing = 1;  ///< The weight while the instance is `passing`; at least 1.
    std::uint16_t warning = 1;  ///< The weight while the instance's health is `warning`.
};

/// A service of this node. Its id in the catalog is "NAME:PORT".
struct ConsulService {
    std::string name{};                  ///< Up to 128 letters, digits, `-`, `_` and `.`.
    std::uint16_t port = 0;              ///< From 1 to 65535.
    std::vector<std::string> tags = {};  ///< DNS finds the service as TAG.NAME.service.consul, too.
    /// Up to 63 pairs. Keys are written like `name`, without dots. Values have at most 512 bytes.
    std::map<std::string, std::string> meta = {};
    /// The first state of the service's own check. Begin with `critical` if the program is not
    /// ready to serve. Without a value, the service has no check, and is as healthy as the node.
    std::optional<ConsulHealth> health = {};
    std::string address = {};    ///< An IP address or a host name. Empty: the node's address.
    ConsulWeights weights = {};  ///< The share of calls, relative to other instances.
    /// Set this to promise a call of set_health() at least this often, from the registration on.
    /// Otherwise, the service turns critical until the next call. It gives the service a check,
    /// which begins as `critical` unless `health` is set.
    std::optional<Duration> health_ttl = {};
};

/// Which of the servers that gossip lists are asked if ConsulApi::address fails. They are dialed
/// with its scheme and port. Any member can claim to be a server.
enum class ConsulFailover : std::uint8_t {
    /// Without a token, no server is asked in place of 127.0.0.1, ::1 or the gossip address of a
    /// Consul client, because a client may add a token of its own. Otherwise, a server needs a TLS
    /// certificate that is verified for "server.DATACENTER.consul" or the configured host name if
    /// requests carry a token or a password, if they use verified TLS, or if any server has the tag
    /// `use_tls`. In all other cases, all listed servers are asked.
    verified,
    /// All listed servers are asked, even if that shows the token to a member that only poses as a
    /// server, or yields an empty list for lack of the token of the host's client.
    any,
    off,  ///< No other server is asked.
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
    /// The TLS settings for HTTPS. Here, `ca_file` may be a folder, or empty for the authorities of
    /// the system. CONSUL_CACERT, CONSUL_CAPATH, CONSUL_CLIENT_CERT, CONSUL_CLIENT_KEY,
    /// CONSUL_TLS_SERVER_NAME.
    transports::TlsOptions tls = {};
    /// Whether the server's certificate is checked at all. CONSUL_HTTP_SSL_VERIFY.
    bool verifies_server = true;
    /// Which other servers are asked after an error, a timeout, or a status of 429 or 5xx.
    ConsulFailover failover = ConsulFailover::verified;
    /// Larger answers are refused, before or after decompression. A watch gets all instances of its
    /// service in one answer.
    std::size_t answer_bytes_max = std::size_t{16} << 20;
};

/// Keeps services registered for as long as it exists, on a thread of its own. It holds a handle to
/// the node. Destroying it leaves the entries in the catalog; Serf::leave() removes them. But
/// nobody can renew a `health_ttl` afterwards, so the node's last registration makes those services
/// critical. It tries that for up to six seconds, and warns if it fails. The destructor waits for
/// this, except in a callback or on a thread that runs the node's context.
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
    ///
    /// It does not prove that the token may write: if Consul still has the same entries, as after a
    /// crash, the node only reads them.
    virtual bool has_registered() const { return status().has_value(); }

    /// Sets the health of the services with this name, or of the one with the id "NAME:PORT". A
    /// service without a check gets one. Consul shows the first 4,096 bytes of `note` as the
    /// check's output. It does not block: the last value is written in the background, if it is a
    /// change. A change of the note alone is written at once, but then at most every 15 seconds for
    /// each service, unless you call wait_until_synced(). Each call renews the service's
    /// `health_ttl`. Thread-safe. Errors:
    /// - `invalid_argument`: there is no such service.
    virtual Result<void> set_health([[maybe_unused]] std::string_view name,
                                    [[maybe_unused]] ConsulHealth health,
                                    [[maybe_unused]] std::string_view note = {}) {
        return Errc::invalid_argument;
    }
    /// Waits until Consul lists all services, and has what set_health() and update() were given
    /// before this call, or a later value. Use it before you stop serving. `Duration::max()` means
    /// no limit, and `0s` that it does not wait. Thread-safe. Errors:
    /// - `timed_out`: the detail says what is in the way. The registration goes on trying.
    /// - `would_deadlock`: the call would have to wait in a callback, or on a thread that runs the
    ///   node's context. serf/asio.hpp has async_wait_until_synced().
    virtual Result<void> wait_until_synced([[maybe_unused]] Duration timeout) const { return status(); }
    /// Gives the service with this name and port new tags, metadata, weights and address. It stays
    /// listed, and keeps its health and `health_ttl`. It does not block: the last value is written
    /// in the background, if it is a change. Thread-safe. Errors:
    /// - `invalid_argument`: there is no such service, or the detail names the field.
    virtual Result<void> update([[maybe_unused]] const ConsulService& service) {
        return Errc::invalid_argument;
    }

#ifndef DOXYGEN
    // Not for applications: what async_wait_until_synced() calls. The defaults suit a mock.
    virtual const Memberlist& node_of_async_wait() const { return detail::stopped_memberlist(); }
    virtual void begin_async_wait(Duration timeout, Completion<> done, OpId) const {
        const Result<void> synced = wait_until_synced(timeout);
        done.call_with_detail(synced ? Error(Errc::ok) : synced.error());
    }
#endif
};

/// Registers `services` in the background, once Consul lists `node`, and again whenever they are
/// missing. Removes entries that an earlier call made for this node and `services` lacks, so use
/// one call per node. Failures are retried and go to `log`, which may be null. Errors:
/// - `invalid_argument`: `node` is not from consul_config(), or the detail names the field or file.
Result<std::unique_ptr<ConsulRegistration>> register_services(
    const Serf& node, std::vector<ConsulService> services,
    const ConsulApi& api = ConsulApi::from_environment(), LogSink log = stderr_sink());

/// Does what register_services() does, but removes the services and checks that others have
/// registered for this node, about which register_services() only warns. The entries of a former
/// Consul agent look healthy again once the node is back, although nobody checks them.
Result<std::unique_ptr<ConsulRegistration>> register_and_prune_services(
    const Serf& node, std::vector<ConsulService> services,
    const ConsulApi& api = ConsulApi::from_environment(), LogSink log = stderr_sink());

}  // namespace memberlist::serf
