// The options of every agent that are not plain fields of the library's Config.
#include "agent/options/keys_file.hpp"
#include "agent/options/meta_file.hpp"
#include "agent/options/option_row.hpp"
#include "cli/arguments.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

Result<std::shared_ptr<Keyring>> keyring_from_lines(const std::string& path) {
    const auto keys = read_keys_file(path);
    if (!keys) return keys.error();
    return Keyring::create((*keys)->front(), **keys);
}

OptionValue takes_networks(std::optional<std::vector<IpNetwork>> Config::*list) {
    return takes_each("CIDR", parse_network, [list](Options& to, const IpNetwork& network) {
        auto& networks = to.config.*list;
        if (!networks) networks.emplace();
        networks->push_back(network);
    });
}

Result<void> read_bind_address(Options& to, const std::string& text) {
    const auto bind = parse_bind_address(text, to.addresses.port);
    if (!bind) return bind.error();
    to.config.bind_host = bind->host;
    to.config.bind_port = bind->port;
    return {};
}

Result<void> read_seeds(Options& to, const std::string& text) {
    const auto seeds = parse_seeds(text, to.addresses.port, to.addresses.requires_names);
    if (!seeds) return seeds.error();
    to.config.seeds.insert(to.config.seeds.end(), seeds->begin(), seeds->end());
    return {};
}

// `text` can come from the environment, so it may be any word.
Result<void> read_allow_plaintext(Options& to, const std::string& text) {
    const std::optional<bool> is_on = tools::read_switch(text);
    if (!is_on) return must_be("1 or 0", text);
    to.allows_plaintext = *is_on;
    return {};
}

OptionValue takes_meta_file(MetaForm form) {
    const auto read = [form](const std::string& path) { return read_meta_file(path, form); };
    const auto store = [form](Options& to, std::string meta) {
        to.meta = std::move(meta);
        to.meta_form = form;
    };
    return takes_file(read, store, &Options::meta_file);
}

void use_versions(Options& to, const DelegateVersions& versions) {
    to.config.delegate_version = versions.current;
    to.config.delegate_version_min = versions.min;
    to.config.delegate_version_max = versions.max;
}

Result<std::uint64_t> parse_random_seed(const std::string& text) {
    return parse_number_in({0, UINT64_MAX}, text);
}

OptionValue takes_incarnation() {
    OptionValue value = takes("NUMBER|clock", parse_incarnation, &Config::first_incarnation);
    value.usual = "clock";  // what the library makes of an absent value
    return value;
}

}  // namespace

// clang-format off
OptionRows address_options() {
    OptionValue bind{"HOST[:PORT]", read_bind_address};
    bind.usual = Config::lan().bind_host + ':' + flag_text(Config::lan().bind_port);
    return {
        {"Addresses", "--name", takes("NAME", parse_name, &Config::name),
         "Name of this node, unique in the cluster. The default is the name of this host",
         {.is_common = true}},
        {"Addresses", "--bind", bind,
         "IP address and port to listen on, for UDP and TCP. Port 0 picks a free port. 0.0.0.0 means all "
         "IPv4 addresses of this host, and its IPv6 addresses if the node advertises IPv6. "
         ":: always means both. It also takes the rules of --advertise",
         {.is_common = true, .field = "bind_host"}},
        {"Addresses", "--advertise", takes("HOST[:PORT]|RULE", parse_advertised_address, &Config::advertise),
         "Address at which other nodes reach this one. A rule chooses one of this host's addresses: "
         "interface:eth0, cidr:10.0.0.0/8, or a usual template of Consul, such as {{ GetPrivateIP }}; "
         ":PORT may follow. The default is the bound address and port; for 0.0.0.0 and ::, "
         "a private address, preferably on the interface of the default route", {.is_common = true}},
        {"Addresses", "--join,--seeds", {.name = "[NAME/]HOST[:PORT]", .read = read_seeds, .is_list = true},
         "Seed to join, with retries until it succeeds. The default port is 7946, 8301 with --consul, or the "
         "bound one with Serf's defaults. Names such as _gossip._tcp.example.com are looked up as SRV records. "
         "Commas and the prefixes dns+, dnssrv+ and dnssrvnoa+ mean what they do in dskit", {.is_common = true}},
        {"Addresses", "--label", takes("LABEL", parse_label, &Config::label),
         "Label of the cluster, at most 255 bytes", {.is_common = true}},
        {"Addresses", "--allow-network,--allowed-networks", takes_networks(&Config::allowed_networks),
         "Accept only members in this network, such as 10.0.0.0/8"},
        {"Addresses", "--allow-source,--allowed-sources", takes_networks(&Config::allowed_sources),
         "Accept packets and streams only from this network"},
    };
}

OptionRows encryption_options() {
    const auto use_own_cluster = [](Options& to, const std::string&) {
        to.is_own_cluster = true;
        return Result<void>();
    };
    return {
        {"Encryption", "--encrypt,--secret-key,--key", takes("BASE64", parse_keyring, &Config::keyring),
         "Key of 16, 24 or 32 bytes, for AES-128, -192 or -256. To keep it off the command line, "
         "use the environment variable MEMBERLIST_ENCRYPT or --keys-file",
         {.environment_variable = "MEMBERLIST_ENCRYPT"}},
        {"Encryption", "--keys-file", takes_file(keyring_from_lines, &Config::keyring, &Options::keys_file),
         "Read the encryption keys from this file, one per line. The first one encrypts. SIGHUP applies the "
         "file's keys if they have changed", {.is_common = true, .excludes = {"--encrypt"}}},
        {"Encryption", "--allow-plaintext", {"", read_allow_plaintext},
         "Run without a key, although other hosts can join. Without a key, TLS or --allow-source, the agent "
         "otherwise listens only on loopback. MEMBERLIST_ALLOW_PLAINTEXT=1 does the same",
         {.is_common = true, .environment_variable = "MEMBERLIST_ALLOW_PLAINTEXT"}},
        {"Encryption", "--own-cluster", {"", use_own_cluster},
         "Promise that no other cluster has this --label and key, so that members reunite after a partition. "
         "It implies --has-own-key true, --doubt-early-verdicts true and --dead-node-reclaim-time 1s. Never "
         "use it in another program's cluster", {.excludes = {"--consul"}}},
    };
}

OptionRows node_options() {
    const auto use_tcp_pings = [](Options& to, bool yes) { to.config.disable_tcp_pings = !yes; };
    return {
        // The next four options exclude --serf, because Serf uses the metadata for its tags, and
        // relays its messages itself.
        {"Messages", "--meta,--metadata", takes("TEXT", parse_meta, &Options::meta),
         "Metadata of this node, at most 512 bytes", {.is_common = true, .excludes = {"--serf"}}},
        {"Messages", "--meta-file", takes_meta_file(MetaForm::text),
         "Read the metadata from this text file, without its last line break. SIGHUP rereads it",
         {.excludes = {"--meta", "--serf"}, .field = "metadata"}},
        {"Messages", "--raw-meta-file", takes_meta_file(MetaForm::raw),
         "Use this file as the metadata, byte for byte. SIGHUP rereads it",
         {.excludes = {"--meta", "--meta-file", "--serf"}, .field = "metadata"}},
        {"Messages", "--relay", takes("BOOL", parse_bool, &Options::relays),
         "Forward, by gossip, the user messages that arrive in packets. "
         "Programs such as Alertmanager expect this of "
         "every member. Nodes of dskit and Alertmanager that join through us get another member's state. "
         "With true, a packet meant for this node alone reaches all members. By default, only "
         "Alertmanager's messages are relayed. Unless it is false, the agent sends nothing on topics in an "
         "Alertmanager cluster", {.excludes = {"--serf"}}},
        {"Messages", "--compression", takes("METHOD", parse_compression, &Config::compression),
         "Compression: lzw, none or lz4. Go nodes do not understand lz4"},
        {"Messages", "--accept-lz4", takes("BOOL", parse_bool, &Config::accept_lz4),
         "Read messages compressed with lz4. The default is true with --compression lz4, and otherwise "
         "only on a member's connection that the key authenticates"},
        {"Messages", "--delegate-versions", takes("MIN,MAX,CUR", parse_delegate_versions, use_versions),
         "Versions of the application's own protocol, each 0 to 255. By default, all are 0"},

        {"Failure detection", "--tcp-pings", takes("BOOL", parse_bool, use_tcp_pings),
         "The opposite of --disable-tcp-pings",
         {.excludes = {"--disable-tcp-pings"}, .field = "disable_tcp_pings"}},
        {"Failure detection", "--random-seed", takes("NUMBER", parse_random_seed, &Config::random_seed),
         "Seed for the protocol's random choices. By default, they are unpredictable"},

        {"Joining and leaving", "--incarnation,--first-incarnation", takes_incarnation(),
         "First incarnation number. The word clock derives it from the time, so that it is higher than in "
         "earlier runs and other nodes accept a restarted node at once. With --limits-incarnation-jump, a "
         "node without this option starts at 1"},
        {"Joining and leaving", "--leave-on-terminate",
         takes("BOOL", parse_bool, &Options::leaves_on_terminate),
         "Leave the cluster on SIGTERM. Use false to stop silently, as for a restart"},
        {"Joining and leaving", "--leave-on-interrupt",
         takes("BOOL", parse_bool, &Options::leaves_on_interrupt),
         "Leave the cluster on SIGINT"},
    };
}

OptionRows output_options() {
    return {
        {"Output", "--log-level", takes("LEVEL", parse_log_level, &Config::log_level),
         "Log level: error, warn, info, debug or trace", {.is_common = true}},
        {"Output", "--log-format", takes("FORMAT", parse_output_format, &Options::log_format),
         "Log format: text or json"},
        {"Output", "--events", takes("FORMAT", parse_output_format, &Options::event_format),
         "Event format: text or json"},
        {"Output", "--payload-bytes", takes_number(&Options::payload_bytes, {payload_bytes_shown, 1'048'576}),
         "Bytes of a message's payload to show"},
        {"Output", "--user-messages", takes("BOOL", parse_bool, &Options::shows_user_messages),
         "Print user messages as events. With false, they are only counted"},
        {"Output", "--stats-every", takes("DURATION", tools::parse_duration, &Options::stats_every),
         "Print the counters at this interval, and after leaving"},
        {"Output", "--control", takes("PATH", parse_path, &Options::control),
         "Unix socket for the agent's commands. An empty path disables it. The default is agent-PORT.sock in "
         "$RUNTIME_DIRECTORY or $XDG_RUNTIME_DIR/memberlist, or else in /run/memberlist (for root) or "
         "/tmp/memberlist-UID; $MEMBERLIST_SOCKET_DIR replaces the last two, and disables them if empty. If "
         "another agent uses the same port on a different IP address, the name is agent-IP-PORT.sock"},
    };
}
// clang-format on

}  // namespace memberlist::agent
