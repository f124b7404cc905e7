// The configuration of Go's `serf agent`: its files, flags and defaults.
#include "agent/options/serf_config.hpp"

#include <unistd.h>

#include <filesystem>

#include <CLI/CLI.hpp>
#include "agent/options/option_parser.hpp"
#include "agent/options/option_sources.hpp"
#include "agent/options/options.hpp"
#include "agent/system/error_output.hpp"
#include "captured_output.hpp"
#include "scratch_folder.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent::serf_files {
namespace {

using Catch::Contains;
using memberlist::test::ScratchFolder;
using Words = std::vector<std::string>;

constexpr const char* gossip_key = "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0";

Words translated(Words words) {
    words.insert(words.begin(), "memberlist-agent");
    CLI::App ours;
    add_agent_options(ours);
    words = translate_serf_arguments(ours, words);
    words.erase(words.begin());
    return words;
}

// The error is what the agent has printed.
Result<Options> try_start(const Words& words) {
    const Words arguments = translated(words);
    std::vector<const char*> argv{"memberlist-agent"};
    for (const std::string& argument : arguments) argv.push_back(argument.c_str());
    const memberlist::test::Captured errors(STDERR_FILENO);
    auto parsed = parse_command_line(static_cast<int>(argv.size()), argv.data());
    finish_errors(memberlist::test::patience);
    if (auto* const options = std::get_if<Options>(&parsed)) return std::move(*options);
    return Error{Errc::invalid_argument, errors.text()};
}

Options started(const Words& words) { return try_start(words).value(); }

std::string refusal(const Words& words) {
    const auto options = try_start(words);
    REQUIRE_FALSE(options);
    const std::string& line = options.error().detail;
    CHECK(line.find('\n') == line.size() - 1);
    return line;
}

Words commands_of(const Options& options) {
    Words commands;
    for (const EventHandler& handler : options.serf.handlers) commands.push_back(handler.command);
    return commands;
}

TEST_CASE("a flag of Serf that lacks its value does not swallow the key", "[tools][loopback]") {
    const std::string flag = GENERATE("-node", "-advertise", "-tag", "-role", "-discover", "--label");
    CAPTURE(flag);
    CHECK_THAT(refusal({"agent", flag, std::string("-encrypt=") + gossip_key}), !Contains(gossip_key));
}

TEST_CASE("values in Serf's JSON that are above our bounds are lowered to them", "[tools][loopback]") {
    const ScratchFolder folder;
    const Options options = started({"--config", folder.write(R"({"reconnect_timeout": "87600h",
        "reconnect_interval": "59m", "query_size_limit": 16384, "query_response_size_limit": 2048})")});
    CHECK(options.serf.reconnect_timeout == std::chrono::hours(8'760));
    CHECK(options.serf.reconnect_interval == std::chrono::minutes(59));
    CHECK(options.serf.query_bytes_max == 9'216);
    CHECK(options.serf.query_response_bytes_max == 2'048);
}

TEST_CASE("a missing folder is refused by the option's name", "[tools][loopback]") {
    CHECK_THAT(refusal({"agent", "-config-dir=/no/such/folder/"}), Contains("--config-dir"));
}

TEST_CASE("Serf's JSON for a web server starts an agent with the same settings", "[tools][loopback]") {
    const ScratchFolder folder;
    const Options options = started({"--config", folder.write(std::string(R"({
        "node_name": "web-3", "bind": "127.0.0.1:7000", "advertise": "192.0.2.7", "profile": "wan",
        "tags": {"role": "web", "dc": "east"}, "log_level": "ERR", "protocol": 4,
        "rpc_addr": "127.0.0.1:7400", "rpc_auth": "s3cret", "replay_on_join": true,
        "start_join": ["192.0.2.1"], "retry_join": ["seed.example:7946"],
        "event_handlers": ["member-join,member-failed=/opt/lb.sh"], "snapshot_path": "/var/lib/serf/s",
        "leave_on_terminate": true, "skip_leave_on_interrupt": true, "encrypt_key": ")") +
                                                              gossip_key + "\"}")});
    CHECK(options.serf.is_on);
    CHECK(options.config.name == "web-3");
    CHECK(options.config.bind_port == 7000);
    CHECK(options.config.advertise == SocketAddress::parse("192.0.2.7:7946").value());
    CHECK(options.config.seeds == Words{"seed.example:7946", "192.0.2.1:7000"});
    CHECK(options.config.probe_interval == Config::wan().probe_interval);
    CHECK(options.config.log_level == LogLevel::error);
    CHECK(options.config.keyring != nullptr);
    CHECK(options.serf.tags == serf::Tags{{"role", "web"}, {"dc", "east"}});
    CHECK(options.serf.protocol == 4);
    CHECK(options.serf.rpc == "127.0.0.1:7400");
    CHECK(options.serf.rpc_key == "s3cret");
    CHECK(options.serf.snapshot == "/var/lib/serf/s");
    CHECK(commands_of(options) == Words{"/opt/lb.sh"});
    CHECK(options.leaves_on_terminate);
    CHECK_FALSE(options.leaves_on_interrupt);
    CHECK(options.sources.warnings.empty());
}

TEST_CASE("a template that lists every key with its zero value gives Serf's defaults", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string zeros = R"({"node_name": "", "role": "", "tags": {}, "tags_file": "", "bind": "",
        "encrypt_key": "", "rpc_addr": null, "protocol": 0, "start_join": [], "retry_join": null,
        "discover": "", "mdns": {}, "enable_syslog": false, "retry_max_attempts": 0, "retry_interval": "0s",
        "reconnect_timeout": "", "leave_on_terminate": false, "enable_compression": false})";
    for (const Words& words : {Words{"--config", folder.write(zeros, "zeros.json")}, Words{"agent"},
                               Words{"agent", "-config-dir=" + folder.path("")}}) {
        const Options options = started(words);
        CHECK(options.serf.is_on);
        CHECK(options.serf.rpc == "127.0.0.1:7373");
        CHECK(options.config.bind_port == 7946);
        CHECK(options.config.seeds.empty());
        CHECK(options.config.compression == CompressionMethod::lzw);
        CHECK_FALSE(options.leaves_on_terminate);
        CHECK(options.leaves_on_interrupt);
        CHECK(options.sources.warnings.empty());
        CHECK(options.sources.empty_key ==
              (words == Words{"agent"} ? "" : "'encrypt_key' in " + folder.path("zeros.json")));
    }
    CHECK(started({"--serf"}).serf.rpc.empty());
    CHECK(started({"--serf"}).leaves_on_terminate);
}

TEST_CASE("handlers have no time limit by default", "[tools]") {
    const auto timeout = [](const Words& words) { return started(words).serf.handler_timeout; };
    CHECK(timeout({"agent"}) == Duration::zero());
    CHECK(timeout({"--serf-defaults"}) == Duration::zero());
    CHECK(timeout({"agent", "--event-handler-timeout", "5s"}) == std::chrono::seconds(5));
    CHECK(timeout({"--serf"}) == Duration::zero());
    CHECK(timeout({"--serf", "--event-handler-timeout", "0"}) == Duration::zero());
}

TEST_CASE("every setting of Serf that we support leads to one of our options", "[tools]") {
    CLI::App app;
    add_agent_options(app);
    for (const SerfSetting& setting : serf_settings()) {
        INFO(setting.option);
        if (!setting.option.empty()) CHECK(app.get_option_no_throw(std::string(setting.option)) != nullptr);
    }
}

TEST_CASE("a folder and the command line are merged as Serf does", "[tools][loopback]") {
    const ScratchFolder folder;
    folder.write(R"({"node_name": "late", "tags": {"a": "2", "role": "tag"}, "leave_on_terminate": false,
        "log_level": "", "event_handlers": ["second"], "start_join": ["b"]})",
                 "20-host.json");
    folder.write(R"({"node_name": "early", "role": "db", "tags": {"a": "1", "b": "1", "c": "1"},
        "leave_on_terminate": true, "log_level": "warn", "event_handlers": ["first"], "start_join": ["a"]})",
                 "10-base.json");
    folder.write("not read", "serf.json.example");
    std::filesystem::create_directory(folder.path("folder.json"));
    const Options options =
        started({"agent", "-config-dir", folder.path(""), "-tag", "c=3", "-join=c", "-event-handler=third"});
    CHECK(options.config.name == "late");
    CHECK(options.serf.tags == serf::Tags{{"a", "2"}, {"b", "1"}, {"c", "3"}, {"role", "db"}});
    CHECK(options.config.seeds == Words{"a:7946", "b:7946", "c:7946"});
    CHECK(commands_of(options) == Words{"first", "second", "third"});
    CHECK(options.leaves_on_terminate);
    CHECK(options.config.log_level == LogLevel::warn);
    CHECK(started({"-node=typed", "--config-dir", folder.path("")}).config.name == "typed");
    const std::string last = folder.write("name = \"toml\"\npayload_bytes = 999", "own.toml");
    CHECK(started({"--config", last, "-config-dir", folder.path("")}).config.name == "late");
    CHECK(started({"-config-dir", folder.path(""), "--config", last}).config.name == "toml");
    CHECK(started({"-config-dir", folder.path(""), "--config", last}).payload_bytes == 999);
    CHECK_THAT(refusal({"--config", folder.path("")}), Contains("must be a regular file"));
}

TEST_CASE("Consul's files are refused, with the options to use instead", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string key = std::string("\"") + gossip_key + '"';
    const std::string file =
        GENERATE(true, false)
            ? folder.write("data_dir = \"data\"\nencrypt = " + key, "consul.hcl")
            : folder.write(R"({"data_dir": "data", "encrypt": )" + key + "}", "consul.json");
    folder.write(R"({"node_name": "a"})", "a.json");
    const std::string consul =
        GENERATE(true, false) ? "--consul" : "--config=" + folder.write("consul = true", "own.toml");
    for (const std::string& source : {"--config-dir=" + folder.path(""), "--config-file=" + folder.path(""),
                                      "--config-file=" + file, "--config=" + file}) {
        CAPTURE(consul, source);
        CHECK_THAT(refusal({consul, "--build=1.20.0", "--node-id-file", folder.path("id"), source}),
                   Contains(file) && Contains("does not read Consul's") && Contains("--join") &&
                       Contains("--encrypt") && !Contains(gossip_key));
    }
}

TEST_CASE("a Consul client can be configured with Serf's JSON", "[tools][loopback]") {
    const ScratchFolder folder;
    folder.write(R"({"node_name": "a"})", "a.json");
    CHECK(started({"--consul", "--build=1.20.0", "--node-id-file", folder.path("id"), "--config-dir",
                   folder.path("")})
              .config.name == "a");
}

TEST_CASE("every skipped entry of a folder gets a warning, also when it is read again", "[tools][loopback]") {
    const ScratchFolder folder;
    for (const char* const name : {"read.json", "a.hcl", "b.JSON"}) folder.write("{}", name);
    for (const char* const name : {"c.json", "..data"}) std::filesystem::create_directory(folder.path(name));
    const ConfigSources sources = started({"--config-dir", folder.path("")}).sources;
    REQUIRE(sources.warnings.size() == 3);
    CHECK_THAT(sources.warnings[0], Contains("a.hcl is skipped"));
    CHECK_THAT(sources.warnings[1], Contains("b.JSON is skipped"));
    CHECK_THAT(sources.warnings[2], Contains("c.json is skipped"));

    folder.write("", "later.toml");
    const memberlist::test::Captured errors(STDERR_FILENO);
    CHECK(reread_config(sources));
    finish_errors(memberlist::test::patience);
    CHECK_THAT(errors.text(), Contains("later.toml is skipped"));
}

TEST_CASE("Serf's JSON means the same however it was saved", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string text =
        "{\r\n\t\"Node_Name\": \"a\",\r\n\"TAGS\": {\"Role\": null}, \"bind\": null\r\n}\r\n";
    std::string wide = "\xff\xfe";
    for (const char c : text) wide.append({c, '\0'});
    for (const std::string& form : {text, "\xef\xbb\xbf" + text, wide}) {
        const Options options = started({"--config", folder.write(form)});
        CHECK(options.config.name == "a");
        CHECK(options.serf.tags == serf::Tags{{"Role", ""}});
    }
    CHECK_FALSE(started({"--config", folder.write("name = \"{a}\"", "toml.json")}).serf.is_on);
}

TEST_CASE("an error in Serf's JSON names the file and the key or line, and no secret", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string file = folder.path("serf.json");
    const std::string key = gossip_key;
    const std::pair<std::string, std::string> cases[] = {
        {"[]", file + ": must contain a JSON object"},
        {"{\n\"role\": \"a\",\n}", file + ": line 3: invalid JSON"},
        {"// ours\n{}", file + ": line 1: invalid JSON: it cannot have comments"},
        {R"({"encrypt_key": ")" + key, file + ": line 1: invalid JSON"},
        {R"({"tags":)" + std::string(500'000, '['), file + ": line 1: the JSON is nested too deeply"},
        {"{" + std::string(2'000'000, ' ') + "}", file + ": must be a file of at most"},
        {R"({"encrypt_kye": ")" + key + "\"}", "no setting 'encrypt_kye'; did you mean 'encrypt_key'?"},
        {"{\"" + key + "\": 1}", "one of the keys is not a setting"},
        {R"({"encrypt_key": ")" + key + "!\"}", "'encrypt_key' in " + file + ": "},
        {R"({"keyring_file": ")" + key + "\"}", "'keyring_file' in " + file + ": "},
        {R"({"Profile": "slow"})", "'Profile' in " + file + ": must be one of lan"},
        {R"({"protocol": "5"})", "'protocol' in " + file + ": must be a number"},
        {R"({"protocol": 3})", "'protocol' in " + file + ": "},
        {R"({"tombstone_timeout": 60})", "'tombstone_timeout' in " + file + ": must be a duration"},
        {R"({"start_join": "a"})", "'start_join' in " + file + ": must be a list"},
        {R"({"start_join": ["a"], "retry_join": ["b:0"]})", ": 'retry_join' in " + file + ": must be HOST"},
        {R"({"event_handlers": ["member-jion=x"]})", "'event_handlers' in " + file + ": 'member-jion'"},
        {R"({"tags": {"rack": 7}})", "'tags' in " + file + ": must be an object with strings"},
        {R"({"interface": "none0"})", "'interface' in " + file + ": "},
        {R"({"role": "a", "tags_file": "/nowhere/tags"})", "'tags_file' in " + file},
        {R"({"discover": "web"})", "'discover' in " + file + " cannot be used: this agent has no mDNS"},
    };
    for (const auto& [content, complaint] : cases) {
        const std::string line = refusal({"--config", folder.write(content, "serf.json")});
        CHECK_THAT(line, Contains(complaint) && !Contains(key));
    }
    CHECK_THAT(refusal({"agent", "-config-file", folder.write("", "serf.json")}),
               Contains(file + ": the file is empty"));
    CHECK_THAT(refusal({"agent", "-config-file="}), Contains("cannot read"));
    CHECK_THAT(refusal({"--config", folder.write("{}"), "--meta", "x"}), Contains("Serf's configuration in"));
}

TEST_CASE("each setting of Serf that we lack gets one line with the alternative", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string file =
        folder.write(R"({"discover": "web", "retry_join": ["a"], "statsd_addr": "127.0.0.1:8125"})");
    const Words warnings =
        started({"agent", "-config-file", file, "-syslog", "-retry-max", "3"}).sources.warnings;
    REQUIRE(warnings.size() == 4);
    CHECK_THAT(warnings[0], Contains("'discover' in " + file + " is ignored") && Contains("retry_join"));
    CHECK_THAT(warnings[1], Contains("'statsd_addr' in " + file) && Contains("/metrics"));
    CHECK_THAT(warnings[2], Contains("-syslog is ignored") && Contains("standard error"));
    CHECK_THAT(warnings[3], Contains("-retry-max is ignored"));
}

TEST_CASE("Serf's flags become ours, and ours keep their meaning", "[tools]") {
    CHECK(translated({"agent", "-node", "a", "--rpc-addr=:1", "--retry-join", "b", "-protocol=4"}) ==
          Words{"--serf-defaults", "--name=a", "--rpc=:1", "--join=b", "--serf-protocol=4"});
    CHECK(translated({"-role=db", "-tag", "role=x", "-node=a", "-node=b", "-encrypt=", "-advertise", ""}) ==
          Words{"--tag=role=x", "--name=b", "--serf-unsupported=encrypt", "--tag=role=db"});
    CHECK(translated({"-replay", "-rejoin=0", "-disable-compression=T", "-events", "json", "-help"}) ==
          Words{"--replay=true", "--compression=none", "--events", "json", "--help"});
    for (const Words& same :
         {Words{}, Words{"--protocol", "3", "--encrypt="}, Words{"--meta", "-node", "--name", "agent"},
          Words{"query", "x", "--node", "a", "-tag"}, Words{"--control", "s", "event", "--", "-role"}})
        CHECK(translated(same) == same);
    CHECK(translated({"agent", "--protocol", "3"}) == Words{"--serf-defaults", "--protocol", "3"});
}

TEST_CASE("with Serf's defaults, an address may be an interface, a host name or a port",
          "[tools][loopback]") {
    CHECK(started({"agent", "-iface", "lo", "-bind", "0.0.0.0:7000"}).config.bind_host == "127.0.0.1");
    CHECK(started({"agent", "-bind", "localhost:7000"}).config.bind_host == "127.0.0.1");
    CHECK(started({"agent", "-bind", ":7000"}).config.bind_port == 7000);
    CHECK(started({"agent", "-advertise", "interface:lo"}).config.advertise ==
          SocketAddress::parse("127.0.0.1:0").value());
}

TEST_CASE("a host before a named seed is a seed, unless names are required", "[tools][loopback]") {
    CHECK(started({"--join", "a,b/c"}).config.seeds == Words{"a:7946", "b/c:7946"});
    CHECK(started({"--join", "a,b/c", "--require-node-names"}).config.seeds == Words{"a,b/c:7946"});
    CHECK(started({"agent", "-bind=:7", "-join=a,b/c"}).config.seeds == Words{"a:7", "b/c:7"});
    CHECK(started({"agent", "-bind=:7", "-join=a,b/c", "--require-node-names"}).config.seeds ==
          Words{"a,b/c:7"});
    CHECK_THAT(refusal({"--join", "a:1,b/c", "--require-node-names"}), Contains("requires NAME/HOST"));
}

TEST_CASE("a key in TOML may have underscores, but not both spellings", "[tools][loopback]") {
    const ScratchFolder folder;
    CHECK(started({"--config", folder.write("log_level = \"warn\"")}).config.log_level == LogLevel::warn);
    CHECK_THAT(refusal({"--config", folder.write("log_level = \"loud\"")}),
               Contains("'log_level' in " + folder.path() + ": must be one of"));
    CHECK_THAT(refusal({"--config", folder.write("log_level = \"warn\"\nlog-level = \"info\"")}),
               Contains("sets the same option"));
}

TEST_CASE("TOML stays TOML in a file that is named like JSON", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string text = GENERATE("", "# from {{ template }}\n", "# {\n\n  # }\r\nname = \"a\"\n");
    CAPTURE(text);
    CHECK_FALSE(started({"--config", folder.write(text, "agent.json")}).serf.is_on);
}

TEST_CASE("rereading the files keeps what the command line has set", "[tools][loopback]") {
    const ScratchFolder folder;
    const Options json = started({"--config", folder.write(R"({"tags": {"a": "1"}})"), "--tag", "b=1"});
    folder.write(R"({"tags": {"c": "1"}, "log_level": "debug", "event_handlers": ["new"]})");
    const Options fresh = reread_config(json.sources).value();
    CHECK(fresh.serf.tags == serf::Tags{{"b", "1"}, {"c", "1"}});
    CHECK(fresh.config.log_level == LogLevel::debug);
    CHECK(commands_of(fresh) == Words{"new"});
    folder.write(R"({"log_level": "loud"})");
    CHECK_THAT(reread_config(json.sources).error().detail, Contains("'log_level' in " + folder.path()));

    const Options toml = started({"--config", folder.write("serf = true"), "--tag", "b=1"});
    folder.write("serf = true\ntag = [\"c=1\"]");
    CHECK(reread_config(toml.sources).value().serf.tags == serf::Tags{{"b", "1"}});
}

}  // namespace
}  // namespace memberlist::agent::serf_files
