#include "agent/commands/cluster_access.hpp"

#include <sys/stat.h>

#include <filesystem>

#include "agent/system/wiped.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/host_address.hpp"

namespace memberlist::agent {

namespace {

bool is_only_for_owner(const std::string& socket) {
    struct stat file {};
    return ::lstat(socket.c_str(), &file) == 0 && (file.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

// Where a program on this host reaches the node. If the advertised address is a NAT's, or a wrong
// one, it may not lead back here.
SocketAddress local_address(const Memberlist& list, bool accepts_loopback) {
    const SocketAddress bound = list.bound_address();
    if (!bound.ip.is_unspecified()) return bound;
    const SocketAddress advertised = list.local_node().address;
    const std::string rule = "cidr:" + advertised.ip.to_string() + (advertised.ip.is_v4() ? "/32" : "/128");
    if (!accepts_loopback || advertised.ip.is_loopback() || host_address(rule)) return advertised;
    return {.ip = IpAddress::parse("127.0.0.1").value(), .port = bound.port};
}

}  // namespace

std::function<Result<nlohmann::ordered_json>()> offer_cluster_access(const Memberlist& list,
                                                                     const Config& config,
                                                                     const tools::RouteOptions& route,
                                                                     const std::string& socket) {
    nlohmann::ordered_json settings{{"label", to_base64(as_bytes(config.label))},
                                    {"verify_incoming", config.gossip_verify_incoming},
                                    {"verify_outgoing", config.gossip_verify_outgoing},
                                    {"udp_buffer_size", config.udp_buffer_size},
                                    {"transport", tools::transport_name(route.framing)},
                                    {"tls_verify_clients", route.tls.verifies_clients},
                                    {"tls_verify_names", route.tls.verifies_names}};
    for (const tools::TlsOption& option : tools::tls_options) {
        std::string value = route.tls.*option.field;
        // Send absolute paths, because the doctor runs in another working directory.
        std::error_code ignored;
        if (!value.empty() && option.names_file()) value = std::filesystem::absolute(value, ignored);
        settings["tls"].push_back(to_base64(as_bytes(value)));
    }
    // Let the doctor connect over loopback only with the default transport and without a list of
    // allowed sources, because TLS certificates and such lists seldom include loopback.
    const bool accepts_loopback = !route.framing && !config.allowed_sources;
    return [list, settings, socket, accepts_loopback, ring = config.keyring,
            seeds = config.seeds]() -> Result<nlohmann::ordered_json> {
        const Wiped keys(ring ? ring->keys() : std::vector<Bytes>());
        if (!keys->empty() && !is_only_for_owner(socket))
            return Error{Errc::invalid_argument,
                         "the agent keeps its keys to itself, because other users may open " + socket};
        nlohmann::ordered_json answer = settings;
        answer["address"] = local_address(list, accepts_loopback).to_string();
        if (list.snapshot().size() == 1) answer["unjoined_seeds"] = seeds;
        answer["keys"] = nlohmann::ordered_json::array();
        for (const Bytes& key : *keys) answer["keys"].push_back(to_base64(key));
        return answer;
    };
}

Result<ClusterAccess> parse_cluster_access(const std::string& answer) {
    const Error unusable{Errc::remote_error, "the agent did not tell its address, key and label"};
    try {
        const auto fields = nlohmann::ordered_json::parse(answer);
        const auto label = parse_base64(fields.at("label").get<std::string>());
        if (!label || label->size() > wire::Limits{}.label_bytes) return unusable;
        ClusterAccess access{.address = fields.at("address").get<std::string>(), .frame = {}};
        access.unjoined_seeds = fields.value("unjoined_seeds", std::vector<std::string>());
        access.frame.label = as_text(*label);
        // Accept plaintext unless the agent enforces encryption in both directions, and encrypt if
        // it does so in either. The doctor must understand the agent and its peers, and be
        // understood by both.
        const bool incoming = fields.at("verify_incoming").get<bool>();
        const bool outgoing = fields.at("verify_outgoing").get<bool>();
        access.frame.verify_incoming = incoming && outgoing;
        access.frame.verify_outgoing = incoming || outgoing;
        access.frame.packet_bytes_max = fields.at("udp_buffer_size").get<std::uint16_t>();
        const auto framing = tools::parse_transport(fields.at("transport").get<std::string>());
        if (!framing) return unusable;
        access.route.framing = *framing;
        access.route.tls.verifies_clients = fields.at("tls_verify_clients").get<bool>();
        access.route.tls.verifies_names = fields.at("tls_verify_names").get<bool>();
        for (std::size_t i = 0; i < tools::tls_options.size(); ++i) {
            const auto value = parse_base64(fields.at("tls").at(i).get<std::string>());
            if (!value) return unusable;
            access.route.tls.*tools::tls_options.at(i).field = as_text(*value);
        }
        const auto ring = std::make_shared<Keyring>();
        for (const auto& text : fields.at("keys")) {
            const auto key = parse_key(text.get<std::string>());
            if (!key || !ring->add(*key)) return unusable;
        }
        if (!ring->empty()) access.frame.keyring = ring;
        return access;
    } catch (const nlohmann::ordered_json::exception&) {
        // Do not pass on the exception's text, which may quote a key.
        return unusable;
    }
}

}  // namespace memberlist::agent
