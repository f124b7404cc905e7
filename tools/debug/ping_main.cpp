// memberlist-debug-ping: ping(8) for memberlist nodes.
#include <asio/signal_set.hpp>
#include <csignal>
#include <future>
#include <limits>

#include "base/advice.hpp"
#include "cli/command_line.hpp"
#include "cli/route_options.hpp"
#include "cli/security_options.hpp"
#include "debug/ping_advice.hpp"
#include "debug/pinger.hpp"
#include "memberlist/text.hpp"
#include "node_client/cause_text.hpp"
#include "node_client/endpoints.hpp"
#include "node_client/examination.hpp"
#include "node_client/other_transport.hpp"
#include "node_client/packet_socket.hpp"
#include "node_client/ping_padding.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

constexpr const char* program = "memberlist-debug-ping";

struct PingOptions {
    Security security;
    RouteOptions route;
    std::string target;
    std::string via;
    std::string node;
    bool tcp = false;
    bool json = false;
    std::uint32_t count = 0;       // 0: no limit
    std::size_t packet_bytes = 0;  // 0: no padding
    Duration interval = 1s;
    Duration timeout = 2s;

    // With a transport other than UDP, the node answers a packet by dialing us, which can stall the
    // node (packet_socket.hpp). So pings then use streams, except for --indirect, which needs a
    // packet.
    bool uses_streams() const { return tcp || (route.framing && via.empty()); }
    bool makes_node_dial() const { return route.framing && !via.empty(); }
};

// Adds an option for a time, and its short form of ping(8), which also takes plain seconds.
void add_time(CLI::App& app, const std::string& name, const std::string& short_name, Duration& time,
              const std::string& help, const std::string& preset) {
    const auto store = [&time](Duration given) { time = given; };
    auto* option = add_parsed(app, name, "DURATION", parse_duration, store,
                              help + ", in ms, s, m or h, from 1ms to 1000000h (default " + preset + ")");
    add_parsed(app, short_name, "SECONDS", parse_seconds_or_duration, store,
               "In place of " + name + ", and also in plain seconds, such as 0.2 (default " + preset + ")")
        ->excludes(option);
}

void add_options(CLI::App& app, PingOptions& options) {
    app.add_option("TARGET", options.target, "HOST[:PORT] of the node (required); the default port is 7946")
        ->required();
    app.add_option("--node", options.node,
                   "Name of the node; a node with another name does not answer (default: any name)")
        ->type_name("NAME");
    auto* tcp = app.add_flag("--tcp", options.tcp,
                             "Ping over TCP, with one connection per ping; times include connecting "
                             "(default: UDP packets, if the transport has them)");
    auto* indirect =
        app.add_option(
               "--indirect", options.via,
               "Ask the node at this address to ping the target, as a node does when its own ping fails; "
               "not with --tcp (default: ping directly)")
            ->type_name("HOST[:PORT]")
            ->excludes(tcp);
    add_number(
        app, "-c,--count", "N", {1, std::numeric_limits<std::uint32_t>::max()},
        [&](std::uint64_t count) { options.count = static_cast<std::uint32_t>(count); },
        "Stop after this many pings (default: no limit)");
    add_number(
        app, "-s,--size", "BYTES", {1, padded_packet_bytes_max},
        [&](std::uint64_t bytes) { options.packet_bytes = static_cast<std::size_t>(bytes); },
        "Pad each ping to a packet of this size, without the IP and UDP headers; nodes send up to 1400 bytes "
        "by default. No ping gets smaller, and answers are not padded; not with --indirect (default: no "
        "padding)")
        ->excludes(indirect);
    add_time(app, "--interval", "-i", options.interval, "Time between pings", "1s");
    add_time(app, "--timeout", "-W", options.timeout, "Time to wait for an answer", "2s");
    app.add_flag("--json", options.json, "Print a JSON object per line (default: text)");
    add_security_options(app, options.security, KeyUse::both,
                         "Label of the cluster, at most 255 bytes (default: none)");
    add_route_options(app, options.route);
}

Manual ping_manual() {
    return {
        .summary = "ping a memberlist node",
        .arguments = "[OPTIONS] TARGET",
        .description =
            "Sends the pings with which nodes of HashiCorp memberlist, or of this library, probe each other. "
            "Prints a line for each answer with its sequence number, its round-trip time and its payload: "
            "the network coordinate of a Serf node, or else the bytes. Stops on SIGINT, on SIGTERM or after "
            "--count, and prints the loss and the minimum, mean, maximum and standard deviation of the round "
            "trips. It does not join the cluster. A node adds its queued gossip to its answers, so a short "
            "--interval uses up gossip that was meant for the members.\n"
            "\n"
            "A node silently drops a ping that it cannot decrypt, that has a different label, or that is "
            "addressed to another name. So if no ping is answered, a few more over TCP and UDP look for the "
            "cause, which goes to standard error. They can take a few seconds, and do not count as answers. "
            "With --indirect, a nack means that the relaying node got no answer within its own probe "
            "timeout.\n"
            "\n"
            "With --transport dskit or alertmanager-tls, pings go over streams. Only --indirect sends "
            "packets, which the relaying node answers by dialing this host. That can stall the node, so the "
            "first ping without an answer is the last. An Alertmanager keeps one descriptor for each run "
            "with --indirect.",
        .exit_status = {"0  at least one ping was answered",
                        "1  no ping was answered, or the output could not be written",
                        "2  the command line is invalid, or a host name has no address"},
        .examples =
            {"memberlist-debug-ping 10.0.0.1:7946 -c 5", "memberlist-debug-ping 10.0.0.1:7946 -c 50 -i 0.2",
             "memberlist-debug-ping 10.0.0.1:7946 -c 5 -s 1400",
             "memberlist-debug-ping 10.0.0.1:7946 --node db-1 --keys-file keys --label blue --interval 200ms",
             "memberlist-debug-ping 10.0.0.1:7946 --tcp -c 5 --timeout 500ms",
             "memberlist-debug-ping 10.0.0.1:7946 --indirect 10.0.0.2:7946"},
    };
}

// Sends a ping at each interval, times out unanswered pings, and stops `io` after the last one.
class Schedule {
public:
    Schedule(asio::io_context& io, const PingOptions& options, Pinger& pinger, PingReport& report)
        : io_(io), options_(options), pinger_(pinger), report_(report), next_(io) {
        next_.expires_after(Duration::zero());
        report_.on_settled([this] { on_settled(); });
    }

    void send_next() {
        const std::uint32_t seq_no = ++last_seq_no_;
        pinger_.send(seq_no, options_.timeout);
        const auto timeout = std::make_shared<asio::steady_timer>(io_, options_.timeout);
        timeout->async_wait([this, timeout, seq_no](std::error_code) { report_.on_timeout(seq_no); });
        if (output_error()) return io_.stop();
        if (!has_sent_all() && !options_.makes_node_dial()) schedule_next();
    }

private:
    void schedule_next() {
        next_.expires_at(next_.expiry() + options_.interval);
        next_.async_wait([this](std::error_code canceled) {
            if (!canceled) send_next();
        });
    }

    bool has_sent_all() const { return options_.count != 0 && last_seq_no_ >= options_.count; }

    void on_settled() {
        if (has_sent_all() || output_error()) return io_.stop();
        // If the node cannot dial us or the target, each packet stalls it again. So send the next
        // ping only if all earlier ones were answered.
        if (options_.makes_node_dial()) report_.were_all_answered() ? schedule_next() : io_.stop();
    }

    asio::io_context& io_;
    const PingOptions& options_;
    Pinger& pinger_;
    PingReport& report_;
    asio::steady_timer next_;
    std::uint32_t last_seq_no_ = 0;
};

std::string headline(const PingOptions& options, const PingTarget& target) {
    std::string line = "PING " + target.address.to_string();
    if (!target.node.empty()) line += " node " + render_text(target.node, name_bytes_shown, TextForm::quoted);
    line += " over " + std::string(options.tcp ? "tcp" : transport_name(target.route.framing));
    if (target.via) line += " through " + target.via->to_string();
    if (options.security.label)
        line += ", label " + render_text(*options.security.label, name_bytes_shown, TextForm::quoted);
    if (!options.security.keys.empty()) line += ", encrypted";
    if (target.packet_bytes > 0) line += ", padded up to " + std::to_string(target.packet_bytes) + " bytes";
    return line;
}

// Finds out why no ping is answered, and says so on standard error. Blocks for a few seconds.
// Returns false if it finds no fault, because the node answers.
bool report_cause(const PingOptions& options, const PingTarget& target) {
    const Contact contact{.address = target.via.value_or(target.address),
                          .frame = frame_config(options.security),
                          .route = target.route,
                          .timeout = std::min<Duration>(options.timeout, examination_timeout_max)};
    const auto [evidence, error] = examine(contact, target.via ? "" : target.node);
    const std::string port = port_advice(contact.address.port);
    if (!port.empty() && evidence.stream != StreamAnswer::understood)
        complain(program, "Note that " + port + ".");
    if (is_listening(evidence.stream) && evidence.stream != StreamAnswer::understood) {
        const std::string advice =
            other_transport({contact.address}, contact.frame, contact.route, contact.timeout);
        if (!advice.empty()) {
            complain(program, options.target + ": " + advice);
            return true;
        }
    }
    const Cause cause = cause_of(evidence);
    if (cause == Cause::none) return false;
    const Explanation explanation = explain_cause(cause, contact.address.to_string(), error);
    complain(program, explanation.problem);
    complain(program, explanation.advice);
    return true;
}

// Says what may explain the `unanswered` pings if report_cause() has found no fault.
void advise(const PingOptions& options, std::uint64_t unanswered) {
    const std::string advice = advice_on({unanswered, options.packet_bytes, options.uses_streams()});
    if (options.via.empty() && !advice.empty()) complain(program, advice);
}

ExitCode ping(asio::io_context& io, const PingOptions& options, const PingTarget& target) {
    const auto config = frame_config(options.security);
    PingReport report(options.target, options.json);
    std::unique_ptr<Pinger> pinger;
    if (options.makes_node_dial() && target.route.framing)
        complain(program,
                 way_back_warning(*target.route.framing) + ". The first ping without an answer is the last");
    if (options.uses_streams()) {
        pinger = make_stream_pinger(io, config, target, report);
    } else {
        auto made = make_packet_pinger(io, config, target, report);
        if (!made) {
            complain(program, options.target + ": " + made.error().message());
            report_cause(options, target);
            return ExitCode::failure;
        }
        pinger = std::move(*made);
    }
    asio::signal_set signals(io, SIGINT, SIGTERM);
    bool is_interrupted = false;
    signals.async_wait([&](std::error_code, int) {
        is_interrupted = true;
        io.stop();
    });
    if (!options.json) print_line(headline(options, target));
    if (output_error()) return ExitCode::failure;
    Schedule schedule(io, options, *pinger, report);
    schedule.send_next();
    // If no ping is answered, report the likely cause after a few seconds, because pinging may go
    // on for long. The diagnosis blocks, so it runs on another thread and does not distort the
    // round-trip times.
    std::future<bool> early_report;
    asio::steady_timer patience(io, options.timeout + 3s);
    patience.async_wait([&](std::error_code) {
        if (report.was_answered()) return;
        early_report = std::async(std::launch::async, [&, unanswered = report.settled()] {
            const bool has_cause = report_cause(options, target);
            // With --count, the advice waits for the end, when more pings support it.
            if (!has_cause && options.count == 0) advise(options, unanswered);
            return has_cause;
        });
    });
    io.run();
    signals.clear();
    report.print_statistics();
    if (report.was_answered()) return ExitCode::success;
    if (is_interrupted && !early_report.valid()) return ExitCode::failure;
    const bool has_cause = early_report.valid() ? early_report.get() : report_cause(options, target);
    if (!has_cause) advise(options, report.settled());
    return ExitCode::failure;
}

// Resolves TARGET or --indirect. Port 0 is invalid, because no node can answer from it.
Result<SocketAddress> resolve_peer(const std::string& text, const Route& route) {
    const auto parts = HostPort::parse(text);
    const bool is_port_at_fault =
        parts ? parts->port == 0 : HostPort::parse(text.substr(0, text.rfind(':'))).has_value();
    if (is_port_at_fault && !is_cloud_query(text))
        return Error(Errc::invalid_argument, "'" + text + "': the port must be a number from 1 to 65535");
    const auto addresses = resolve_nodes(text, default_port(route.framing));
    if (!addresses) return addresses.error();
    return addresses->front();
}

ExitCode run(const PingOptions& options) {
    asio::io_context io;
    const auto route = options.route.open(options.makes_node_dial());
    if (!route) {
        complain(program, route.error().message());
        return ExitCode::usage;
    }
    PingTarget target;
    target.route = *route;
    target.node = options.node;
    target.packet_bytes = options.packet_bytes;
    const auto address = resolve_peer(options.target, *route);
    if (!address) {
        complain(program, "TARGET: " + address.error().message());
        return ExitCode::usage;
    }
    target.address = *address;
    if (!options.via.empty()) {
        const auto via = resolve_peer(options.via, *route);
        if (!via) {
            complain(program, "--indirect: " + via.error().message());
            return ExitCode::usage;
        }
        target.via = *via;
    }
    return ping(io, options, target);
}

}  // namespace
}  // namespace memberlist::tools

int main(int argc, char** argv) {
    using namespace memberlist::tools;
    return run_tool<PingOptions>({program, ping_manual, add_options, run}, argc, argv);
}
