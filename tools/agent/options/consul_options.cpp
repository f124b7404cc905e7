#include "agent/options/consul_options.hpp"

#include <filesystem>
#include <random>

#include "agent/options/setting.hpp"
#include "common/saved_text.hpp"
#include "common/small_file.hpp"
#include "common/write_back.hpp"

namespace memberlist::agent {

namespace {

using ClientField = std::string serf::ConsulClient::*;

// Checks a single field, so that the error can name its option.
template <ClientField field>
Result<std::string> parse_field(const std::string& text) {
    serf::ConsulClient client{.node_id = "00000000-0000-0000-0000-000000000000", .build = "1.0.0"};
    client.*field = text;
    const auto config = serf::consul_config(client);
    if (config) return text;
    const std::string& detail = config.error().detail;
    return Error{Errc::invalid_argument, detail.substr(detail.find(' ') + 1)};  // without the field
}
constexpr auto parse_uuid = parse_field<&serf::ConsulClient::node_id>;

// A random one, of version 4.
std::string new_uuid() {
    constexpr std::string_view pattern = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx";
    constexpr std::string_view digits = "0123456789abcdef";
    std::random_device device;
    std::string uuid;
    for (const char c : pattern) uuid += c == 'x' ? digits[device() % digits.size()] : c;
    return uuid;
}

// The error does not repeat the line: the file may be another one, with a secret.
Result<std::string> read_uuid(const std::string& path) {
    auto text = tools::read_text_file(path);
    if (!text) return text;
    tools::blank_comments(*text);
    auto line = tools::only_line(*text);
    if (!line || parse_uuid(*line)) return line;
    return Error{Errc::invalid_argument, tools::line_at(*text, text->find(*line)) +
                                             " must be a UUID, without quotes or braces: 8-4-4-4-12 "
                                             "hexadecimal digits"};
}

// The first start writes the file; the id must outlive a restart.
Result<std::string> read_or_create_uuid(const std::string& path) {
    std::error_code error;  // reading says what is wrong
    if (std::filesystem::exists(path, error) || error) return read_uuid(path);
    const std::string uuid = new_uuid();
    if (auto written = tools::write_back(path, uuid + "\n", 0666); !written) return written.error();
    return uuid;
}

Error refused(const std::string& text) { return {Errc::invalid_argument, "--consul: " + text}; }

constexpr std::uint16_t lan_port = 8301;
constexpr std::uint16_t wan_port = 8302;

}  // namespace

void add_consul(Settings& settings) {
    CLI::Option* const consul = settings.app.add_flag_callback(
        "--consul",
        [&settings] { settings.changes.emplace_back([](Options& to) { to.serf.consul.is_on = true; }); },
        "Join a Consul datacenter as a client: --serf with the tags that Consul expects. Also accepts the "
        "options for --serf. Addresses without a port get Consul's LAN port, 8301");
    using serf::ConsulClient;
    const auto into = [](ClientField field) {
        return [field](Options& to, const std::string& text) { to.serf.consul.client.*field = text; };
    };
    add_setting(settings, "--datacenter", "NAME", parse_field<&ConsulClient::datacenter>,
                into(&ConsulClient::datacenter), "With --consul: name of the datacenter (default dc1)");
    add_setting(settings, "--build", "X.Y.Z", parse_field<&ConsulClient::build>, into(&ConsulClient::build),
                "With --consul, required: Consul version to report; use the servers' version");
    add_setting(
        settings, "--node-id", "UUID", parse_uuid, into(&ConsulClient::node_id),
        "With --consul: id of this node, which no other member may have. Either this or --node-id-file is "
        "required");
    add_setting(settings, "--node-id-file", "FILE", read_or_create_uuid, into(&ConsulClient::node_id),
                "With --consul: read the id from this file, or create the file with a new id")
        ->excludes("--node-id");
    for (const char* const name : {"--datacenter", "--build", "--node-id", "--node-id-file"})
        settings.app.get_option(name)->needs(consul);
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
    const auto preset = serf::consul_config(consul);
    if (!preset) return refused(preset.error().detail);
    if (options.config.dead_node_reclaim_time == Duration::zero())
        options.config.dead_node_reclaim_time = preset->node.dead_node_reclaim_time;
    options.serf.consul.reconnect_timeout = preset->reconnect_timeout;
    for (const auto& [name, value] : preset->tags) {
        // --tags-file holds all tags that we had.
        if (options.serf.tags_file.empty() && options.serf.tags.contains(name))
            return refused("sets the tag '" + name + "' itself; leave it out");
        options.serf.tags.insert_or_assign(name, value);
    }
    return {};
}

std::uint16_t gossip_port(bool is_in_consul) { return is_in_consul ? lan_port : Config().bind_port; }

bool is_consul_wan_address(std::string_view address) {
    return address.ends_with(":" + std::to_string(wan_port));
}

Error wan_port_refused(const std::string& what) {
    return {Errc::invalid_argument, what + ": that port is only for servers; use the LAN port, 8301"};
}

Error key_change_refused() {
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
    // These are optional, but decide which members accept us.
    for (const char* const name : {"ap", "fips"}) {
        if (before.contains(name) != after.contains(name) ||
            (before.contains(name) && before.at(name) != after.at(name)))
            return cannot_change(name);
    }
    return {};
}

}  // namespace memberlist::agent
