#include "agent/options/serf_options.hpp"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "agent/options/json_files.hpp"
#include "agent/options/setting.hpp"
#include "agent/system/error_output.hpp"
#include "common/saved_text.hpp"
#include "common/small_file.hpp"
#include "common/text_codec.hpp"
#include "memberlist/text.hpp"

namespace memberlist::agent {

namespace {

using Tag = std::pair<std::string, std::string>;

Result<Tag> parse_tag(const std::string& text) {
    const std::size_t equals = text.find('=');
    if (equals == 0 || equals == std::string::npos)
        return Error{Errc::invalid_argument, "'" + text + "' must be NAME=VALUE; the value may be empty"};
    Tag tag(text.substr(0, equals), text.substr(equals + 1));
    if (tools::trimmed(tag.first) != tag.first || tools::trimmed(tag.second) != tag.second) {
        const auto quoted = [](std::string_view part) {
            return render_text(part, name_bytes_shown, TextForm::quoted);
        };
        complain("--tag: the blanks are part of the tag " + quoted(tag.first) + " and its value " +
                 quoted(tag.second) + "; write NAME=VALUE without them");
    }
    return tag;
}

Result<std::uint8_t> parse_serf_protocol(const std::string& text) {
    if (text == "4") return std::uint8_t{4};
    if (text == "5") return std::uint8_t{5};
    return Error{Errc::invalid_argument, "'" + text + "' must be 4 or 5"};
}

Result<std::string> parse_file(const std::string& text) {
    if (text.empty()) return Error{Errc::invalid_argument, "must be the path of a file"};
    return text;
}

// `--name` is only for Serf members.
CLI::Option* add_flag(Settings& settings, const char* name, bool SerfOptions::*field,
                      const std::string& help) {
    return settings.app.add_flag_callback(
        name,
        [&settings, field] {
            settings.changes.emplace_back([field](Options& to) { to.serf.*field = true; });
        },
        help);
}

void add_tags(Settings& settings) {
    add_list_setting(
        settings, "--tag", "NAME=VALUE", parse_tag,
        [](Options& to, const Tag& tag) { to.serf.tags.insert_or_assign(tag.first, tag.second); },
        "With --serf: a tag that all members see");
    const auto read = [&settings](const std::string& path) {
        auto tags = read_tags_file(path);
        if (tags) settings.changes.emplace_back([path](Options& to) { to.serf.tags_file = path; });
        return tags;
    };
    add_setting(
        settings, "--tags-file", "FILE", read,
        [](Options& to, const serf::Tags& tags) { to.serf.tags = tags; },
        "With --serf: read the tags from this file, a JSON object, and write them back when they change")
        ->excludes("--tag");
}

void add_keyring(Settings& settings) {
    const auto read = [&settings](const std::string& path) -> Result<std::shared_ptr<Keyring>> {
        const auto keys = read_keyring_file(path);
        if (!keys) return keys.error();
        settings.changes.emplace_back([path](Options& to) { to.serf.keyring_file = path; });
        return Keyring::create(keys->front(), *keys);
    };
    add_setting(
        settings, "--keyring-file", "FILE", read,
        [](Options& to, const std::shared_ptr<Keyring>& ring) { to.config.keyring = ring; },
        "With --serf: read the keys from this file, a JSON list in base64 whose first key encrypts, and "
        "write them back when the cluster changes them")
        ->excludes("--encrypt")
        ->excludes("--keys-file");
}

void add_handlers(Settings& settings) {
    add_list_setting(
        settings, "--event-handler", "[FILTER=]COMMAND", parse_event_handler,
        [](Options& to, const EventHandler& handler) { to.serf.handlers.push_back(handler); },
        "With --serf: run this command for each event, as Serf's agents do; FILTER lists the events, such as "
        "member-join,user:deploy");
    add_setting(
        settings, "--event-handler-timeout", "DURATION", tools::parse_duration,
        [](Options& to, Duration time) { to.serf.handler_timeout = time; },
        "Time after which an event handler is killed (default 60s)");
    add_setting(
        settings, "--event-handler-grace", "DURATION", tools::parse_duration,
        [](Options& to, Duration time) { to.serf.handler_grace = time; },
        "Time that running and queued event handlers get when the agent stops (default 10s)");
}

void add_size(Settings& settings, const char* name, std::optional<std::size_t> SerfOptions::*field,
              std::size_t most, const char* what, int usual) {
    const auto parse = [most](const std::string& text) -> Result<std::size_t> {
        const auto bytes = tools::parse_number<std::size_t>(text);
        if (bytes && *bytes >= 1 && *bytes <= most) return *bytes;
        return Error{Errc::invalid_argument,
                     "must be a number from 1 to " + std::to_string(most) + tools::but_not(text)};
    };
    add_setting(
        settings, name, "BYTES", parse, [field](Options& to, std::size_t bytes) { to.serf.*field = bytes; },
        "With --serf: size of the largest " + std::string(what) + " that this agent sends, at most " +
            std::to_string(most) + " (default " + std::to_string(usual) + ")");
}

template <class Value, class Parse>
void add_serf_field(Settings& settings, const char* name, Value serf::Config::*field, Parse parse) {
    const auto use = [field](Options& to, Value value) {
        to.serf.changes.emplace_back([field, value](serf::Config& config) { config.*field = value; });
    };
    add_setting(settings, name, "VALUE", parse, use, "With --serf: the field of this name in serf::Config");
}

void add_sizes(Settings& settings) {
    add_serf_field(settings, "--reconnect-interval", &serf::Config::reconnect_interval,
                   tools::parse_duration);
    add_serf_field(settings, "--reconnect-timeout", &serf::Config::reconnect_timeout, tools::parse_duration);
    add_serf_field(settings, "--tombstone-timeout", &serf::Config::tombstone_timeout, tools::parse_duration);
    add_serf_field(settings, "--broadcast-timeout", &serf::Config::broadcast_timeout, tools::parse_duration);
    add_serf_field(settings, "--resolves-name-conflicts", &serf::Config::resolves_name_conflicts, parse_bool);
    add_size(settings, "--user-event-size", &SerfOptions::user_event_bytes, 9'216, "user event", 512);
    add_size(settings, "--query-size", &SerfOptions::query_bytes, 9'216, "query", 1'024);
    add_size(settings, "--query-response-size", &SerfOptions::query_response_bytes, 65'000, "answer", 1'024);
}

void add_rpc(Settings& settings) {
    const auto set_key = [](Options& to, const std::string& key) { to.serf.rpc_key = key; };
    const auto as_given = [](const std::string& text) { return Result<std::string>(text); };
    add_setting(
        settings, "--rpc", "HOST:PORT", as_given,
        [](Options& to, const std::string& address) { to.serf.rpc = address; },
        "With --serf: accept commands from Serf's own tool, such as 'serf members', on this address. That "
        "tool connects to 127.0.0.1:7373 by default");
    add_setting(settings, "--rpc-auth", "KEY", as_given, set_key,
                "With --rpc: the key that clients must know. Other users of this host can see it on the "
                "command line, but not in the environment variable SERF_RPC_AUTH or with --rpc-auth-file");
    add_setting(settings, "--rpc-auth-file", "FILE", read_rpc_key, set_key,
                "With --rpc: read the key that clients must know from this file")
        ->excludes("--rpc-auth");
    settings.app.get_option("--rpc-auth")->needs("--rpc");
    settings.app.get_option("--rpc-auth-file")->needs("--rpc");
}

constexpr const char* only_with_serf[] = {"--tag",
                                          "--tags-file",
                                          "--replay",
                                          "--snapshot",
                                          "--rejoin",
                                          "--keyring-file",
                                          "--event-handler",
                                          "--event-handler-timeout",
                                          "--event-handler-grace",
                                          "--serf-protocol",
                                          "--rpc",
                                          "--user-event-size",
                                          "--query-size",
                                          "--query-response-size"};

// Error: `invalid_argument`, if they are not for Serf.
Result<void> use_delegate_versions(Options& options) {
    const Config& config = options.config;
    const bool is_serf = config.delegate_version_min == 2 && config.delegate_version_max == 5 &&
                         (config.delegate_version == 4 || config.delegate_version == 5);
    if (!is_serf)
        return Error{Errc::invalid_argument, std::string("--delegate-versions must be 2,5,4 or 2,5,5 with ") +
                                                 (options.serf.consul.is_on ? "--consul" : "--serf")};
    options.serf.protocol = config.delegate_version;
    return {};
}

}  // namespace

Result<std::string> read_rpc_key(const std::string& path) {
    auto bytes = tools::read_file(path);
    if (!bytes) return bytes;
    // Random bytes are a key, too, whatever line breaks are among them.
    if (!tools::is_text(*bytes)) {
        complain("--rpc-auth-file " + path + ": this is not text, so its bytes are the key");
        return bytes->erase(bytes->find_last_not_of(" \t\r\n") + 1);
    }
    const auto text = tools::decode_text(std::move(*bytes));
    if (!text) return text.error();
    auto key = tools::only_line(*text);
    // A key may contain any character, so these may be meant.
    if (key && ((' ' + *key).find(" #") != key->npos || (key->starts_with('"') && key->ends_with('"'))))
        complain("--rpc-auth-file " + path + ": quotes and comments in " +
                 tools::line_at(*text, text->find(*key)) + " are part of the key");
    return key;
}

void add_serf(Settings& settings) {
    CLI::Option* const serf = add_flag(settings, "--serf", &SerfOptions::is_on,
                                       "Run as a Serf member, with tags, events and queries");
    add_tags(settings);
    add_flag(settings, "--replay", &SerfOptions::replays,
             "With --serf: also print user events that were sent before this agent first joined");
    add_setting(
        settings, "--snapshot", "FILE", parse_file, [](Options& to, auto& path) { to.serf.snapshot = path; },
        "With --serf: remember the members in this file, and join them after a restart");
    add_flag(settings, "--rejoin", &SerfOptions::rejoins,
             "With --snapshot: join the previous members even after a leave");
    add_keyring(settings);
    add_handlers(settings);
    add_sizes(settings);
    add_rpc(settings);
    add_setting(
        settings, "--serf-protocol", "VERSION", parse_serf_protocol,
        [](Options& to, std::uint8_t version) { to.serf.protocol = version; },
        "With --serf: version of Serf's protocol to speak, 4 or 5 (default 5; with --consul, 4)");
    add_consul(settings);
    CLI::Option* const consul = settings.app.get_option("--consul");
    // Serf uses the metadata, the user messages and the topics itself, and reconnects by its own
    // rules.
    for (const char* const name : {"--meta", "--meta-file", "--broadcast", "--topics-every", "--send-every",
                                   "--unreachable-first", "--heal-interval", "--heal-retention"}) {
        serf->excludes(settings.app.get_option(name));
        consul->excludes(settings.app.get_option(name));
    }
}

Result<void> complete_serf(const CLI::App& app, Options& options) {
    const auto is_given = [&app](const char* name) { return app.get_option(name)->count() > 0; };
    SerfOptions& serf = options.serf;
    if (serf.consul.is_on) {
        serf.is_on = true;
        if (!is_given("--serf-protocol")) serf.protocol = 4;  // Consul's
        if (auto applied = apply_consul(options); !applied) return applied;
    }
    if (!serf.is_on) {
        const auto* const other =
            std::find_if(std::begin(only_with_serf), std::end(only_with_serf), is_given);
        if (other == std::end(only_with_serf)) return {};
        return Error{Errc::invalid_argument, std::string(*other) + " requires --serf"};
    }
    // Serf's command line takes the key from there as well.
    if (const char* const key = std::getenv("SERF_RPC_AUTH"); key != nullptr && serf.rpc_key.empty())
        serf.rpc_key = tools::trimmed(key);
    if (is_given("--rpc-auth-file")) serf.rpc_key_file = app.get_option("--rpc-auth-file")->results().back();
    if (is_given("--rpc-auth") && serf.rpc_key.empty())
        complain("--rpc-auth is empty, so the RPC needs no key");
    if (is_given("--delegate-versions")) return use_delegate_versions(options);
    return {};
}

}  // namespace memberlist::agent
