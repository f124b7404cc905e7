#include "serf/config.hpp"

#include "base/advice.hpp"
#include "serf/core/codec.hpp"
#include "serf/settings.hpp"

namespace memberlist::serf {

namespace {

Error wrong(std::string_view field, const std::string& text) { return config_error(field, text); }

// Checks that the application has left alone the memberlist settings that Serf needs for itself.
Result<void> check_untouched(const ::memberlist::Config& node) {
    if (node.delegate != nullptr) return wrong("node.delegate", "must be null; Serf sets it");
    if (node.ping_delegate != nullptr) return wrong("node.ping_delegate", "must be null; Serf sets it");
    if (!node.on_message.empty()) return wrong("node.on_message", "must be empty; Serf has no topics");
    if (node.relay) return wrong("node.relay", "must be null; Serf repeats its messages itself");
    if (!node.metadata.empty()) return wrong("node.metadata", "must be empty; use tags");
    return {};
}

std::size_t less(std::size_t bytes, std::size_t taken) { return bytes > taken ? bytes - taken : 0; }

// The bytes of a gossip packet that Serf's messages must leave free for memberlist.
constexpr std::size_t packet_overhead = 100;
std::size_t gossip_bytes_max(const ::memberlist::Config& node) {
    return less(node.udp_buffer_size, packet_overhead + node.label.size());
}

// Memberlist announces the tags as metadata, and knows how long that may be.
Result<void> check_node_and_tags(const Config& config) {
    ::memberlist::Config node = config.node;
    // The keyring file will give the node a key later, so we validate with a dummy key.
    if (!config.keyring_file.empty() && node.secret_key.empty()) node.secret_key.resize(16);
    if (auto valid = node.validate(); !valid) return valid;
    node.metadata = encode_tags(config.tags);
    if (auto valid = node.validate(); !valid) return wrong("tags", "are too long: " + valid.error().detail);
    return {};
}

Config with(::memberlist::Config node) {
    Config config;
    config.node = std::move(node);
    return config;
}

}  // namespace

Config Config::lan() { return with(::memberlist::Config::lan()); }
Config Config::wan() { return with(::memberlist::Config::wan()); }
Config Config::local() { return with(::memberlist::Config::local()); }

Result<void> Config::validate() const {
    if (auto untouched = check_untouched(node); !untouched) return untouched;
    if (auto checked = check_node_and_tags(*this); !checked) return checked;
    if (shares_key_or_label && node.has_own_key)
        return wrong_setting("shares_key_or_label", "true", "false in a cluster that has its own key");
    return check_settings(settings::of_serf, *this);
}

CoreConfig core_config(const Config& config, Rng secret) {
    CoreConfig core;
    copy_settings(settings::of_serf, config, core);
    core.name = config.node.name;
    core.tags = config.tags;
    core.keyring = config.node.keyring;
    core.clock = config.node.clock;
    core.hash_key = {secret.next(), secret.next()};
    core.saves_keys = config.save_keys != nullptr || !config.keyring_file.empty();
    core.log_level = config.node.log_level;
    core.retransmit_mult = config.node.retransmit_mult;
    core.gossip_interval = config.node.gossip_interval;
    core.gossip_bytes_max = gossip_bytes_max(config.node);
    core.is_consul_client = config.is_consul_client;
    core.has_seeds = !config.node.seeds.empty();
    core.requires_node_names = config.node.require_node_names;
    core.keeps_snapshot = !config.snapshot.empty();
    core.has_metrics = config.node.metrics != nullptr;
    core.queue_check_interval = config.node.queue_check_interval;
    return core;
}

}  // namespace memberlist::serf
