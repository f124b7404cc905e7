#include "agent/options/consul_options.hpp"

#include <filesystem>
#include <random>

#include "agent/options/option_row.hpp"
#include "base/advice.hpp"
#include "base/plain_text.hpp"
#include "consul/services.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"
#include "files/write_back.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

using Field = std::string serf::ConsulClient::*;

// Validates `text` as one field of a ConsulClient, with valid dummies in the others, so that an
// error can be attributed to the right option.
template <Field field>
Result<std::string> parse_field(const std::string& text) {
    serf::ConsulClient client{.node_id = "00000000-0000-0000-0000-000000000000", .build = "1.0.0"};
    client.*field = text;
    const auto config = serf::consul_config(client);
    if (config) return text;
    return Error{Errc::invalid_argument, complaint_in(config.error().detail)};
}
constexpr auto parse_uuid = parse_field<&serf::ConsulClient::node_id>;

// Returns a random UUID of version 4.
std::string new_uuid() {
    constexpr std::string_view pattern = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx";
    constexpr std::string_view digits = "0123456789abcdef";
    std::random_device device;
    std::string uuid;
    for (const char c : pattern) uuid += c == 'x' ? digits[device() % digits.size()] : c;
    return uuid;
}

// Reads a UUID from a file. The error does not quote the content, because the user may have named
// the wrong file, which could hold a secret.
Result<std::string> read_uuid(const std::string& path) {
    auto text = read_text_file(path);
    if (!text) return text;
    blank_comments(*text);
    auto line = only_line(*text);
    if (!line || parse_uuid(*line)) return line;
    return Error{Errc::invalid_argument, line_at(*text, text->find(*line)) +
                                             " must be a UUID, without quotes or braces: 8-4-4-4-12 "
                                             "hexadecimal digits"};
}

Result<void> use_node_id_file(Options& to, const std::string& path) {
    std::error_code error;  // If exists() fails, read_uuid() reports the problem.
    const bool is_new = !std::filesystem::exists(path, error) && !error;
    const auto uuid = is_new ? Result<std::string>(new_uuid()) : read_uuid(path);
    if (!uuid) return uuid.error();
    to.serf.consul.client.node_id = *uuid;
    if (is_new) to.serf.consul.new_id_file = path;
    to.serf.consul.maintenance_file = KeptMaintenance::file_beside(path);
    return {};
}

Result<void> use_consul(Options& to, const std::string&) {
    to.serf.is_on = to.serf.consul.is_on = to.serf.is_consul_client = true;
    return {};
}

Error refused(const std::string& text) { return {Errc::invalid_argument, "--consul: " + text}; }

Result<serf::ConsulService> parse_service(const std::string& text) {
    const std::size_t colon = text.find(':');
    const auto port = parse_number_in({1, 65'535}, colon == text.npos ? "" : text.substr(colon + 1));
    if (!port) return must_be("NAME:PORT, such as web:8080", text);
    return serf::ConsulService{text.substr(0, colon), static_cast<std::uint16_t>(*port)};
}

Result<std::string> parse_service_meta(const std::string& text) {
    if (text.find('=') == text.npos) return must_be("[NAME:]KEY=VALUE", text);
    return text;
}

Result<serf::ConsulWeights> parse_weights(const std::string& text) {
    const std::size_t comma = text.find(',');
    const auto passing = parse_number_in({1, 65'535}, text.substr(0, comma));
    const auto warning = parse_number_in({0, 65'535}, comma == text.npos ? "1" : text.substr(comma + 1));
    if (!passing || !warning)
        return must_be(
            "[NAME:]PASSING[,WARNING], with the NAME of a --service, PASSING from 1 and both up to 65535",
            text);
    return serf::ConsulWeights{static_cast<std::uint16_t>(*passing), static_cast<std::uint16_t>(*warning)};
}

Result<void> use_failover(Options& to, const std::string& text) {
    const std::map<std::string, serf::ConsulFailover> modes{{"verified", serf::ConsulFailover::verified},
                                                            {"any", serf::ConsulFailover::any},
                                                            {"off", serf::ConsulFailover::off}};
    const auto found = modes.find(in_lower_case(text));
    if (found == modes.end()) return must_be("verified, any or off", text);
    to.serf.consul.failover = found->second;
    return {};
}

Result<void> use_pruning(Options& to, const std::string&) {
    to.serf.consul.prunes = true;
    return {};
}

// A value written as [NAME:]VALUE.
struct ServiceValue {
    std::string name;  // The service's name; empty if the value applies to all services.
    std::string value;

    bool is_for(const serf::ConsulService& service) const { return name.empty() || name == service.name; }
};

// Splits "[NAME:]VALUE". A value may contain colons, too, so a prefix counts as NAME only if a
// service has that name.
ServiceValue split_service_value(const std::vector<serf::ConsulService>& services, const std::string& text) {
    for (const serf::ConsulService& service : services) {
        if (text.starts_with(service.name + ':')) return {service.name, text.substr(service.name.size() + 1)};
    }
    return {"", text};
}

// Calls `use` for the services that `text` names before a colon, or else for all.
template <class Use>
void for_services(std::vector<serf::ConsulService>& services, const std::string& text, const Use& use) {
    const ServiceValue given = split_service_value(services, text);
    for (serf::ConsulService& service : services) {
        if (given.is_for(service)) use(service, given.value);
    }
}

// A service has only one address and one pair of weights. Values given for all services are applied
// first, so that a value for one service replaces them.
Result<void> set_addresses_and_weights(ConsulOptions& options) {
    const auto is_for_all = [&](const std::string& text) {
        return split_service_value(options.services, text).name.empty();
    };
    std::stable_partition(options.service_addresses.begin(), options.service_addresses.end(), is_for_all);
    std::stable_partition(options.service_weights.begin(), options.service_weights.end(), is_for_all);
    for (const std::string& text : options.service_addresses) {
        for_services(options.services, text,
                     [](auto& service, const std::string& host) { service.address = host; });
        if (const auto checked = consul::check_services(options.services); !checked)
            return Error{Errc::invalid_argument, "--service-address: " + checked.error().detail};
    }
    for (const std::string& text : options.service_weights) {
        const auto weights = parse_weights(split_service_value(options.services, text).value);
        if (!weights) return Error{Errc::invalid_argument, "--service-weights: " + weights.error().detail};
        for_services(options.services, text,
                     [&](auto& service, const std::string&) { service.weights = *weights; });
    }
    return {};
}

Result<void> add_service_check(ConsulOptions& options, const std::string& text) {
    // Try the whole text as a URL first, because "http:" could also be the name of a service.
    const ServiceValue given =
        CheckUrl::parse(text) ? ServiceValue{"", text} : split_service_value(options.services, text);
    const auto url = CheckUrl::parse(given.value);
    if (!url && in_lower_case(given.value) != "tcp")
        return Error{Errc::invalid_argument,
                     "--service-check: must be [NAME:]tcp or [NAME:]URL, with the NAME of a --service; " +
                         url.error().detail};
    for (std::size_t index = 0; index < options.services.size(); ++index) {
        if (!given.is_for(options.services[index])) continue;
        options.services[index].health = serf::ConsulHealth::critical;
        options.checks.push_back({.service = index, .url = url ? std::optional(*url) : std::nullopt});
    }
    return {};
}

// A service that is kept in maintenance is critical from its first registration on, so that Consul
// does not offer it for a moment. An unreadable file may name any service, so it is refused.
Result<void> restore_maintenance(ConsulOptions& options) {
    if (options.maintenance_file.empty() || options.services.empty()) return {};
    auto kept = KeptMaintenance::read(options.maintenance_file);
    if (!kept)
        return Error{Errc::invalid_argument,
                     options.maintenance_file + ", the file of 'maint enable --keep': " +
                         kept.error().message() + "; repair it, or delete it to end the maintenance"};
    options.kept_maintenance = std::move(*kept);
    for (serf::ConsulService& service : options.services) {
        if (options.kept_maintenance.reason_for(consul::id_of(service)))
            service.health = serf::ConsulHealth::critical;
    }
    return {};
}

Result<void> complete_services(ConsulOptions& options) {
    for (const std::string& text : options.service_tags)
        for_services(options.services, text,
                     [](auto& service, const std::string& tag) { service.tags.push_back(tag); });
    for (const std::string& text : options.service_meta)
        for_services(options.services, text, [](auto& service, const std::string& pair) {
            service.meta[pair.substr(0, pair.find('='))] = pair.substr(pair.find('=') + 1);
        });
    const auto checked = consul::check_services(options.services);
    if (!checked) return Error{Errc::invalid_argument, "--service: " + checked.error().detail};
    for (const std::string& text : options.service_checks) {
        if (auto added = add_service_check(options, text); !added) return added;
    }
    if (auto set = set_addresses_and_weights(options); !set) return set;
    return restore_maintenance(options);
}

template <class Value>
auto adds_to(std::vector<Value> ConsulOptions::*list) {
    return [list](Options& to, Value value) { (to.serf.consul.*list).push_back(std::move(value)); };
}

constexpr std::uint16_t lan_port = 8301;
constexpr std::uint16_t wan_port = 8302;

}  // namespace

OptionRows consul_options() {
    using Client = serf::ConsulClient;
    // clang-format off
    return {
        {"Consul", "--consul", {"", use_consul},
         "Join a Consul datacenter as a client. This is --serf with the tags that Consul expects, and "
         "accepts the options for --serf. Addresses without a port get Consul's LAN port, 8301. With another "
         "port in --bind, it needs --name"},
        {"Consul", "--datacenter", takes("NAME", parse_field<&Client::datacenter>, &Client::datacenter),
         "Name of the datacenter", {.needs = "--consul"}},
        {"Consul", "--build", takes("X.Y.Z", parse_field<&Client::build>, &Client::build),
         "Consul version to report. It is required; use the servers' version", {.needs = "--consul"}},
        {"Consul", "--node-id", takes("UUID", parse_uuid, &Client::node_id),
         "Id of this node, which no other member may have. Either this or --node-id-file is required",
         {.needs = "--consul"}},
        {"Consul", "--node-id-file", {"FILE", use_node_id_file},
         "Read the id from this file, or create the file with a new id. 'maint enable --keep' writes "
         "FILE.maint",
         {.needs = "--consul", .excludes = {"--node-id"}}},
        {"Consul", "--service", takes_each("NAME:PORT", parse_service, adds_to(&ConsulOptions::services)),
         "Keep this service in Consul's catalog and DNS. CONSUL_HTTP_ADDR, CONSUL_HTTP_TOKEN and Consul's "
         "variables for TLS say how to reach its API", {.needs = "--consul"}},
        {"Consul", "--service-tag", takes_each("[NAME:]TAG", parse_path, adds_to(&ConsulOptions::service_tags)),
         "A tag of the service NAME, or of all services", {.needs = "--service"}},
        {"Consul", "--service-meta", takes_each("[NAME:]KEY=VALUE", parse_service_meta, adds_to(&ConsulOptions::service_meta)),
         "Metadata of the service NAME, or of all services", {.needs = "--service"}},
        {"Consul", "--service-address",
         takes_each("[NAME:]HOST", parse_path, adds_to(&ConsulOptions::service_addresses)),
         "Address of the service NAME, or of all services, if it is not the node's", {.needs = "--service"}},
        {"Consul", "--service-weights",
         takes_each("[NAME:]PASSING[,WARNING]", parse_path, adds_to(&ConsulOptions::service_weights)),
         "Weights in SRV records of the service NAME, or of all services, by its health. Each is 1 unless "
         "it is given", {.needs = "--service"}},
        {"Consul", "--service-check",
         takes_each("[NAME:]CHECK", parse_path, adds_to(&ConsulOptions::service_checks)),
         "Check the service NAME, or all services: tcp, or an http:// or https:// URL. tcp dials the "
         "service's address and port. A URL is passing with a status of 2xx, and warning with 429. A "
         "service begins as critical, and its worst check counts", {.needs = "--service"}},
        {"Consul", "--service-check-interval",
         takes("DURATION", tools::parse_duration, &ConsulOptions::check_interval),
         "Pause between two runs of a check", {.needs = "--service-check"}},
        {"Consul", "--service-prune", {"", use_pruning},
         "Remove the services and checks that others have registered for this node. Those of a former "
         "Consul agent would look healthy, although nobody checks them", {.needs = "--consul"}},
        {"Consul", "--consul-failover", {"MODE", use_failover, "verified"},
         "Which servers from gossip to ask if CONSUL_HTTP_ADDR fails: verified, any or off. With verified, "
         "they need a verified certificate if there is a token or password, or if the datacenter uses TLS, "
         "and none is asked in place of a Consul client without a token. With any, a member that poses as "
         "a server is believed, and can get the token", {.needs = "--consul"}},
    };
    // clang-format on
}

Result<void> save_node_id(const ConsulOptions& consul) {
    if (consul.new_id_file.empty()) return {};
    const auto written = write_back(consul.new_id_file, consul.client.node_id + "\n", 0666);
    if (written) return {};
    return Error{Errc::invalid_argument, "--node-id-file: " + written.error().message()};
}

Result<void> apply_consul(Options& options) {
    const serf::ConsulClient& consul = options.serf.consul.client;
    if (consul.build.empty()) return refused("needs --build, the Consul version of the servers");
    if (consul.node_id.empty()) return refused("needs --node-id or --node-id-file");
    for (const std::string& seed : options.config.seeds) {
        if (is_consul_wan_address(seed)) return refused(wan_port_refused("--join " + seed).detail);
    }
    if (options.config.bind_port == wan_port) return refused("--bind: port 8302 is only for servers");
    if (options.config.advertise && options.config.advertise->port == wan_port)
        return refused("--advertise: port 8302 is only for servers");
    // Another port suggests that Consul's own agent runs on this host, and has the same default
    // name. If we start first, that agent loses the vote on the name, and gives up gossip.
    if (options.config.bind_port != lan_port && !options.is_given("name"))
        return refused(
            "needs --name if its port is not 8301, because the default, the host's name, can lock a Consul "
            "agent on this host out of gossip");
    const auto preset = serf::consul_config(consul);
    if (!preset) return refused(preset.error().detail);
    if (!options.is_given("dead_node_reclaim_time"))
        options.config.dead_node_reclaim_time = preset->node.dead_node_reclaim_time;
    if (!options.is_given("seed_rejoin_interval"))
        options.config.seed_rejoin_interval = preset->node.seed_rejoin_interval;
    if (!options.is_given("reconnect_timeout")) options.serf.reconnect_timeout = preset->reconnect_timeout;
    if (!options.is_given("serf-protocol")) options.serf.protocol = preset->protocol;
    for (const auto& [name, value] : preset->tags) {
        // Refuse a tag from the user if --consul sets a tag of that name itself. With --tags-file,
        // overwrite the tag instead: the agent has saved all its tags in that file before the
        // restart, including those that --consul had set.
        if (options.serf.tags_file.empty() && options.serf.tags.contains(name))
            return refused("sets the tag '" + name + "' itself; leave it out");
        options.serf.tags.insert_or_assign(name, value);
    }
    return complete_services(options.serf.consul);
}

std::uint16_t gossip_port(bool is_in_consul) { return is_in_consul ? lan_port : Config().bind_port; }

bool is_consul_wan_address(std::string_view address) {
    return address.ends_with(":" + std::to_string(wan_port));
}

Error wan_port_refused(const std::string& what) {
    return {Errc::invalid_argument, what + ": that port is only for servers; use the LAN port, 8301"};
}

Error key_rotation_refused() {
    return {Errc::invalid_argument,
            "with --consul, this would change only one datacenter's LAN pool and lock out new servers; "
            "use 'consul keyring'"};
}

Result<void> check_consul_tags(const serf::Tags& before, const serf::Tags& after) {
    const auto cannot_change = [](const std::string& name) {
        return Error{Errc::invalid_argument,
                     "the tag '" + name + "' cannot change while the agent runs with --consul"};
    };
    for (const char* const name : {"role", "dc", "segment", "id", "vsn", "vsn_min", "vsn_max", "build"}) {
        const auto was = before.find(name);
        const auto now = after.find(name);
        if (now == after.end() || (was != before.end() && was->second != now->second))
            return cannot_change(name);
    }
    // These tags are optional, but they decide which members accept this node.
    for (const char* const name : {"ap", "fips"}) {
        if (before.contains(name) != after.contains(name) ||
            (before.contains(name) && before.at(name) != after.at(name)))
            return cannot_change(name);
    }
    return {};
}

}  // namespace memberlist::agent
