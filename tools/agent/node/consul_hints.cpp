#include "agent/node/consul_hints.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "agent/options/consul_options.hpp"
#include "agent/options/options.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

std::string explain_bind_failure(const Error& error, const Options& options) {
    std::string text = error.message();
    if (options.serf.consul.is_on && text.ends_with(" in use"))
        text += "; beside a Consul agent, choose both another port with --bind and another name with --name";
    return text;
}

void ConsulHints::on_event(const Event& event) {
    if (const auto* const joined = std::get_if<NodeJoined>(&event)) on_member(joined->node);
    const auto* const tried = std::get_if<SeedsTried>(&event);
    if (tried == nullptr || tried->summary.joined > 0) return;
    for (const SeedFailure& failure : tried->summary.failures()) {
        if (failure.address && failure.error.code != Errc::own_address) on_failure(*failure.address);
    }
}

void ConsulHints::on_member(const Node& member) {
    if (is_in_consul_ || has_named_option_ || as_text(member.meta).find("build") == std::string_view::npos)
        return;
    auto tags = tools::tags_in(member.meta);
    if (!tags || !tags->contains("dc")) return;
    // If the member with Consul's tags is this node, the user has set them by hand and needs no
    // hint.
    is_in_consul_ = member.name == name_;
    if (is_in_consul_ || (*tags)["role"] != "consul") return;
    has_named_option_ = true;
    const std::string_view build = (*tags)["build"];
    log_.warn(
        "{node} is a Consul server, whose catalog ignores this agent; use --consul --datacenter {datacenter} "
        "--build {build} --node-id-file FILE",
        {{"node", member.name}, {"datacenter", (*tags)["dc"]}, {"build", build.substr(0, build.find(':'))}});
}

void ConsulHints::on_failure(const SocketAddress& seed) {
    constexpr std::array other_ports{8300, 8302, 8500, 8501, 8502, 8503, 8600};
    const SocketAddress lan{seed.ip, gossip_port(true), seed.scope_id};
    const bool is_wrong =
        std::ranges::count(other_ports, seed.port) > 0 || seed.port == gossip_port(!is_in_consul_);
    if (is_wrong && !std::exchange(has_named_port_, true))
        log_.warn("if {address} is Consul with its usual ports, use --consul --join {lan}",
                  {{"address", seed}, {"lan", lan}});
}

}  // namespace memberlist::agent
