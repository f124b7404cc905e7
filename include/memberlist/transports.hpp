// Transports without UDP: that of Grafana's dskit (Mimir, Loki, Tempo), over TCP or TLS, and that
// of Alertmanager, over TLS. Link memberlist::transports. docs/guide/transports.md is the guide.
//
//     Config config = transports::dskit_config();
//     config.name = "guest";
//     config.seeds = {"loki-memberlist:7946"};
//     auto node = Memberlist::create(std::move(config));
//
// Each transport has one TCP port. A transport runs on its node's thread, unless it uses TLS or the
// node has no thread of its own. On a shared thread, a slow callback also delays the transport's
// connections. What a transport drops is counted in Stats::drops and logged by its node.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <system_error>

#include "memberlist/config.hpp"
#include "memberlist/transport.hpp"

namespace memberlist::transports {

/// How packets and streams share TCP connections.
enum class Framing : std::uint8_t {
    /// One connection for each packet. Go: dskit's kv/memberlist/tcp_transport.go.
    dskit,
    /// One lasting connection for all packets to a member, which is much cheaper with TLS. Go:
    /// Alertmanager's cluster/tls_transport.go.
    alertmanager,
};

/// Why a TLS connection failed. A join reports it as the error of the address that it dialed.
enum class TlsErrc {
    /// The peer's certificate has expired, or is not valid yet.
    expired_certificate = 1,
    /// The peer's certificate chain does not lead to an authority in TlsOptions::ca_file.
    unknown_ca,
    /// The peer's certificate is not for the address that we dialed, or TlsOptions::server_name.
    wrong_name,
    /// The peer's certificate is unusable for another reason, such as its purpose.
    bad_certificate,
    /// A client sent no certificate (TlsOptions::verifies_clients).
    missing_certificate,
    /// The peer refuses our certificate, or wants one.
    refused_by_peer,
    /// The peer does not speak TLS, or hung up before it said anything.
    plaintext_peer,
    /// Any other failure, such as no common version.
    failed,
};

/// Makes a TlsErrc comparable with a std::error_code.
std::error_code make_error_code(TlsErrc code) noexcept;

/// The TLS settings: the certificate and key files, in PEM format, and which peers to trust.
struct TlsOptions {
    /// This node's certificate, followed by any intermediate ones.
    std::string certificate_file{};
    /// The private key for `certificate_file`, without a passphrase.
    std::string key_file{};
    /// The certificates of the authorities that sign the members' certificates. No other
    /// authorities are trusted.
    std::string ca_file{};
    /// The name that the certificate of a dialed member must have. Empty: its IP address.
    std::string server_name = {};
    /// Whether those who dial us need a certificate. dskit asks for none, so turn this off if its
    /// nodes have certificates that are valid only for servers.
    bool verifies_clients = true;
    /// Another certificate for the connections that we dial. Empty: `certificate_file`.
    std::string client_certificate_file = {};
    /// The private key for `client_certificate_file`.
    std::string client_key_file = {};
    /// If false, a dialed member still needs a certificate from an authority in `ca_file`, but the
    /// certificate may have any name. Go's InsecureSkipVerify checks neither the authority nor the
    /// name.
    bool verifies_names = true;
};

/// Certificates for TLS 1.2 and 1.3. Transports may share them. A running transport looks for
/// renewed files every five seconds, and warns before a certificate expires. Thread-safe.
class Tls {
public:
    /// Reads the files. Without a certificate and a key, the result can only be used to dial.
    /// Errors:
    /// - `invalid_argument`: the detail names the file and what is wrong with it.
    static Result<std::shared_ptr<Tls>> create(TlsOptions options);

    virtual ~Tls() = default;
    /// Reads the files again, for new connections. The errors are those of create(); after an
    /// error, the previous certificates stay in use.
    virtual Result<void> reload() = 0;
    /// When the first of our certificates, or of those that have signed them, expires.
    virtual std::chrono::sys_seconds expiry() const = 0;

private:
    friend class TlsContexts;
    Tls() = default;
};

/// Bounds on what peers can make a transport hold. Config::limits bounds the size of a packet, and
/// the streams once the node has them. All must be positive.
struct TransportLimits {
    /// The number of accepted connections that do not carry a stream. At the limit, a new
    /// connection replaces the oldest one that has yet to deliver a packet, or else the oldest of
    /// all. The transport may dial the same number of connections for packets. With
    /// Framing::alertmanager, keep this limit above the number of members.
    std::size_t connections = 1'024;
    /// Like `connections`, but for the connections from one address. Other connections from that
    /// address's IPv6 /64 network count, too, until they have delivered a packet.
    std::size_t connections_per_source = 128;
    /// Bytes of incomplete incoming packets; above this limit, the largest packet is dropped. The
    /// same number of bytes may wait to be sent. One peer may take a quarter of these, or a single
    /// larger packet. A packet for several peers counts once.
    std::size_t held_bytes = 64 * 1024 * 1024;
    /// The time limit for each of these: setting up a connection with its handshake, receiving a
    /// packet, and sending a packet. With Framing::dskit, Linux holds a silent connection back for
    /// a second before any limit applies.
    Duration timeout = std::chrono::seconds(5);
};

/// Returns a Config::transport, for a cluster of your own. `tls` may be null. Memberlist::create()
/// fails with `bind_failed`, or with `invalid_argument` if `tls` has no certificate, a limit is
/// zero, or another node has used the transport.
std::shared_ptr<Transport> make_transport(Framing framing, std::shared_ptr<Tls> tls = nullptr,
                                          const TransportLimits& limits = {});

/// Returns the settings of a guest in a dskit cluster: its transport and default timing, packets of
/// up to 16 MiB, Snappy, relaying, no topics, and no rejoining (Config::seed_rejoin_interval).
/// `tls` is null unless the cluster uses TLS.
Config dskit_config(std::shared_ptr<Tls> tls = nullptr, const TransportLimits& limits = {});

/// Returns the settings of a guest in a cluster of Alertmanagers with TLS, on port 9094. Without
/// `tls`, no Alertmanager will answer. Choose a name that sorts after their names, such as
/// "~guest"; otherwise each Alertmanager delays its notifications by 15 s.
Config alertmanager_config(std::shared_ptr<Tls> tls, const TransportLimits& limits = {});

/// A Config::decompressor for the Snappy of Grafana's fork of memberlist.
Result<void> decompress_snappy(std::uint8_t algorithm, BytesView data, std::size_t output_max, Bytes& out);

}  // namespace memberlist::transports

/// A TlsErrc converts to a std::error_code.
template <>
struct std::is_error_code_enum<memberlist::transports::TlsErrc> : std::true_type {};
