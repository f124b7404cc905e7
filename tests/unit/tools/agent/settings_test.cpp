// The tables of settings, the agent's options that are made from them, and docs/configuration.md.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "agent/options/option_parser.hpp"
#include "agent/options/options.hpp"
#include "agent/system/error_output.hpp"
#include "api/settings.hpp"
#include "captured_output.hpp"
#include "scratch_folder.hpp"
#include "serf/settings.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent::settings_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Words = std::vector<std::string>;

std::string path_in_project(const std::string& path) { return MEMBERLIST_GOLDEN_FOLDER "/../../" + path; }

std::string project_file(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path_in_project(path)).rdbuf();
    return text.str();
}

std::variant<Options, ExitCode> parse_words(const Words& words) {
    std::vector<const char*> argv{"memberlist-agent"};
    for (const std::string& word : words) argv.push_back(word.c_str());
    return parse_command_line(static_cast<int>(argv.size()), argv.data());
}

Options options_from(const Words& words) {
    auto options = parse_words(words);
    REQUIRE(std::holds_alternative<Options>(options));
    return std::get<Options>(std::move(options));
}

std::string refusal_of(const Words& words) {
    const test::Captured errors(STDERR_FILENO);
    const bool is_refused = std::holds_alternative<ExitCode>(parse_words(words));
    finish_errors(memberlist::test::patience);
    return is_refused ? errors.text() : "";
}

// Returns the data members that a public header declares, except functions and shared objects,
// which no command line can give.
Words plain_fields_in(const std::string& header) {
    const std::string text = project_file(header);
    std::istringstream lines(text.substr(text.find("\nstruct ")));
    Words fields;
    for (std::string line; std::getline(lines, line);) {
        line = line.substr(0, line.find("//"));
        if (line.find(';') == line.npos || !line.starts_with("    ")) continue;
        line = line.substr(0, std::min(line.find(" = "), line.find_first_of("{;")));
        const Words not_plain{"(",       "using ",       "shared_ptr", "NodeCallback",
                              "LogSink", "HostResolver", "Handler",    "Decompressor"};
        const auto is_in_line = [&](const std::string& word) { return line.find(word) != line.npos; };
        if (std::none_of(not_plain.begin(), not_plain.end(), is_in_line))
            fields.push_back(line.substr(line.rfind(' ') + 1));
    }
    return fields;
}

std::string first_sentence(const CLI::Option& option) {
    return option.get_description().substr(0, option.get_description().find(". "));
}

std::string table_row(const CLI::Option& option) {
    std::string usage = option.get_name();
    if (!option.get_type_name().empty()) usage += ' ' + option.get_type_name();
    if (const std::size_t bar = usage.find('|'); bar != usage.npos) usage.insert(bar, "\\");
    return "| `" + usage + "` | " + first_sentence(option) + " | " + option.get_default_str() + " |\n";
}

std::string configuration_page(const CLI::App& app) {
    std::string page =
        "# Configuration\n\n"
        "<!-- Generated from the agent's options by tests/unit/tools/agent/settings_test.cpp. -->\n\n"
        "The options of [memberlist-agent](agent.md). In the file for `--config`, leave out the leading "
        "dashes. "
        "`--help-all` says more about many of them.\n"
        "`--consul`, `--transport`, `--own-cluster` and `--serf-defaults` change some of the defaults "
        "below.\n"
        "Most fields of `Config` and `serf::Config` have an option of the same name: `probe_interval` is "
        "`--probe-interval`.\n";
    for (const std::string& group : app.get_groups()) {
        std::string rows;
        for (const CLI::Option* option : app.get_options()) {
            if (option->get_group() == group && option != app.get_help_ptr()) rows += table_row(*option);
        }
        if (!group.empty() && !rows.empty())
            page += "\n## " + group + "\n\n| Option | Meaning | Default |\n|---|---|---|\n" + rows;
    }
    return page;
}

// Sets each field to both ends of its range.
template <class Rows, class Part>
void check_options_of(const Rows& rows, const Words& before, const std::string& prefix, Part part) {
    for (const auto& row : rows) {
        const std::string flag =
            flag_of(row.flag.name.empty() ? prefix + std::string(row.name) : row.flag.name.data());
        for (const std::uint64_t value : {row.range.lowest, row.range.highest}) {
            if (value > SIZE_MAX && !row.template holds<Duration>()) continue;
            const std::string text = row.template holds<bool>()       ? flag_text(value != 0)
                                     : row.template holds<Duration>() ? flag_text(Duration(value))
                                                                      : flag_text(value);
            Words words = before;
            words.push_back(flag + '=' + text);
            INFO(words.back());
            CHECK(row.get(part(options_from(words))) == value);
        }
    }
}

TEST_CASE("every plain field of the library's configurations has an option", "[tools][settings]") {
    CLI::App app;
    add_agent_options(app);
    const std::map<std::string, std::string> irregular{{"bind_host", "bind"},
                                                       {"bind_port", "bind"},
                                                       {"delegate_version", "delegate-versions"},
                                                       {"delegate_version_min", "delegate-versions"},
                                                       {"delegate_version_max", "delegate-versions"},
                                                       {"limits", "limit"},
                                                       {"protocol", "serf-protocol"},
                                                       {"is_consul_client", "consul"}};
    Words fields = plain_fields_in("include/memberlist/config.hpp");
    for (const std::string& field : plain_fields_in("include/memberlist/limits.hpp"))
        fields.push_back("limits_" + field);
    for (const std::string& field : plain_fields_in("include/serf/config.hpp")) {
        if (field != "node") fields.push_back(field);
    }
    CHECK(fields.size() >= 77);
    std::erase(fields, "metric_labels");  // the agent's MetricsSink ignores labels
    for (const std::string& field : fields) {
        INFO(field << " needs a row in src/api/settings.hpp, src/serf/settings.hpp or tools/agent/options");
        CHECK(app.get_option_no_throw(flag_of(irregular.contains(field) ? irregular.at(field) : field)));
    }
}

TEST_CASE("each row of settings has the name of its field", "[tools][settings]") {
    const auto check_names = [](const auto& rows, const std::string& header, const std::string& type) {
        const std::string text = project_file(header);
        for (const auto& row : rows) {
            const std::string name(row.name);
            INFO(name);
            CHECK(text.find('"' + name + "\", &" + type + "::" + name + ',') != text.npos);
        }
    };
    check_names(settings::of_node, "src/api/settings.hpp", "Config");
    check_names(settings::of_limits, "src/api/settings.hpp", "NodeLimits");
    check_names(settings::of_serf, "src/serf/settings.hpp", "serf::Config");
}

TEST_CASE("the option of each setting takes its whole range", "[tools][settings]") {
    const Words key{"--encrypt=MDEyMzQ1Njc4OWFiY2RlZg=="};  // --has-own-key needs one
    check_options_of(settings::of_node, key, "", [](const Options& from) { return from.config; });
    check_options_of(settings::of_limits, {}, "limits_",
                     [](const Options& from) { return from.config.limits; });
    check_options_of(settings::of_serf, {"--serf"}, "", [](const Options& from) { return from.serf; });
}

TEST_CASE("a value outside its range is refused with the option and the range", "[tools][settings]") {
    CHECK_THAT(refusal_of({"--probe-interval", "2h"}),
               Contains("--probe-interval: must be a duration from 1ms to 1h"));
    CHECK_THAT(refusal_of({"--probe-interval", "0"}), Contains("from 1ms to 1h"));
    CHECK_THAT(refusal_of({"--gossip-interval=-1s"}), Contains("from 0 to 1h"));
    CHECK_THAT(refusal_of({"--suspicion-mult", "0"}),
               Contains("--suspicion-mult: must be a number from 1 to 100"));
    CHECK_THAT(refusal_of({"--protocol", "258"}), Contains("from 1 to 5"));
    CHECK_THAT(refusal_of({"--limits-incarnation-jump", "1"}), Contains("must be 0 or 1024 to 1073741824"));
    CHECK_THAT(refusal_of({"--reap-interval", "1s"}), Contains("--reap-interval requires --serf"));
    CHECK_THAT(refusal_of({"--serf", "--topics", "true"}), Contains("cannot be used together with --topics"));
}

TEST_CASE("a setting overrides the profile, wherever each of them is given", "[tools][settings]") {
    const memberlist::test::ScratchFolder folder;
    const Config from_file =
        options_from(
            {"--config", folder.write("probe-interval = '7s'\ntcp-pings = false"), "--profile", "wan"})
            .config;
    const Config from_line = options_from({"--config", folder.write("profile = 'wan'"), "--probe-interval=7s",
                                           "--tcp-pings=false"})
                                 .config;
    for (const Config& config : {from_file, from_line}) {
        CHECK(config.probe_interval == 7s);
        CHECK(config.disable_tcp_pings);
        CHECK(config.probe_timeout == Config::wan().probe_timeout);
        CHECK(config.tcp_timeout == Config::wan().tcp_timeout);
    }
}

TEST_CASE("an option with a name of its own also has that of its field", "[tools][settings]") {
    const Options options = options_from({"--serf", "--protocol-version", "3", "--seeds", "a", "--join", "b",
                                          "--gossip-verify-incoming", "false", "--query-bytes-max", "2000",
                                          "--replays-events", "--random-seed", "7"});
    CHECK(options.config.protocol_version == 3);
    CHECK(options.serf.protocol == 5);
    CHECK(options.config.seeds == Words{"a:7946", "b:7946"});
    CHECK_FALSE(options.config.gossip_verify_incoming);
    CHECK(options.serf.query_bytes_max == 2'000);
    CHECK(options.serf.replays_events);
    CHECK(options.config.random_seed == 7U);
    CHECK_THAT(refusal_of({"--metadata", "x", "--serf"}),
               Contains("--metadata cannot be used together with --serf"));
}

TEST_CASE("the defaults of Consul apply only to settings that are not given", "[tools][settings]") {
    Words words{"--consul", "--build", "1.20.1", "--node-id", "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11"};
    const Options usual = options_from(words);
    CHECK(usual.serf.is_consul_client);
    CHECK(usual.serf.reconnect_timeout == 72h);
    CHECK(usual.serf.coalesce_period == 3s);
    CHECK(usual.config.dead_node_reclaim_time == 30s);
    words.insert(words.end(), {"--reconnect-timeout=24h", "--dead-node-reclaim-time=0", "--serf-protocol=5"});
    const Options given = options_from(words);
    CHECK(given.serf.reconnect_timeout == 24h);
    CHECK(given.config.dead_node_reclaim_time == 0s);
    CHECK(given.serf.protocol == 5);
}

TEST_CASE("every option has a group, and the common ones are few and short", "[tools][settings]") {
    CLI::App app;
    add_agent_options(app);
    int common = 0;
    for (const CLI::Option* option : app.get_options()) {
        INFO(option->get_name());
        if (option != app.get_help_ptr()) CHECK(option->get_group() != CLI::OptionDefaults().get_group());
        if (option->get_group() != "Common options") continue;
        ++common;
        CHECK(first_sentence(*option).size() <= 60);
    }
    CHECK((common >= 12 && common <= 14));
}

TEST_CASE("the configuration page shows the agent's options", "[tools][settings]") {
    CLI::App app;
    add_agent_options(app);
    const std::string page = configuration_page(app);
    if (std::getenv("MEMBERLIST_WRITE_DOCS") != nullptr)
        std::ofstream(path_in_project("docs/configuration.md")) << page;
    if (project_file("docs/configuration.md") != page)
        FAIL(
            "docs/configuration.md is stale; run: MEMBERLIST_WRITE_DOCS=1 build/dev/bin/unit_tools "
            "'[settings]'");
    CHECK_THAT(
        page,
        Contains(
            "| `--probe-interval DURATION` | Time between probes: 1ms to 1h | 1s, wan 5s, fast 200ms |"));
}

}  // namespace
}  // namespace memberlist::agent::settings_test
