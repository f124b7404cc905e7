#include "agent/client/doctor_command.hpp"

#include <cstdlib>

#include "agent/client/agent_questions.hpp"
#include "agent/client/http_client.hpp"
#include "agent/commands/cluster_access.hpp"
#include "agent/options/flag_values.hpp"
#include "agent/system/control_socket.hpp"
#include "base/advice.hpp"
#include "cli/command_line.hpp"
#include "cli/security_options.hpp"
#include "doctor/finding_text.hpp"
#include "doctor/member_evidence.hpp"
#include "doctor/observer.hpp"
#include "doctor/report.hpp"
#include "memberlist/address.hpp"
#include "node_client/endpoints.hpp"
#include "node_client/packet_socket.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

constexpr const char* program = "memberlist-agent doctor";

struct DoctorOptions {
    tools::ObserveOptions observe;
    tools::Security security;
    tools::RouteOptions route;
    std::optional<std::size_t> packet_bytes;
    std::string control;          // The path from --control; empty if the option is not given.
    std::uint16_t http_port = 0;  // 0: remote agents are not asked
    std::optional<Duration> heartbeat_timeout;
    bool as_json = false;
    bool has_transport = false;
};

tools::Manual doctor_manual() {
    return {
        .summary = "find out what is wrong with a running cluster",
        .arguments = "[OPTIONS] [TARGET...]",
        .description =
            "Asks one node of a cluster for the list of members, checks each of them, and says what is wrong "
            "and what to do. It finds members that do not answer or are slow, packets that get lost at "
            "random, in one direction or because of their size, members that disagree about who is alive, "
            "duplicate names, "
            "odd incarnations, mixed versions, keys and labels that differ, members that often suspect "
            "healthy ones, full buffers, names that delay an Alertmanager's notifications, and stale or "
            "differing rings of dskit.\n"
            "\n"
            "It works with nodes of HashiCorp memberlist and of this library, and takes a few seconds. It "
            "does not join the cluster or change anything in it. If the cluster may have split, pass one "
            "member from each side, or a name for all. With --transport dskit or alertmanager-tls, it asks "
            "only over streams, "
            "and so does not test the paths between members.\n"
            "\n"
            "Without TARGET, it starts at the agent that runs on this host, and uses that agent's keys, "
            "label, transport and packet size unless options name others. --control does the same for a "
            "TARGET. Without TARGET, the seeds of an agent that is alone are checked, too.",
        .exit_status =
            {"0  no problems were found", "1  there are warnings",
             "2  there are errors, the command line is invalid, or the output could not be written"},
        .examples = {"memberlist-agent doctor", "memberlist-agent doctor 10.0.0.1",
                     "memberlist-agent doctor 10.0.0.1:7946 --keys-file gossip.keys --label blue",
                     "memberlist-agent doctor 10.0.0.1 --json | jq -r '.findings[].problem'"},
    };
}

// Returns why `text` is not an address, or nothing if it is.
std::string check_target(const std::string& text) {
    if (parse_seeds(text)) return {};
    if (is_cloud_query(text)) return std::string("must be ") + cloud_query_advice;
    const bool may_be_part_of_query = text.find('=') != text.npos;
    return "must be HOST[:PORT] with a port from 1 to 65535" +
           (may_be_part_of_query ? "" : tools::but_not(text));
}

void add_options(CLI::App& app, DoctorOptions& options) {
    using namespace tools;
    app.add_option("TARGET", options.observe.targets,
                   "HOST[:PORT] of any member of the cluster (default: the running agent); the default port "
                   "is 7946")
        ->check(check_target);
    app.add_option(
           "--control", options.control,
           "Control socket of the agent whose address, keys and label to use (default: without TARGET, "
           "that of the only agent running)")
        ->type_name("PATH");
    // The other commands accept --http, so this hidden option explains why the doctor does not.
    app.add_option("--http")->group("")->check([](const std::string&) {
        return "HTTP gives out no keys. Pass --control, or a member's address with its key and label";
    });
    add_security_options(app, options.security, KeyUse::both,
                         "Label of the cluster, at most 255 bytes (default: none)");
    add_route_options(app, options.route);
    app.get_option("--transport")->each([&](const std::string&) { options.has_transport = true; });
    // Stop CLI11 from reading the key's environment variable. The running agent's keys take
    // precedence, because a rotation may have replaced the variable's key. Besides, CLI11 would
    // read the variable even for other subcommands.
    app.get_option("--encrypt")->envname("");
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
        "Time to wait for each answer, in ms, s, m or h, from 1ms to 1000000h. A member that answers a "
        "quarter of it later than most is slow (default 2s)");
    add_parsed(
        app, "--udp-buffer-size", "BYTES", parse_packet_bytes,
        [&](std::size_t bytes) { options.packet_bytes = bytes; },
        "Size of the largest packets that the members send (default 1400)");
    add_parsed(
        app, "--heartbeat-timeout", "DURATION", parse_duration,
        [&](Duration time) { options.heartbeat_timeout = time; },
        "Age at which a heartbeat in dskit's rings is stale (default 10m, as in Mimir's Helm chart)");
    add_number(
        app, "--http-port", "PORT", {1, 65'535},
        [&](std::uint64_t port) { options.http_port = static_cast<std::uint16_t>(port); },
        "Port on which the members' agents serve HTTP. They can report how many packets their systems "
        "dropped (default: check this only for members on this host)");
    app.add_flag(
        "--way-back", options.observe.tests_way_back,
        "With --transport dskit or alertmanager-tls: send one packet to one member, to test whether it can "
        "dial this host. If it cannot, its gossip may stall for 10s (default: send no packets)");
    app.add_flag("--json", options.as_json, "Print one JSON object (default: text)");
}

Result<ClusterAccess> ask_for_access(const std::string& control) {
    const auto socket = control.empty() ? find_agent(control_folders()) : Result<std::string>(control);
    if (!socket) return socket.error();
    auto connection = connect_to_agent({*socket});
    if (!connection) return connection.error();
    std::string body;
    const auto status = ask_agent_on({*socket}, *connection, std::string(cluster_access_path), "{}",
                                     [&](std::string_view part) {
                                         body += part;
                                         return true;
                                     });
    if (!status) return status.error();
    if (*status == 200) return parse_cluster_access(body);
    const auto refusal = nlohmann::ordered_json::parse(body, nullptr, false);
    const bool has_reason = refusal.contains("error") && refusal["error"].is_string();
    return Error{Errc::remote_error, has_reason ? refusal["error"].get<std::string>() : "the agent refuses"};
}

void complete_route(const tools::RouteOptions& of_agent, DoctorOptions& options) {
    tools::RouteOptions& route = options.route;
    if (!options.has_transport) route.framing = of_agent.framing;
    if (!route.framing) return;
    route.tls.verifies_clients = route.tls.verifies_clients && of_agent.tls.verifies_clients;
    route.tls.verifies_names = route.tls.verifies_names && of_agent.tls.verifies_names;
    for (const tools::TlsOption& option : tools::tls_options) {
        if ((route.tls.*option.field).empty()) route.tls.*option.field = of_agent.tls.*option.field;
    }
}

// Asks the running agent for the settings that the command line does not give: the target, packet
// size, transport, label and keys.
Result<void> complete_from_agent(DoctorOptions& options) {
    const auto access = ask_for_access(options.control);
    if (!access)
        return Error{
            Errc::invalid_argument,
            access.error().message() + ". Or pass TARGET, a member's address, with its key and label"};
    if (options.observe.targets.empty()) {
        options.observe.targets = {access->address};
        std::ranges::copy(access->unjoined_seeds, std::back_inserter(options.observe.targets));
    }
    if (!options.packet_bytes) options.packet_bytes = access->frame.packet_bytes_max;
    complete_route(access->route, options);
    frame::FrameConfig& frame = options.observe.frame;
    if (!options.security.label) frame.label = access->frame.label;
    if (frame.keyring) return {};
    frame.keyring = access->frame.keyring;
    frame.verify_incoming = access->frame.verify_incoming;
    frame.verify_outgoing = access->frame.verify_outgoing;
    return {};
}

Result<void> complete_from_environment(DoctorOptions& options) {
    const char* const text = std::getenv(tools::key_variable);
    if (options.observe.frame.keyring || text == nullptr) return {};
    if (*text == '\0') {
        tools::complain(program, tools::key_variable + std::string(" is empty, so no key is used"));
        return {};
    }
    const auto key = parse_key(text);
    const auto ring = key ? Keyring::create(*key) : key.error();
    const auto usable = ring ? security::check_cipher() : ring.error();
    if (!usable)
        return Error{Errc::invalid_argument, tools::key_variable + (": " + usable.error().message())};
    options.observe.frame.keyring = *ring;
    return {};
}

// Says so if the firewall of a member on this host was not tested. The doctor's own connections to
// that member bypass the firewall, and it cannot have another member connect instead.
void note_untested_firewall(const tools::Observations& seen) {
    const auto local = std::ranges::find_if(seen.members, &tools::ObservedMember::is_on_this_host);
    if (local == seen.members.end() || tools::outward_addresses(seen).empty()) return;
    tools::complain(program, "not tested: whether other hosts can connect to " + tools::shown(*local) +
                                 "; for that, run the doctor on another member's host");
}

int diagnose(DoctorOptions& options) {
    options.observe.frame = tools::frame_config(options.security);
    const bool uses_agent = options.observe.targets.empty() || !options.control.empty();
    const auto completed = uses_agent ? complete_from_agent(options) : complete_from_environment(options);
    const auto route = completed ? options.route.open(options.observe.tests_way_back) : completed.error();
    if (!route) {
        tools::complain(program, route.error().message());
        return 2;
    }
    if (route->framing && options.observe.tests_way_back)
        tools::complain(program, tools::way_back_warning(*route->framing));
    options.observe.route = *route;
    // Accept answers with any label. While a cluster changes its label, a member may accept ours
    // but answer with a different one.
    options.observe.frame.accept_any_label = true;
    options.observe.packet_bytes = options.packet_bytes.value_or(options.observe.packet_bytes);
    for (const std::string& list : std::exchange(options.observe.targets, {}))
        std::ranges::move(tools::split_seeds(list), std::back_inserter(options.observe.targets));
    tools::Observations seen = tools::observe(options.observe);
    if (options.heartbeat_timeout)
        seen.heartbeat_timeout = *options.heartbeat_timeout / std::chrono::seconds(1);
    if (options.http_port != 0) ask_agents(options.http_port, options.observe.timeout, seen.members);
    const auto findings = tools::diagnose(seen);
    if (options.as_json) {
        tools::print_line(tools::report_json(seen, findings));
    } else {
        for (const std::string& line : tools::report_lines(seen, findings)) tools::print_line(line);
        if (findings.empty()) note_untested_firewall(seen);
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
        const int code =
            tools::run_tool(program, [&] { return static_cast<tools::ExitCode>(diagnose(*options)); });
        return tools::output_error() ? 2 : code;
    };
}

}  // namespace memberlist::agent
