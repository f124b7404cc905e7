// The options of memberlist-agent, and what they set.
#include "agent/options/options.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "agent/options/option_parser.hpp"
#include "agent/system/error_output.hpp"
#include "captured_output.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

namespace {

Options parsed(std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), {"memberlist-agent", "--name", "a"});
    auto options = parse_command_line(static_cast<int>(arguments.size()), arguments.data());
    REQUIRE(std::holds_alternative<Options>(options));
    return std::move(std::get<Options>(options));
}

bool is_refused(std::vector<const char*> arguments) {
    arguments.insert(arguments.begin(), {"memberlist-agent", "--name", "a"});
    return std::holds_alternative<ExitCode>(
        parse_command_line(static_cast<int>(arguments.size()), arguments.data()));
}

std::string complaint_about(const std::vector<const char*>& arguments) {
    const test::Captured errors(STDERR_FILENO);
    CHECK(is_refused(arguments));
    finish_errors(memberlist::test::patience);
    return errors.text();
}

// A file with this content, as long as the object lives.
class TextFile {
public:
    TextFile(const char* name, const std::string& content)
        : path_(std::filesystem::temp_directory_path() / (std::to_string(::getpid()) + name)) {
        std::ofstream(path_) << content << std::flush;
    }
    ~TextFile() { std::filesystem::remove(path_); }
    TextFile(const TextFile&) = delete;
    TextFile& operator=(const TextFile&) = delete;
    const char* path() const { return path_.c_str(); }

private:
    const std::filesystem::path path_;
};

}  // namespace

TEST_CASE("a guest rejoins no more than its host's members, unless it is told to", "[tools][options]") {
    using Words = std::vector<const char*>;
    Words words =
        GENERATE(Words{"--serf-defaults"}, Words{"--transport", "dskit"},
                 Words{"--consul", "--build", "1.20.1", "--node-id", "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11"});
    words.insert(words.end(), {"--profile", "wan"});
    const Options guest = parsed(words);
    CHECK(guest.config.seed_rejoin_interval == Duration::zero());
    CHECK((guest.serf.is_on || guest.config.heal_interval == Duration::zero()));
    words.insert(words.end(), {"--seed-rejoin-interval", "5m"});
    CHECK(parsed(words).config.seed_rejoin_interval == std::chrono::minutes(5));
}

TEST_CASE("the option --push-pull-interval overrides the profile", "[tools][options]") {
    CHECK(parsed({"--push-pull-interval", "60s", "--profile", "local"}).config.push_pull_interval ==
          std::chrono::seconds(60));
}

TEST_CASE("the option --own-cluster needs a label and a key, and yields to other options",
          "[tools][options]") {
    const char* const key = "--encrypt=MDEyMzQ1Njc4OWFiY2RlZg==";
    CHECK(is_refused({"--own-cluster", key}));
    CHECK(is_refused({"--own-cluster", "--label", "shop"}));
    const Options own = parsed({"--own-cluster", "--label", "shop", key, "--profile", "fast"});
    CHECK(own.config.has_own_key);
    CHECK_FALSE(own.config.first_incarnation.has_value());
    CHECK(own.config.dead_node_reclaim_time == std::chrono::seconds(1));
    CHECK(own.config.probe_interval == std::chrono::milliseconds(200));
    CHECK_FALSE(parsed({"--own-cluster", "--label", "shop", key, "--has-own-key=false"}).config.has_own_key);
    const Options changed = parsed(
        {"--dead-node-reclaim-time", "0", "--incarnation", "5", "--own-cluster", "--label", "shop", key});
    CHECK(changed.config.dead_node_reclaim_time == Duration::zero());
    CHECK(changed.config.first_incarnation == 5U);
}

TEST_CASE("the agent leaves its incarnation to the clock, unless it is given one", "[tools][options]") {
    CHECK_FALSE(parsed({}).config.first_incarnation.has_value());
    CHECK_FALSE(parsed({"--serf"}).config.first_incarnation.has_value());
    CHECK_FALSE(parsed({"--serf-defaults"}).config.first_incarnation.has_value());
    CHECK(parsed({"--incarnation", "1"}).config.first_incarnation == 1U);
}

TEST_CASE("the option --incarnation clock holds even with a limit on jumps", "[tools][options]") {
    const std::uint32_t before = incarnation_from_clock(std::chrono::system_clock::now());
    const Options options = parsed({"--incarnation", "clock", "--limits-incarnation-jump", "1024"});
    CHECK(options.config.first_incarnation.value() >= before);
}

TEST_CASE("the option --relay has no default, and is not for Serf", "[tools][options]") {
    CHECK_FALSE(parsed({}).relays.has_value());
    CHECK(parsed({"--relay", "true"}).relays == true);
    CHECK(parsed({"--relay", "false"}).relays == false);
    CHECK(is_refused({"--relay", "true", "--serf"}));
    CHECK(is_refused({"--relay", "true", "--consul"}));
}

TEST_CASE("without --name, an agent has the name of its host", "[tools]") {
    const char* const program = "memberlist-agent";
    const auto options = parse_command_line(1, &program);
    REQUIRE(std::holds_alternative<Options>(options));
    std::string host;
    std::getline(std::ifstream("/proc/sys/kernel/hostname"), host);
    CHECK(!host.empty());
    CHECK(std::get<Options>(options).config.name == host);
}

TEST_CASE("each option against packet loss sets its own field", "[tools]") {
    const Config helpers = parsed({"--prefer-responsive-helpers", "true"}).config;
    CHECK(helpers.prefer_responsive_helpers);
    CHECK_FALSE(helpers.extend_suspicions_on_loss);
    const Config suspicions = parsed({"--extend-suspicions-on-loss", "true"}).config;
    CHECK(suspicions.extend_suspicions_on_loss);
    CHECK_FALSE(suspicions.prefer_responsive_helpers);
}

TEST_CASE("options set the fields of the configuration", "[tools]") {
    using namespace std::chrono_literals;
    const Config config =
        parsed({"--dead-node-reclaim-time", "30s", "--udp-buffer-size", "1200", "--heal-interval", "0",
                "--heal-retention", "2h", "--skip-inbound-label-check", "true", "--unreachable-first",
                "--advertise", "10.0.0.1:80", "--seed-rejoin-interval", "0"})
            .config;
    CHECK(config.dead_node_reclaim_time == 30s);
    CHECK(config.udp_buffer_size == 1'200);
    CHECK(config.heal_interval == 0s);
    CHECK(config.heal_retention == 2h);
    CHECK(config.skip_inbound_label_check);
    CHECK(config.unreachable_first);
    CHECK(config.advertise->port == 80);
    CHECK(config.seed_rejoin_interval == 0s);
    CHECK(parsed({}).config.seed_rejoin_interval == 5min);
    CHECK(parsed({"--advertise", "interface:lo"}).config.advertise->ip.to_string() == "127.0.0.1");
    CHECK(is_refused({"--advertise", "interface:none"}));
    CHECK(is_refused({"--advertise", "cidr:203.0.113.0/24"}));
}

TEST_CASE("options of a Serf member", "[tools]") {
    const SerfOptions serf =
        parsed({"--serf", "--tag", "role=web", "--tag", "empty=", "--replay", "--snapshot", "file",
                "--rejoin", "--serf-protocol", "4", "--event-handler", "user:deploy=echo x=y"})
            .serf;
    CHECK(serf.is_on);
    CHECK(serf.tags == serf::Tags{{"role", "web"}, {"empty", ""}});
    CHECK(serf.replays_events);
    CHECK(serf.rejoins_after_leave);
    CHECK(serf.protocol == 4);
    REQUIRE(serf.handlers.size() == 1);
    CHECK(serf.handlers.front().command == "echo x=y");
    CHECK(parsed({"--serf", "--delegate-versions", "2,5,4"}).serf.protocol == 4);
}

TEST_CASE("options that contradict Serf are refused", "[tools]") {
    CHECK(is_refused({"--tag", "role=web"}));
    CHECK(is_refused({"--serf", "--tag", "no-value"}));
    CHECK(is_refused({"--rpc", "127.0.0.1:7373"}));
    CHECK(is_refused({"--serf", "--rpc-auth", "key"}));
    CHECK(is_refused({"--serf", "--meta", "x"}));
    CHECK(is_refused({"--serf", "--broadcast", "3"}));
    CHECK(is_refused({"--serf", "--topics-every", "1s"}));
    CHECK(is_refused({"--serf", "--delegate-versions", "0,0,0"}));
    CHECK(is_refused({"--serf", "--serf-protocol", "3"}));
    CHECK(is_refused({"--serf", "--event-handler", "member-joined=x"}));
}

TEST_CASE("a text in the configuration file may contain '#' and escapes", "[tools]") {
    const TextFile file("config", R"(# a comment
meta = "{\"rack\": \"#1\"}"  # another one
label = 'a "quoted" # label'
join = ["a:1",  # the first
        "b:1"]
protocol = 3
unreachable-first = true
)");
    const Options options = parsed({"--config", file.path()});
    CHECK(options.meta == R"({"rack": "#1"})");
    CHECK(options.config.label == R"(a "quoted" # label)");
    CHECK(options.config.seeds == std::vector<std::string>{"a:1", "b:1"});
    CHECK(options.config.protocol_version == 3);
    CHECK(options.config.unreachable_first);
    const TextFile no_seeds("config", "join = []");
    CHECK(parsed({"--config", no_seeds.path()}).config.seeds.empty());
}

TEST_CASE("a flag that is false in the configuration file counts as not given", "[tools]") {
    const TextFile file("config", "serf = false\nconsul = false\nreplay = false\nbind = \"127.0.0.1\"\n");
    const Options options = parsed({"--config", file.path(), "--meta", "x"});
    CHECK_FALSE(options.serf.is_on);
    CHECK(options.meta == "x");
    CHECK(options.config.bind_port == 7946);
    const TextFile words("config", "tcp-pings = false");
    CHECK(parsed({"--config", words.path()}).config.disable_tcp_pings);
}

TEST_CASE("an error in the configuration file names the line and says what is wrong", "[tools][loopback]") {
    const std::pair<const char*, const char*> cases[] = {
        {"[agent]\nmeta = \"x\"", "line 1: remove the section 'agent'"},
        {"\nmeat = \"x\"", "line 2: there is no option 'meat'; did you mean 'meta'?"},
        {"meta = \"rack", "line 1: "},
        {"protocol = 1.5", "line 1: the value must be a quoted string, an integer, true or false"},
    };
    for (const auto& [content, complaint] : cases) {
        const TextFile file("config", content);
        CHECK_THAT(complaint_about({"--config", file.path()}), Catch::Contains(complaint));
    }
}

TEST_CASE("a pipe that nobody writes to is refused as the configuration file", "[tools][loopback]") {
    const TextFile pipe("config", "");
    std::filesystem::remove(pipe.path());
    REQUIRE(::mkfifo(pipe.path(), 0600) == 0);
    CHECK_THAT(complaint_about({"--config", pipe.path()}), Catch::Contains("must be a regular file"));
}

TEST_CASE("options that exclude each other are named as they were given, wherever that was",
          "[tools][loopback]") {
    using Catch::Contains;
    constexpr const char* key = "AAAAAAAAAAAAAAAAAAAAAA==";
    const TextFile keys("keys", key);
    const std::string file = keys.path();
    CHECK_THAT(complaint_about({"--encrypt", key, "--keys-file", keys.path()}),
               Contains("--encrypt cannot be used together with --keys-file"));
    {
        const TextFile config("config", "keys-file = \"" + file + "\"\nserf = true\n");
        const std::string in_config = std::string(" in ") + config.path();
        CHECK_THAT(complaint_about({"--encrypt", key, "--config", config.path()}),
                   Contains("--encrypt cannot be used together with 'keys-file'" + in_config));
        CHECK_THAT(complaint_about({"--meta=x", "--config", config.path()}),
                   Contains("--meta cannot be used together with 'serf'" + in_config));
    }
    ::setenv("MEMBERLIST_ENCRYPT", key, 1);
    CHECK_THAT(
        complaint_about({"--keys-file", keys.path()}),
        Contains("the environment variable MEMBERLIST_ENCRYPT cannot be used together with --keys-file"));
    ::unsetenv("MEMBERLIST_ENCRYPT");
}

TEST_CASE("a key in a file or on the command line replaces that of the environment", "[tools][loopback]") {
    const auto key_of = [](const Options& options) { return options.config.keyring->keys().front(); };
    const TextFile config("config", "encrypt = \"AQEBAQEBAQEBAQEBAQEBAQ==\"\n");
    ::setenv("MEMBERLIST_ENCRYPT", "AAAAAAAAAAAAAAAAAAAAAA==", 1);
    CHECK(key_of(parsed({})) == Bytes(16, 0));
    CHECK(key_of(parsed({"--config", config.path()})) == Bytes(16, 1));
    CHECK(key_of(parsed({"--config", config.path(), "--encrypt", "AgICAgICAgICAgICAgICAg=="})) ==
          Bytes(16, 2));
    ::unsetenv("MEMBERLIST_ENCRYPT");
}

TEST_CASE("a switch that is false on the command line turns off what a file has set", "[tools][loopback]") {
    const TextFile config("config", "serf = true\n");
    CHECK(parsed({"--config", config.path()}).serf.is_on);
    CHECK_FALSE(parsed({"--config", config.path(), "--serf=false"}).serf.is_on);
    CHECK(parsed({"--serf=false", "--serf"}).serf.is_on);
    CHECK_FALSE(parsed({"--config", config.path(), "--serf-defaults=false"}).sources.has_serf_defaults);
}

TEST_CASE("a file cannot give several values to an option that takes one", "[tools][loopback]") {
    const TextFile config("config", "label = [\"a\", \"b\"]\n");
    CHECK_THAT(complaint_about({"--config", config.path()}),
               Catch::Contains(std::string("'label' in ") + config.path() + ": takes one value, but has 2"));
}

TEST_CASE("the option --consul sets the tags of a client, and refuses what would harm the cluster",
          "[tools]") {
    const char* const id = "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11";
    const SerfOptions serf =
        parsed({"--consul", "--build", "1.20.1", "--node-id", id, "--tag", "zone=a", "--join", "a:8301"})
            .serf;
    CHECK(serf.is_on);
    CHECK(serf.protocol == 4);
    CHECK(serf.tags == serf::Tags{{"role", "node"},
                                  {"dc", "dc1"},
                                  {"segment", ""},
                                  {"id", id},
                                  {"vsn", "2"},
                                  {"vsn_min", "2"},
                                  {"vsn_max", "3"},
                                  {"build", "1.20.1:"},
                                  {"zone", "a"}});
    const char* const upper_case = "8A6B5E2C-0B0E-4C58-9D9D-5D3F0E5A7C11";
    CHECK(parsed({"--consul", "--build", "1.20.1", "--node-id", upper_case}).serf.tags.at("id") == id);
    CHECK(is_refused({"--consul", "--build", "1.20.1"}));
    CHECK(is_refused({"--consul", "--node-id", id}));
    CHECK(is_refused({"--consul", "--build", "1.20", "--node-id", id}));
    CHECK(is_refused({"--consul", "--build", "1.20.1", "--node-id", "7"}));
    CHECK(is_refused({"--consul", "--build", "1.20.1", "--node-id", id, "--tag", "role=consul"}));
    CHECK(is_refused({"--consul", "--build", "1.20.1", "--node-id", id, "--join", "a:8302"}));
    CHECK(is_refused({"--consul", "--build", "1.20.1", "--node-id", id, "--bind", "127.0.0.1:8302"}));
    CHECK(is_refused({"--consul", "--build", "1.20.1", "--node-id", id, "--advertise", "10.0.0.1:8302"}));
}

TEST_CASE("the name of a datacenter is changed to lower case, as Consul does", "[tools]") {
    const SerfOptions serf = parsed({"--consul", "--build", "1.20.1", "--node-id",
                                     "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11", "--datacenter", "East-1"})
                                 .serf;
    CHECK(serf.tags.at("dc") == "east-1");
}

TEST_CASE("the option --node-id-file creates an id once and then reads it", "[tools][loopback]") {
    const TextFile file("node-id", "");
    std::filesystem::remove(file.path());
    std::vector<const char*> consul{"--consul", "--build", "1.20.1", "--node-id-file", file.path()};
    const SerfOptions first = parsed(consul).serf;
    CHECK_FALSE(std::filesystem::exists(file.path()));
    REQUIRE(save_node_id(first.consul));
    const std::string id = first.tags.at("id");
    CHECK(id.size() == 36);
    CHECK(parsed(consul).serf.tags.at("id") == id);
    consul.insert(consul.end(), {"--node-id", id.c_str()});
    CHECK_THAT(complaint_about(consul), Catch::Contains("cannot be used together with"));
}

TEST_CASE("with --consul, addresses without a port get Consul's LAN port", "[tools]") {
    const auto config_of = [](std::vector<const char*> arguments) {
        arguments.insert(arguments.end(), {"--join", "a", "--join", "b:1"});
        return parsed(std::move(arguments)).config;
    };
    const std::vector<const char*> consul{"--consul", "--build", "1.20.1", "--node-id",
                                          "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11"};
    CHECK(config_of(consul).bind_port == 8301);
    CHECK(config_of(consul).seeds == std::vector<std::string>{"a:8301", "b:1"});
    std::vector<const char*> bound{"--bind", "127.0.0.1"};
    CHECK(config_of(bound).bind_port == 7946);
    CHECK(config_of(bound).seeds == std::vector<std::string>{"a:7946", "b:1"});
    bound.insert(bound.end(), consul.begin(), consul.end());
    CHECK(config_of(bound).bind_port == 8301);
    const TextFile file("config", "bind = \"127.0.0.1\"\nconsul = true\nbuild = \"1.20.1\"\n");
    CHECK(config_of({"--config", file.path(), "--node-id", consul.back()}).bind_port == 8301);
}

}  // namespace memberlist::agent
