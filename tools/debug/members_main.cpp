// memberlist-debug-members: lists the members of a cluster without joining it.
#include <unistd.h>

#include <cstdlib>
#include <ctime>

#include "base/advice.hpp"
#include "cli/command_line.hpp"
#include "cli/route_options.hpp"
#include "cli/security_options.hpp"
#include "debug/member_list.hpp"
#include "debug/ring_list.hpp"
#include "node_client/endpoints.hpp"
#include "node_client/examination.hpp"
#include "node_client/other_transport.hpp"
#include "node_client/stream_exchange.hpp"
#include "text/text_codec.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {
namespace {

constexpr const char* program = "memberlist-debug-members";

struct MembersOptions {
    Security security;
    RouteOptions route;
    std::string target;
    bool json = false;
    bool shows_rings = false;
    Duration timeout = std::chrono::seconds(10);
};

void add_options(CLI::App& app, MembersOptions& options) {
    app.add_option("TARGET", options.target,
                   "HOST[:PORT] of any member of the cluster (required); the default port is 7946")
        ->required();
    app.add_flag("--json", options.json, "Print one JSON line per member or instance (default: a table)");
    add_parsed(
        app, "--timeout", "DURATION", parse_duration, [&](Duration time) { options.timeout = time; },
        "Time to wait for the answer, in ms, s, m or h, from 1ms to 1000000h (default 10s)");
    add_security_options(app, options.security, KeyUse::both,
                         "Label of the cluster, at most 255 bytes (default: none)");
    add_route_options(app, options.route);
    app.add_flag("--rings", options.shows_rings,
                 "With --transport dskit: print the hash rings. A share is that of all keys, within the "
                 "instance's zone (default: print the members)");
}

Manual members_manual() {
    return {
        .summary = "list the members of a memberlist cluster",
        .arguments = "[OPTIONS] TARGET",
        .description =
            "Asks one node of a cluster of HashiCorp memberlist, or of this library, for all members that it "
            "knows, and prints their names, addresses, states, incarnations, protocol versions and metadata. "
            "It also works with Serf, Consul and Nomad clusters.\n"
            "\n"
            "It does not join the cluster: it sends a push/pull without members, as nodes do with each "
            "other, "
            "and the node answers with its own list. Members that have failed or left are listed until the "
            "node forgets them.\n"
            "\n"
            "On a terminal, states are colored, unless the environment variable NO_COLOR is set.",
        .exit_status = {"0  the members were listed",
                        "1  the node did not answer, or the output could not be written",
                        "2  the command line is invalid, or the host name has no address"},
        .examples = {"memberlist-debug-members 10.0.0.1",
                     "memberlist-debug-members 10.0.0.1:8301 --keys-file keys",
                     "memberlist-debug-members 10.0.0.1 --transport dskit --rings",
                     "memberlist-debug-members 10.0.0.1 --label blue --json | jq -r 'select(.state == "
                     "\"dead\").name'"},
    };
}

bool wants_color() {
    const char* const no_color = std::getenv("NO_COLOR");
    return isatty(STDOUT_FILENO) == 1 && (no_color == nullptr || *no_color == '\0');
}

Result<std::vector<std::string>> lines_for(const wire::StreamMessage& answer, const MembersOptions& options) {
    const auto* state = std::get_if<wire::PushPull>(&answer);
    if (state == nullptr) return Error{Errc::malformed_message, "received an unexpected kind of answer"};
    if (!options.shows_rings)
        return options.json ? member_lines(*state) : member_table(*state, wants_color());
    const auto rings = transports::read_rings(state->user_state);
    if (!rings) return rings.error();
    if (!options.json) {
        for (const std::string& note : ring_notes(*rings)) complain(program, note);
    }
    return (options.json ? ring_lines : ring_tables)(*rings, std::time(nullptr));
}

// Returns the advice for a node that has accepted our connection, but has sent no list.
std::string advice_on_settings(const Contact& contact, const std::error_code& failure) {
    if (may_answer_pings(stream_answer(failure, true), failure)) {
        const Evidence pings = examine(contact, "").evidence;
        if (pings.stream == StreamAnswer::understood || pings.answers_packets == true)
            return "the node answers pings, so our settings fit; look at its log, and at any proxy in "
                   "between";
    }
    std::string advice = "check --keys-file or --encrypt, and --label and --transport";
    if (failure == Errc::timed_out)
        advice += "; a link in between may also drop large packets: check its MTU";
    return advice;
}

ExitCode list_members(const MembersOptions& options, asio::io_context& io,
                      const std::vector<SocketAddress>& addresses, const Route& route) {
    Result<std::vector<std::string>> lines = Error{Errc::timed_out, "no answer in time"};
    bool is_connected = false;
    bool is_answered = false;
    auto config = frame_config(options.security);
    config.limits.accept_states_of(tool_state_bytes_max);
    StreamExchange::Handlers handlers;
    handlers.request = [&](const SocketAddress&) {
        is_connected = true;
        Bytes message;
        wire::encode_push_pull_header(false, 0, 0, message);
        return message;
    };
    handlers.on_answer = [&](const wire::StreamMessage& answer) {
        is_answered = std::holds_alternative<wire::PushPull>(answer);
        lines = lines_for(answer, options);
    };
    handlers.on_failure = [&](const Error& why) { lines = why; };
    std::make_shared<StreamExchange>(io, config, std::move(handlers), route)
        ->start(addresses, options.timeout);
    io.run();
    if (lines) {
        for (const std::string& line : *lines) print_line(line);
        return ExitCode::success;
    }
    const Error& why = lines.error();
    std::string advice;
    if (!is_answered && why.code == Errc::limit_exceeded)
        advice = "that is a limit of this tool, which reads states of up to 256 MiB";
    if (advice.empty() && !is_answered && (is_connected || route.tls) && may_be_other_transport(why.code))
        advice = other_transport(addresses, config, route, options.timeout);
    if (why.code == Errc::not_encrypted)
        advice = "the node sends plain text: it has no key, or does not use one yet, so ask it without a key";
    // Suggest checking the key and the label only if we got a connection, because they cannot make
    // connecting fail.
    if (advice.empty() && is_connected && !is_answered && !transports::is_tls_failure(why.code)) {
        const Duration timeout = std::min<Duration>(options.timeout, examination_timeout_max);
        advice = advice_on_settings({addresses.front(), config, route, timeout}, why.code);
    }
    if (const std::string port = port_advice(addresses.front().port); !port.empty() && !is_answered)
        advice += (advice.empty() ? "" : "; ") + port;
    complain(program, options.target + ": " + why.message() + (advice.empty() ? "" : "; " + advice));
    return ExitCode::failure;
}

ExitCode run(const MembersOptions& options) {
    auto route = options.route.open(false);
    if (options.shows_rings && options.route.framing != transports::Framing::dskit)
        route = Error{Errc::invalid_argument, "--rings needs --transport dskit"};
    if (!route) {
        complain(program, route.error().message());
        return ExitCode::usage;
    }
    asio::io_context io;
    const auto addresses = resolve_nodes(options.target, default_port(route->framing));
    if (addresses) return list_members(options, io, *addresses, *route);
    complain(program, "TARGET: " + addresses.error().message());
    return ExitCode::usage;
}

}  // namespace
}  // namespace memberlist::tools

int main(int argc, char** argv) {
    using namespace memberlist::tools;
    return run_tool<MembersOptions>({program, members_manual, add_options, run}, argc, argv);
}
