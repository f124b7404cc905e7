#include "serf/consul.hpp"

#include <re2/re2.h>

#include "base/advice.hpp"
#include "base/plain_text.hpp"
#include "memberlist/text.hpp"
#include "serf/consul_admission.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::serf {

Result<Config> consul_config(const ConsulClient& client) {
    const auto refused = [](const char* field, const std::string& value, const char* allowed) {
        const std::string shown = render_text(value, name_bytes_shown, TextForm::printable);
        return Error{Errc::invalid_argument, about_field(field, "'" + shown + "' must be " + allowed)};
    };
    std::string version;
    if (client.datacenter.empty()) return refused("datacenter", "", "the name of a datacenter");
    if (!re2::RE2::FullMatch(client.node_id, "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"))
        return refused("node_id", client.node_id, "a UUID such as 8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11");
    if (!re2::RE2::FullMatch(client.build, R"(v?(\d+\.\d+\.\d+)(?:[-+][-+.\w]+)?)", &version))
        return refused("build", client.build, "three numbers such as 1.20.1; 'consul version' prints them");

    constexpr std::uint16_t lan_port = 8301;
    Config config = Config::lan();
    config.node.bind_port = lan_port;
    // Consul: agent/consul/config.go DefaultConfig.
    config.node.dead_node_reclaim_time = std::chrono::seconds(30);
    config.reconnect_timeout = std::chrono::hours(72);
    // Like Consul's retry_join, stop trying the seeds once one is reached.
    config.node.seed_rejoin_interval = Duration::zero();
    config.protocol = 4;
    config.is_consul_client = true;
    config.tags = {{"role", "node"}, {"dc", in_lower_case(client.datacenter)},
                   {"segment", ""},  {"id", in_lower_case(client.node_id)},
                   {"vsn", "2"},     {"vsn_min", "2"},
                   {"vsn_max", "3"}, {"build", version + ':'}};
    return config;
}

std::optional<ConsulEvent> decode_consul_event(const UserEvent& event) {
    const auto envelope = decode_consul_envelope(event.name, event.payload);
    if (!envelope) return std::nullopt;
    return ConsulEvent{.id = std::string(envelope->id),
                       .name = std::string(envelope->name),
                       .payload = to_bytes(envelope->payload.bytes),
                       .node_filter = std::string(envelope->node_filter),
                       .service_filter = std::string(envelope->service_filter),
                       .tag_filter = std::string(envelope->tag_filter)};
}

}  // namespace memberlist::serf
