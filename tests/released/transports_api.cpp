// The released functions of memberlist/transports.hpp, and what transports need of the node.
#include "memberlist/asio.hpp"
#include "memberlist/transports.hpp"
#include "released/types.hpp"

namespace memberlist::released {

void use_transports(const std::shared_ptr<transports::Tls>& tls, const transports::TransportLimits& limits) {
    using namespace transports;
    have_type<Result<std::shared_ptr<Tls>>>(Tls::create({"certificate", "key", "ca", "name", false}));
    have_type<Result<void>>(tls->reload());
    have_type<std::chrono::sys_seconds>(tls->expiry());
    have_type<TlsOptions>(TlsOptions{"certificate", "key", "ca", "name", false, "client", "its key", false});
    have_type<std::shared_ptr<Transport>>(make_transport(Framing::dskit), make_transport(Framing::dskit, tls),
                                          make_transport(Framing::alertmanager, tls, limits));
    have_type<Config>(dskit_config(), dskit_config(tls), dskit_config(tls, limits), alertmanager_config(tls),
                      alertmanager_config(tls, limits));
    have_type<std::error_code>(make_error_code(TlsErrc::failed), std::error_code(TlsErrc::failed));
    Bytes out;
    have_type<Result<void>>(Decompressor(decompress_snappy)(1, BytesView(), 1, out));
}

void use_port_of_16715577(NodePort& port) {
    port.dropped(SocketAddress(), Error{Errc::timed_out, "why"});
    have_type<std::optional<SocketAddress>>(port.advertised());
    have_type<std::size_t>(port.packet_bytes_max());
    have_type<std::optional<Executor>>(port.own_executor());
}

}  // namespace memberlist::released
