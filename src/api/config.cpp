#include "memberlist/config.hpp"

#include <algorithm>

#include "api/engine_config.hpp"
#include "api/settings.hpp"
#include "base/advice.hpp"
#include "base/plain_text.hpp"
#include "core/state/timing_profiles.hpp"
#include "frame/packet_budget.hpp"
#include "os/process.hpp"

namespace memberlist {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t seeds_max = 1024;

std::string text(std::uint64_t number) { return std::to_string(number); }

Result<void> check_length(std::string_view field, std::string_view value, SettingRange bytes) {
    if (bytes.contains(value.size())) return {};
    return wrong_setting(field, text(value.size()) + " bytes long",
                         bytes.to_string(setting_number) + " bytes long");
}

Result<void> check_incarnation(std::optional<std::uint32_t> first) {
    if (!first || (*first >= 1 && *first <= first_incarnation_max)) return {};
    return wrong_setting("first_incarnation", text(*first), "1 to " + text(first_incarnation_max));
}

// Checks that our leave message, which carries the name twice, fits a packet. Otherwise the node
// could not leave, and the other members would report it as failed.
Result<void> check_packet_room(const Config& config) {
    constexpr std::size_t leave_keys = 36;  // msgpack keys and the incarnation
    const std::size_t needed =
        2 * config.name.size() + leave_keys + frame::PacketBudget::gossip_overhead_max(config.label.size());
    if (config.udp_buffer_size >= needed) return {};
    return wrong_setting("udp_buffer_size", text(config.udp_buffer_size),
                         "at least " + text(needed) + " for a name and a label of this length");
}

Result<void> check_addresses(const Config& config) {
    if (auto bind = api::bind_address(config); !bind) {
        return wrong_setting("bind_host", "'" + config.bind_host + "'",
                             "an IP address of this host, 0.0.0.0 or ::");
    }
    if (config.advertise && config.advertise->ip.is_unspecified()) {
        return wrong_setting("advertise", config.advertise->to_string(),
                             "an IP address at which others can reach us");
    }
    return {};
}

// Other members normally have the same list and would refuse a node that it excludes. The check is
// skipped when we bind to all interfaces, because the advertised address is not known yet.
Result<void> check_allowed_networks(const Config& config) {
    const bool all_or_none = !config.allowed_networks || config.allowed_networks->empty();
    const auto bind = api::bind_address(config);
    if (all_or_none || !bind) return {};
    const IpAddress ip = config.advertise ? config.advertise->ip : bind->ip;
    if (ip.is_unspecified() || any_contains(*config.allowed_networks, ip)) return {};
    return wrong_setting("allowed_networks", joined(*config.allowed_networks, ", ", &IpNetwork::to_string),
                         "networks that contain " + ip.to_string() + ", our own address");
}

Result<void> check_seeds(const Config& config) {
    if (config.seeds.size() > seeds_max)
        return wrong_setting("seeds", text(config.seeds.size()) + " long",
                             "at most " + text(seeds_max) + " long");
    const std::vector<std::string> shown = hide_cloud_queries(config.seeds);
    for (std::size_t i = 0; i < config.seeds.size(); ++i) {
        if (is_cloud_query(shown[i]))
            return wrong_setting("seeds[" + text(i) + "]", "a query for a cloud provider",
                                 cloud_query_advice);
        const auto seed = endpoint::Seed::parse(config.seeds[i], config.bind_port);
        const std::string form = config.require_node_names ? "name/host:port" : "host:port or name/host:port";
        if (!seed || (config.require_node_names && seed->name.empty()))
            return wrong_setting("seeds[" + text(i) + "]", "'" + config.seeds[i] + "'", form);
    }
    return {};
}

Result<void> check_delegate_versions(const Config& config) {
    const auto version = config.delegate_version;
    if (version >= config.delegate_version_min && version <= config.delegate_version_max) return {};
    return wrong_setting("delegate_version", text(version),
                         "delegate_version_min to delegate_version_max, which are " +
                             text(config.delegate_version_min) + " and " + text(config.delegate_version_max));
}

Result<void> check_metric_labels(const Config& config) {
    for (std::size_t i = 0; i < config.metric_labels.size(); ++i) {
        const std::string field = "metric_labels[" + text(i) + "].name";
        if (config.metric_labels[i].name.empty())
            return wrong_setting(field, "empty", "at least 1 byte long");
    }
    return {};
}

Result<void> check_compression(const Config& config) {
    if (config.compression <= CompressionMethod::lz4) return {};
    return wrong_setting("compression", text(static_cast<std::uint64_t>(config.compression)),
                         "none, lzw or lz4");
}

Result<void> check_secret_key(const Config& config) {
    const std::size_t bytes = config.secret_key.size();
    if (bytes == 0 || bytes == 16 || bytes == 24 || bytes == 32) return {};
    if (api::is_key_in_base64(config.secret_key))
        return wrong_setting("secret_key", "text in base64", "the bytes that parse_key() makes of it");
    return wrong_setting("secret_key", text(bytes) + " bytes long", "16, 24 or 32 bytes long, or empty");
}

Result<void> check_own_cluster(const Config& config) {
    if (config.require_label && config.label.empty())
        return wrong_setting("label", "empty", "set for own_cluster() and require_label");
    if (config.has_own_key && config.secret_key.empty() &&
        (config.keyring == nullptr || config.keyring->empty()))
        return wrong_setting("secret_key", "empty", "set for own_cluster() and has_own_key");
    return {};
}

Result<void> check_metadata(const Config& config) {
    if (config.metadata.empty()) return {};
    const std::string size = text(config.metadata.size()) + " bytes long";
    const std::size_t most = api::metadata_bytes_max(config);
    if (config.metadata.size() <= most) return {};
    return wrong_setting("metadata", size, "at most " + text(most) + " bytes long");
}

Result<void> check_log_level(const Config& config) {
    if (config.log_level <= LogLevel::error) return {};
    return wrong_setting("log_level", text(static_cast<std::uint64_t>(config.log_level)),
                         "trace, debug, info, warn or error");
}

}  // namespace

std::uint32_t incarnation_from_clock(std::chrono::system_clock::time_point now) {
    using namespace std::chrono;
    constexpr sys_days beginning = year(2024) / January / 1;
    const std::int64_t seconds_since = floor<seconds>(now - beginning).count();
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(seconds_since, 1, first_incarnation_max));
}

Config Config::lan() { return {}; }

Config Config::wan() {
    Config config;
    core::use_wan_timing(config);
    config.tcp_timeout = 30s;
    return config;
}

Config Config::local() {
    Config config;
    core::use_local_timing(config);
    config.tcp_timeout = 1s;
    return config;
}

Config Config::fast() {
    Config config;
    core::use_fast_timing(config);
    return config;
}

Config Config::own_cluster(std::string label, Bytes key, Config base) {
    base.label = std::move(label);
    base.secret_key = std::move(key);
    core::use_own_cluster(base);
    return production(std::move(base));
}

Config Config::production(Config base) {
    if (base.name.empty()) base.name = os::host_name();
    return base;
}

Result<void> Config::validate() const {
    const Result<void> checks[] = {
        check_length("name", name, settings::name_bytes),
        check_length("label", label, settings::label_bytes),
        check_addresses(*this),
        check_seeds(*this),
        check_allowed_networks(*this),
        check_incarnation(first_incarnation),
        check_settings(settings::of_node, *this),
        check_delegate_versions(*this),
        check_packet_room(*this),
        check_metadata(*this),
        check_compression(*this),
        check_metric_labels(*this),
        check_secret_key(*this),
        check_own_cluster(*this),
        check_log_level(*this),
        check_settings(settings::of_limits, limits, "limits."),
    };
    for (const auto& check : checks) {
        if (!check) return check;
    }
    return {};
}

}  // namespace memberlist
