#include "agent/options/options.hpp"

#include <limits.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "agent/options/config_file.hpp"
#include "agent/options/keys_file.hpp"
#include "agent/options/meta_file.hpp"
#include "agent/options/option_sources.hpp"
#include "agent/options/setting.hpp"
#include "agent/system/error_output.hpp"
#include "common/arguments.hpp"
#include "common/small_file.hpp"
#include "common/standard_streams.hpp"
#include "common/text_codec.hpp"

namespace memberlist::agent {

namespace {

// Leaves room within the 20 MiB that a peer accepts on an encrypted stream.
constexpr std::size_t stream_file_bytes_max = 16 * 1024 * 1024;

// Call it only after all options have been parsed.
std::uint16_t default_port(const CLI::App& app) {
    const CLI::Option* const consul = app.get_option("--consul");
    return gossip_port(consul->count() > 0 && consul->as<bool>());
}

void add_addresses(Settings& settings) {
    const CLI::App& app = settings.app;
    add_setting(
        settings, "--name", "NAME", parse_name, [](Options& to, auto& name) { to.config.name = name; },
        "Name of this node, unique in the cluster (default: the name of this host)");
    add_setting(
        settings, "--bind", "HOST[:PORT]",
        [&app](const std::string& text) { return parse_bind_address(text, default_port(app)); },
        [](Options& to, auto& bind) {
            to.config.bind_host = bind.host;
            to.config.bind_port = bind.port;
        },
        "IP address and port to listen on, for UDP and TCP. Port 0 picks a free port. 0.0.0.0 means all IPv4 "
        "addresses of this host, and :: all IPv4 and IPv6 addresses (default 0.0.0.0:7946, or 0.0.0.0:8301 "
        "with --consul)");
    add_setting(
        settings, "--advertise", "HOST[:PORT]|RULE", parse_advertised_address,
        [](Options& to, auto& address) { to.config.advertise = address; },
        "Address at which other nodes reach this one, or a rule that chooses one of this host's addresses: "
        "interface:eth0 or cidr:10.0.0.0/8. The default port is the bound one (default: the bound address; "
        "for 0.0.0.0 and ::, a private address, preferably on the interface of the default route)");
    add_list_setting(
        settings, "--join", "[NAME/]HOST[:PORT]",
        [&app](const std::string& text) { return parse_seed(text, default_port(app)); },
        [](Options& to, auto& seed) { to.config.seeds.push_back(seed); },
        "Seed to join in the background, with retries until it succeeds. The default port is 7946, or 8301 "
        "with --consul. Names such as _gossip._tcp.example.com are looked up as SRV records");
    add_setting(
        settings, "--label", "LABEL", parse_label, [](Options& to, auto& label) { to.config.label = label; },
        "Label of the cluster, at most 255 bytes");
}

// Reads the files while parsing, so that an unusable file counts as bad input.
void add_encryption(Settings& settings) {
    const auto use = [](Options& to, const std::shared_ptr<Keyring>& ring) { to.config.keyring = ring; };
    add_setting(settings, "--encrypt", "BASE64", parse_keyring, use,
                "Encryption key, base64 of 16, 24 or 32 bytes: AES-128, -192 or -256. Other users of this "
                "host can see it on the command line; to hide it, use the environment variable "
                "MEMBERLIST_ENCRYPT or --keys-file")
        ->envname("MEMBERLIST_ENCRYPT");
    const auto read = [&settings](const std::string& path) -> Result<std::shared_ptr<Keyring>> {
        const auto keys = read_keys_file(path);
        if (!keys) return keys.error();
        settings.changes.emplace_back([path](Options& to) { to.keys_file = path; });
        return Keyring::create((*keys)->front(), **keys);
    };
    add_setting(settings, "--keys-file", "FILE", read, use,
                "Read the keys from this file, one per line; the first one encrypts; SIGHUP rereads it")
        ->excludes("--encrypt");
    add_setting(
        settings, "--verify-incoming", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.gossip_verify_incoming = yes; },
        "With a key, reject plaintext messages: true (default), or false while you introduce encryption");
    add_setting(
        settings, "--verify-outgoing", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.gossip_verify_outgoing = yes; },
        "With a key, encrypt outgoing messages: true (default), or false while you introduce encryption");
}

void add_metadata(Settings& settings) {
    const auto use = [](Options& to, const std::string& meta) { to.meta = meta; };
    add_setting(settings, "--meta", "TEXT", parse_meta, use, "Metadata of this node, at most 512 bytes");
    const auto read = [&settings](const std::string& path) {
        auto meta = read_meta_file(path);
        if (meta) settings.changes.emplace_back([path](Options& to) { to.meta_file = path; });
        return meta;
    };
    add_setting(settings, "--meta-file", "FILE", read, use,
                "Read the metadata from this file, at most 512 bytes; SIGHUP rereads it")
        ->excludes("--meta");
}

void add_wire_format(Settings& settings) {
    add_setting(
        settings, "--compression", "METHOD", parse_compression,
        [](Options& to, CompressionMethod method) { to.config.compression = method; },
        "Compression: lzw (default), none, or lz4, which Go nodes do not understand");
    add_setting(
        settings, "--accept-lz4", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.accept_lz4 = yes; },
        "Read messages compressed with lz4: true or false (default: true only with --compression lz4)");
    add_setting(
        settings, "--protocol", "VERSION", parse_protocol,
        [](Options& to, std::uint8_t version) { to.config.protocol_version = version; },
        "Protocol version to speak, 1 to 5 (default 2); version 1 requires the same port on all nodes");
    add_setting(
        settings, "--delegate-versions", "MIN,MAX,CUR", parse_delegate_versions,
        [](Options& to, const DelegateVersions& versions) {
            to.config.delegate_version = versions.current;
            to.config.delegate_version_min = versions.min;
            to.config.delegate_version_max = versions.max;
        },
        "Versions of the application's own protocol, each 0 to 255 (default 0,0,0)");
    add_setting(
        settings, "--udp-buffer-size", "BYTES", parse_packet_bytes,
        [](Options& to, std::size_t bytes) { to.config.udp_buffer_size = bytes; },
        "Size of the largest gossip packet, 512 to 65507 bytes (default 1400)");
    add_setting(
        settings, "--skip-inbound-label-check", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.skip_inbound_label_check = yes; },
        "Expect incoming messages without a label, because a proxy strips it: true or false (default)");
}

// Which nodes may be members, and how they are treated.
void add_member_rules(Settings& settings) {
    const auto into = [](std::optional<std::vector<IpNetwork>> Config::*list) {
        return [list](Options& to, const IpNetwork& network) {
            auto& networks = to.config.*list;
            if (!networks) networks.emplace();
            networks->push_back(network);
        };
    };
    add_list_setting(
        settings, "--allow-network", "CIDR", parse_network, into(&Config::allowed_networks),
        "Accept only members with an address in this network, such as 10.0.0.0/8 (default: any)");
    add_list_setting(settings, "--allow-source", "CIDR", parse_network, into(&Config::allowed_sources),
                     "Accept packets and streams only from this network (default: any)");
    add_list_setting(
        settings, "--limit", "NAME=NUMBER", parse_limit,
        [](Options& to, const Limit& limit) { limit.apply(to.config.limits, limit.value); },
        "Set one of the limits in Config::limits, such as accepted_streams=100");
    settings.app.add_flag_callback(
        "--require-node-names",
        [&settings] {
            settings.changes.emplace_back([](Options& to) { to.config.require_node_names = true; });
        },
        "Require every seed to name its node: NAME/HOST");
    settings.app.add_flag_callback(
        "--unreachable-first",
        [&settings] {
            settings.changes.emplace_back([](Options& to) { to.config.unreachable_first = true; });
        },
        "Mark a member that stops answering as unreachable instead of dead, until another node declares it "
        "dead, or the command force-leave declares that it has left");
    add_setting(
        settings, "--incarnation", "NUMBER|clock", parse_incarnation,
        [](Options& to, std::uint32_t number) { to.config.first_incarnation = number; },
        "First incarnation number (default 1). The word clock derives it from the time, so that it is higher "
        "than in earlier runs and other nodes accept a restarted node at once");
}

void add_probing(Settings& settings) {
    add_setting(
        settings, "--pings-per-probe", "NUMBER", parse_pings,
        [](Options& to, std::uint32_t count) { to.config.pings_per_probe = count; },
        "Maximum pings per probe on a network without packet loss, 1 to 10 (default 2). If your network "
        "often loses packets, a higher number prevents false suspicions");
    add_setting(
        settings, "--prefer-responsive-helpers", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.prefer_responsive_helpers = yes; },
        "Relay pings through members that answered recently, not through random ones: true or false "
        "(default)");
    add_setting(
        settings, "--extend-suspicions-on-loss", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.extend_suspicions_on_loss = yes; },
        "While packets are lost, give suspects up to twice as long to answer: true or false (default)");
    add_setting(
        settings, "--tcp-pings", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.config.disable_tcp_pings = !yes; },
        "Ping members over TCP when UDP gets no answer: true (default) or false");
}

void add_timing(Settings& settings) {
    const auto profile = [&settings](const std::string& text) {
        auto parsed = parse_profile(text);
        if (parsed) settings.profile = *parsed;
        return parsed;
    };
    add_setting(
        settings, "--profile", "PROFILE", profile, [](Options&, const Config&) {},
        "Timing profile: lan (default), wan or local");
    const auto into = [](Duration Config::*field) {
        return [field](Options& to, Duration time) { to.config.*field = time; };
    };
    add_setting(settings, "--dead-node-reclaim-time", "DURATION", tools::parse_duration,
                into(&Config::dead_node_reclaim_time),
                "Time after which a node at another address may take the name of a failed member (default: "
                "only once that member is forgotten)");
    add_setting(settings, "--seed-rejoin-interval", "DURATION", parse_duration_or_zero,
                into(&Config::seed_rejoin_interval),
                "How often an agent that already has other members looks up its seeds again, to join those "
                "that are not members yet; 0 means never (default 5m)");
    add_setting(settings, "--push-pull-interval", "DURATION", tools::parse_duration,
                into(&Config::push_pull_interval),
                "Time between exchanges of the full state with a random member. Use that of the other "
                "members, such as 60s for Alertmanager (default: that of the profile, 30s for lan)");
    add_setting(settings, "--heal-interval", "DURATION", parse_duration_or_zero, into(&Config::heal_interval),
                "Time between attempts to reach a failed member; 0 means never, as in Go (default 15s)");
    add_setting(settings, "--heal-retention", "DURATION", parse_duration_or_zero,
                into(&Config::heal_retention),
                "How long to keep trying to reach a failed member (default 24h)");
}

void add_output(Settings& settings) {
    add_setting(
        settings, "--log-level", "LEVEL", parse_log_level,
        [](Options& to, LogLevel level) { to.config.log_level = level; },
        "Log level: error, warn, info (default), debug or trace");
    add_setting(
        settings, "--log-format", "FORMAT", parse_output_format,
        [](Options& to, OutputFormat format) { to.log_format = format; },
        "Log format: text (default) or json");
    add_setting(
        settings, "--events", "FORMAT", parse_output_format,
        [](Options& to, OutputFormat format) { to.event_format = format; },
        "Event format: text (default) or json");
    add_setting(
        settings, "--payload-bytes", "NUMBER", parse_payload_bytes,
        [](Options& to, std::size_t bytes) { to.payload_bytes = bytes; },
        "Show up to this many bytes of a message's payload, 256 (default) to 1048576");
    add_setting(
        settings, "--user-messages", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.shows_user_messages = yes; },
        "Print user messages as events: true (default), or false to only count them");
    add_setting(
        settings, "--stats-every", "DURATION", tools::parse_duration,
        [](Options& to, Duration time) { to.stats_every = time; },
        "Print the counters at this interval, and once more after leaving");
    add_setting(
        settings, "--control", "PATH", parse_path, [](Options& to, auto& path) { to.control = path; },
        "Unix socket for the agent's commands; an empty path disables it. The default is agent-PORT.sock in "
        "$RUNTIME_DIRECTORY or $XDG_RUNTIME_DIR/memberlist, or else in /run/memberlist (for root) or "
        "/tmp/memberlist-UID; $MEMBERLIST_SOCKET_DIR replaces the last two, and disables them if empty. If "
        "another agent uses the same port on a different IP address, the name is agent-IP-PORT.sock");
}

void add_test_traffic(Settings& settings) {
    add_setting(
        settings, "--send-every", "DURATION", tools::parse_duration,
        [](Options& to, Duration time) { to.send_every = time; },
        "For tests: send a user message to every other member at this interval, alternating between packets "
        "and streams");
    add_setting(
        settings, "--stream-file", "FILE",
        [](const std::string& path) { return tools::read_file(path, stream_file_bytes_max); },
        [](Options& to, auto& text) { to.on_streams = text; },
        "With --send-every: payload of the messages on streams, at most 16 MiB");
    add_setting(
        settings, "--topics-every", "DURATION", tools::parse_duration,
        [](Options& to, Duration time) { to.topics_every = time; },
        "For tests: send a message on a topic at this interval, alternating between one to each member and "
        "one broadcast");
    add_setting(
        settings, "--refuse-merge", "TEXT", parse_refusal,
        [](Options& to, auto& why) { to.refuse_merge = why; },
        "For tests: refuse every join, in either direction, with this text as the reason");
    add_setting(
        settings, "--broadcast", "NUMBER", parse_broadcasts,
        [](Options& to, std::uint32_t count) { to.broadcasts = count; },
        "For tests: number of user messages to gossip to all members, 1 to 10000");
}

void add_leaving(Settings& settings) {
    add_setting(
        settings, "--leave-on-terminate", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.leaves_on_terminate = yes; },
        "Leave the cluster on SIGTERM: true (default), or false to stop silently, as for a restart");
    add_setting(
        settings, "--leave-on-interrupt", "BOOL", parse_bool,
        [](Options& to, bool yes) { to.leaves_on_interrupt = yes; }, "The same for SIGINT");
}

// Call it after add_serf(). Serf repeats its messages itself.
void add_relay(Settings& settings) {
    add_setting(
        settings, "--relay", "BOOL", parse_bool, [](Options& to, bool yes) { to.relays = yes; },
        "Gossip on the user messages that arrive in packets, as programs such as Alertmanager expect of "
        "every member: true or false. With true, a packet meant for this node alone reaches all members "
        "(default: relay only Alertmanager's messages). Unless it is false, the agent sends nothing on "
        "topics in an Alertmanager cluster")
        ->excludes("--serf")
        ->excludes("--consul");
}

void add_all(Settings& settings) {
    add_addresses(settings);
    add_encryption(settings);
    add_metadata(settings);
    add_timing(settings);
    add_wire_format(settings);
    add_member_rules(settings);
    add_probing(settings);
    add_leaving(settings);
    add_output(settings);
    add_http(settings);
    add_config_file(settings.app);
    add_test_traffic(settings);
    add_serf(settings);
    add_relay(settings);
}

// Go: config.go DefaultLANConfig. Returns an empty name, which Config::validate() refuses, if the
// host has none.
std::string host_name() {
    std::array<char, HOST_NAME_MAX + 1> name{};
    return gethostname(name.data(), name.size()) == 0 ? name.data() : "";
}

// Returns the first seed without a node name, or nullptr if names are not required.
const std::string* nameless_seed(const Config& config) {
    if (!config.require_node_names) return nullptr;
    const auto has_no_name = [](const std::string& seed) { return seed.find('/') == std::string::npos; };
    const auto seed = std::find_if(config.seeds.begin(), config.seeds.end(), has_no_name);
    return seed == config.seeds.end() ? nullptr : &*seed;
}

// Prints the help or the version, without the final line break of `text`.
ExitCode print_text(const std::string& text) {
    tools::print_line(text.substr(0, text.size() - 1));
    if (const auto error = tools::output_error()) {
        complain("cannot write to standard output: " + error.message());
        return ExitCode::failure;
    }
    return ExitCode::success;
}

Result<Options> complete(Settings& settings) {
    Options options;
    options.config = std::move(settings.profile);
    options.config.name = host_name();
    options.config.bind_port = default_port(settings.app);
    for (const auto& change : settings.changes) change(options);
    if (const std::string* seed = nameless_seed(options.config))
        return Error{Errc::invalid_argument, "--join " + *seed + ": --require-node-names requires NAME/HOST"};
    if (auto checked = complete_serf(settings.app, options); !checked) return checked.error();
    return options;
}

}  // namespace

std::function<Result<Options>()> add_agent_options(CLI::App& app) {
    const auto settings = std::make_shared<Settings>(Settings{app});
    add_all(*settings);
    return [settings] { return complete(*settings); };
}

std::optional<ExitCode> parse_arguments(CLI::App& app, int argc, const char* const* argv) {
    try {
        app.parse(tools::reversed_arguments(argc, argv));
        return std::nullopt;
    } catch (const CLI::Success& help_or_version) {
        std::ostringstream text;
        app.exit(help_or_version, text);
        return print_text(text.str());
    } catch (const CLI::ExcludesError& error) {
        complain(explain_exclusion(app, error, argc, argv));
    } catch (const CLI::ParseError& error) {
        complain(explain_value(app, error, argc, argv));
    }
    return ExitCode::bad_input;
}

std::variant<Options, ExitCode> parse_command_line(int argc, const char* const* argv,
                                                   const tools::Manual& manual) {
    CLI::App app("", "memberlist-agent");
    tools::set_manual(app, manual);
    const auto completed = add_agent_options(app);
    if (const auto code = parse_arguments(app, argc, argv)) return *code;
    auto options = completed();
    if (options) return std::move(*options);
    complain(options.error().message());
    return ExitCode::bad_input;
}

}  // namespace memberlist::agent
