#include "agent/serf/consul_options.hpp"

#include <re2/re2.h>

#include <cctype>
#include <filesystem>
#include <fstream>
#include <random>

#include "agent/setting.hpp"
#include "agent/small_file.hpp"

namespace memberlist::agent {

namespace {

std::string in_lower_case(const std::string& text) {
    std::string lower;
    for (const char c : text) lower += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    return lower;
}

// In lower case, because recent versions of Consul ignore the case of ids, and older ones do not.
Result<std::string> parse_uuid(const std::string& text) {
    if (!re2::RE2::FullMatch(text, "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}"))
        return Error{Errc::invalid_argument,
                     "'" + text + "' must be a UUID such as 8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11"};
    return in_lower_case(text);
}

// A random one, of version 4.
std::string new_uuid() {
    constexpr std::string_view pattern = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx";
    constexpr std::string_view digits = "0123456789abcdef";
    std::random_device device;
    std::string uuid;
    for (const char c : pattern) uuid += c == 'x' ? digits[device() % digits.size()] : c;
    return uuid;
}

// The first start writes the file; the id must outlive a restart.
Result<std::string> read_or_create_uuid(const std::string& path) {
    std::error_code error;  // reading says what is wrong
    if (std::filesystem::exists(path, error) || error) {
        auto text = read_small_file(path);
        if (!text) return text;
        text->erase(text->find_last_not_of(" \t\r\n") + 1);
        return parse_uuid(*text);
    }
    const std::string uuid = new_uuid();
    std::ofstream file(path);
    file << uuid << '\n' << std::flush;
    if (!file) {
        std::filesystem::remove(path, error);  // the next start would refuse an empty file
        return Error{Errc::invalid_argument, "cannot write '" + path + "'"};
    }
    return uuid;
}

// Also as `consul version` prints it: v1.20.1+ent.
Result<std::string> parse_build(const std::string& text) {
    std::string numbers;
    if (re2::RE2::FullMatch(text, "v?(\\d+\\.\\d+\\.\\d+)(?:\\+ent)?", &numbers)) return numbers;
    return Error{Errc::invalid_argument,
                 "'" + text + "' must be three numbers such as 1.20.1; 'consul version' prints them"};
}

// Consul's agents change the name to lower case, too.
Result<std::string> parse_datacenter(const std::string& text) {
    if (!text.empty()) return in_lower_case(text);
    return Error{Errc::invalid_argument, "must be the name of a datacenter"};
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
    const auto into = [](std::string ConsulOptions::*field) {
        return [field](Options& to, const std::string& text) { to.serf.consul.*field = text; };
    };
    add_setting(settings, "--datacenter", "NAME", parse_datacenter, into(&ConsulOptions::datacenter),
                "With --consul: name of the datacenter (default dc1)");
    add_setting(settings, "--build", "X.Y.Z", parse_build, into(&ConsulOptions::build),
                "With --consul, required: Consul version to report; use the servers' version");
    add_setting(
        settings, "--node-id", "UUID", parse_uuid, into(&ConsulOptions::node_id),
        "With --consul: id of this node, which no other member may have. Either this or --node-id-file is "
        "required");
    add_setting(settings, "--node-id-file", "FILE", read_or_create_uuid, into(&ConsulOptions::node_id),
                "With --consul: read the id from this file, or create the file with a new id")
        ->excludes("--node-id");
    for (const char* const name : {"--datacenter", "--build", "--node-id", "--node-id-file"})
        settings.app.get_option(name)->needs(consul);
}

Result<void> apply_consul(Options& options) {
    const ConsulOptions& consul = options.serf.consul;
    if (consul.build.empty()) return refused("needs --build, the Consul version of the servers");
    if (consul.node_id.empty()) return refused("needs --node-id or --node-id-file");
    for (const std::string& seed : options.config.seeds) {
        if (is_consul_wan_address(seed)) return refused(wan_port_refused("--join " + seed).detail);
    }
    if (options.config.bind_port == wan_port) return refused("--bind: port 8302 is only for servers");
    if (options.config.advertise && options.config.advertise->port == wan_port)
        return refused("--advertise: port 8302 is only for servers");
    const serf::Tags tags{
        {"role", "node"}, {"dc", consul.datacenter}, {"segment", ""},  {"id", consul.node_id},
        {"vsn", "2"},     {"vsn_min", "2"},          {"vsn_max", "3"}, {"build", consul.build + ':'}};
    for (const auto& [name, value] : tags) {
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

Result<void> check_consul_tags(const serf::Tags& before, const serf::Tags& after) {
    for (const char* const name : {"role", "dc", "segment", "id", "vsn", "vsn_min", "vsn_max", "build"}) {
        const auto was = before.find(name);
        const auto now = after.find(name);
        if (now == after.end() || (was != before.end() && was->second != now->second))
            return Error{Errc::invalid_argument, "the tag '" + std::string(name) +
                                                     "' cannot change while the agent runs with --consul"};
    }
    return {};
}

}  // namespace memberlist::agent
