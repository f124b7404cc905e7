#include "agent/client/doctor_command.hpp"

#include "agent/client/agent_questions.hpp"
#include "agent/options/flag_values.hpp"
#include "agent/options/keys_file.hpp"
#include "common/command_line.hpp"
#include "common/text_codec.hpp"
#include "doctor/observer.hpp"
#include "doctor/report.hpp"
#include "memberlist/address.hpp"

namespace memberlist::agent {

namespace {

constexpr const char* program = "memberlist-agent doctor";

struct DoctorOptions {
    tools::ObserveOptions observe;
    tools::TreeOptions security;
    std::uint16_t http_port = 0;  // 0: remote agents are not asked
    bool as_json = false;
};

tools::Manual doctor_manual() {
    return {
        .summary = "find out what is wrong with a running cluster",
        .arguments = "[OPTIONS] TARGET...",
        .description =
            "Asks one node of a cluster for the list of members, checks each of them, and says what is wrong "
            "and what to do. It finds members that do not answer, packets that get lost in one direction or "
            "because of their size, members that disagree about who is alive, duplicate names, odd "
            "incarnations, mixed versions, keys and labels that differ, members that often suspect healthy "
            "ones, full buffers, and names that delay an Alertmanager's notifications.\n"
            "\n"
            "It works with nodes of HashiCorp memberlist and of this library, and takes a few seconds. It "
            "does not join the cluster or change anything in it. If the cluster may have split, pass one "
            "member from each side.",
        .exit_status =
            {"0  no problems were found", "1  there are warnings",
             "2  there are errors, the command line is invalid, or the output could not be written"},
        .examples = {"memberlist-agent doctor 10.0.0.1",
                     "memberlist-agent doctor 10.0.0.1:7946 --keys-file gossip.keys --label blue",
                     "memberlist-agent doctor 10.0.0.1 --json | jq -r '.findings[].problem'"},
    };
}

// Returns why `text` is not an address, or nothing if it is.
std::string check_target(const std::string& text) {
    const auto parts = HostPort::parse(text);
    if (parts && parts->port != 0) return {};
    return "must be HOST[:PORT] with a port from 1 to 65535" + tools::but_not(text);
}

void add_options(CLI::App& app, DoctorOptions& options) {
    using namespace tools;
    app.add_option("TARGET", options.observe.targets,
                   "HOST[:PORT] of any member of the cluster (required); the default port is 7946")
        ->required()
        ->check(check_target);
    add_security_options(app, options.security, KeyUse::both,
                         "Label of the cluster, at most 255 bytes (default: none)");
    add_parsed(
        app, "--keys-file", "FILE", read_keys_file, [&](Keys keys) { options.security.keys = *keys; },
        "Read the keys from this file, one per line; the first one encrypts")
        ->excludes("--key");
    add_number(
        app, "--sample", "N", {1, 400}, [&](std::uint64_t most) { options.observe.members_max = most; },
        "Ask at most this many members, chosen at random, preferably half of them suspected or dead (default "
        "50)");
    add_parsed(
        app, "--watch", "DURATION", parse_duration, [&](Duration time) { options.observe.watch = time; },
        "Watch the cluster for at least this long. A difference between members counts only if it is there "
        "at the beginning and at the end (default 3s)");
    add_parsed(
        app, "--timeout", "DURATION", parse_duration, [&](Duration time) { options.observe.timeout = time; },
        "Time to wait for each answer, in ms, s, m or h, from 1ms to 1000000h (default 2s)");
    add_parsed(
        app, "--udp-buffer-size", "BYTES", parse_packet_bytes,
        [&](std::size_t bytes) { options.observe.packet_bytes = bytes; },
        "Size of the largest packets that the members send (default 1400)");
    add_number(
        app, "--http-port", "PORT", {1, 65'535},
        [&](std::uint64_t port) { options.http_port = static_cast<std::uint16_t>(port); },
        "Port on which the members' agents serve HTTP. They can report how many packets their systems "
        "dropped (default: check this only for members on this host)");
    app.add_flag("--json", options.as_json, "Print one JSON object (default: text)");
}

int diagnose(const DoctorOptions& options) {
    tools::Observations seen = tools::observe(options.observe);
    if (options.http_port != 0) ask_agents(options.http_port, options.observe.timeout, seen.members);
    const auto findings = tools::diagnose(seen);
    if (options.as_json) {
        tools::print_line(tools::report_json(seen, findings));
    } else {
        for (const std::string& line : tools::report_lines(seen, findings)) tools::print_line(line);
    }
    int code = 0;
    for (const tools::Finding& finding : findings)
        code = std::max(code, finding.severity == tools::Severity::error ? 2 : 1);
    return code;
}

}  // namespace

std::function<int()> add_doctor_command(CLI::App& subcommand) {
    const auto options = std::make_shared<DoctorOptions>();
    tools::set_manual(subcommand, doctor_manual());
    add_options(subcommand, *options);
    return [options] {
        options->observe.frame = tools::frame_config(options->security);
        const int code =
            tools::run_tool(program, [&] { return static_cast<tools::ExitCode>(diagnose(*options)); });
        constexpr int error = 2;
        return tools::output_error() ? error : code;
    };
}

}  // namespace memberlist::agent
