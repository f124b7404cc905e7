#include "agent/run/run_serf.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <fstream>

#include "agent/events/event_handlers.hpp"
#include "agent/events/log_history.hpp"
#include "agent/node/consul_watch.hpp"
#include "agent/node/reachability_answers.hpp"
#include "agent/node/readiness.hpp"
#include "agent/options/json_files.hpp"
#include "agent/rpc/rpc_server.hpp"
#include "agent/run/startup.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/worker.hpp"

namespace memberlist::agent {

namespace {

Duration stop_timeout(const SerfOptions& options) {
    // Serf's leave, memberlist's, and the time in which this node still answers.
    const Duration leave =
        2 * options.broadcast_timeout + options.leave_propagate_delay + std::chrono::seconds(2);
    return leave + output_timeout + (options.handlers.empty() ? Duration::zero() : options.handler_grace);
}

serf::Config serf_config(const Options& options) {
    const serf::Config& settings = options.serf;
    serf::Config config = settings;
    config.node = options.config;
    if (!options.serf.keyring_file.empty())
        config.save_keys = [path = options.serf.keyring_file](const std::vector<Bytes>& keys) {
            return write_keyring_file(path, keys);
        };
    return config;
}

// Clients may want to see more of the log than standard error does.
void keep_log(LogHistory& log, Config& config) {
    const LogLevel shown = std::exchange(config.log_level, std::min(config.log_level, LogLevel::debug));
    config.log = log.keep([shown, next = std::move(config.log)](const LogRecord& record) {
        if (record.level >= shown) next(record);
    });
    log.note("agent: Serf agent starting");
}

// Returns null without --rpc.
Result<std::unique_ptr<RpcServer>> open_rpc(const SerfOptions& options) {
    if (options.rpc.empty()) return std::unique_ptr<RpcServer>();
    rlimit files{.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
    ::getrlimit(RLIMIT_NOFILE, &files);  // the node's streams may take half of them
    const auto clients = std::min<rlim_t>(RpcServer::usual_clients_max, files.rlim_cur / 4);
    auto server = RpcServer::open(options.rpc, !options.rpc_key.empty(), clients);
    if (!server)
        return Error{Errc::invalid_argument, "--rpc " + options.rpc + ": " + server.error().message()};
    return server;
}

Controlled controlled(const serf::Serf& serf, const Options& options, LogHistory& log,
                      AgentProcess& process) {
    return {.list = serf.memberlist(),
            .keyring = options.config.keyring,
            .serf = serf,
            .tags_file = options.serf.tags_file,
            .is_in_consul = options.serf.consul.is_on,
            .handlers = options.serf.handlers,
            .log = &log,
            .events = &process.feed,
            .peers = process.peers.get(),
            .peer_list = &process.peer_list,
            .metrics = process.metrics.get(),
            .why_not_ready = [&process] { return process.readiness.obstacle(); }};
}

// Serf does not say who suspects whom. Returns a handler for memberlist's own events.
auto suspicion_reporter(AgentProcess& process) {
    return [&process](const Memberlist& list, const Event& event) {
        const bool is_suspicion = std::holds_alternative<NodeSuspected>(event) ||
                                  std::holds_alternative<NodeUnreachable>(event) ||
                                  std::holds_alternative<NodeRefuted>(event);
        if (!is_suspicion) return;
        const std::size_t members = list.member_count();
        process.events.print(event, members);
        process.feed.on_event(event, members);
    };
}

// Waits until there is a reason to stop.
StopCause wait_until_stopped(const serf::Serf& serf, const Options& options, AgentProcess& process) {
    const auto reread = [&] {
        if (!options.serf.keyring_file.empty())
            return complain(
                "SIGHUP: --keyring-file is not read again; change the keys with the command keys");
        if (options.keys_file.empty())
            return complain("SIGHUP: there is nothing to read again without --keys-file");
        reread_keys(options, process.events);
    };
    const auto workers = start_reporting(serf.memberlist(), options, process, reread);
    const StopCause cause = process.stop_request->wait();
    process.readiness.on_leave();
    return cause;
}

// The snapshot counts an event as seen once it is queued. A snapshot's last clock holds, so with
// this line the next run gets the events from `time` on from the other members.
void rewind_snapshot(const std::string& path, serf::LamportTime time) {
    std::ofstream file(path, std::ios::app);
    file << "event-clock: " << std::max<serf::LamportTime>(time, 1) - 1 << '\n' << std::flush;
    if (!file) complain("--snapshot " + path + ": cannot note the events that were not handled");
}

// Handlers may need the node and its RPC, so these wait for them. The shutdown reports the events
// that were still being coalesced, and ends what clients and other threads wait for.
void shut_down(serf::Serf& serf, EventHandlers& handlers, const SerfOptions& options) {
    const auto end = std::chrono::steady_clock::now() + options.handler_grace;
    handlers.wait_until_idle(end);
    serf.shutdown();
    handlers.wait_until_idle(end);
    if (const auto unhandled = handlers.stop(); unhandled && !options.snapshot.empty())
        rewind_snapshot(options.snapshot, *unhandled);
}

// Reports no further events. A client of the control socket may already wait for the node.
ExitCode refuse_to_serve(const serf::Serf& serf, const Error& error, const Options& options) {
    Memberlist(serf.memberlist()).shutdown();
    return refuse(error, options);
}

}  // namespace

ExitCode run_serf(Options options) {
    AgentProcess process(options, stop_timeout(options.serf));
    if (const auto saved = save_node_id(options.serf.consul); !saved) return refuse(saved.error(), options);
    LogHistory log;
    keep_log(log, options.config);
    EventHandlers handlers(options.serf.handlers, options.serf.handler_timeout,
                           {options.config.log, options.config.log_level, options.config.name},
                           *process.metrics);
    std::atomic<bool> has_lost_name{false};
    std::atomic<bool> has_left{false};
    auto rpc = open_rpc(options.serf);
    if (!rpc) return refuse(rpc.error(), options);

    serf::Config config = serf_config(options);
    config.node.on_event = suspicion_reporter(process);
    ReachabilityAnswers reachability;
    config.on_event = [&](const serf::Serf& serf, const serf::Event& event) {
        if (reachability.handle(serf, event)) return;
        const std::size_t members = serf.memberlist().member_count();
        process.events.print(event, members);
        process.feed.on_event(event, members);
        process.readiness.on_event(event, members);
        process.peers->on_event(event);
        log.note(event);
        handlers.handle(serf, event);
        if (*rpc != nullptr) (*rpc)->on_event(event);
        if (!std::holds_alternative<serf::NameLost>(event)) return;
        has_lost_name = true;
        process.stop_request->on_signal();
    };
    auto serf = serf::Serf::create(std::move(config));
    if (!serf) return refuse(serf.error(), options);
    Result<void> left;
    {
        const Controlled node = controlled(*serf, options, log, process);
        const auto control = open_control(options, node);
        if (!control) return refuse_to_serve(*serf, control.error(), options);
        const auto http = open_http(options, node);
        if (!http) return refuse_to_serve(*serf, http.error(), options);
        const auto stop = [&] {
            has_left = true;
            process.stop_request->on_signal();
        };
        if (*rpc != nullptr)
            (*rpc)->serve({node, options.serf.rpc_key, stop, address_form_for(options.config)});
        process.events.print_listening(options.config.name, serf->memberlist().bound_address());
        report_ready();
        std::jthread consul;
        if (options.serf.consul.is_on)
            consul = start_worker(
                [&](const std::stop_token& token) { watch_consul(token, *serf, process.events); });
        const bool leaves = options.leaves_after(wait_until_stopped(*serf, options, process));
        consul.request_stop();
        if (leaves && !has_lost_name && !has_left) left = serf->leave();
        shut_down(*serf, handlers, options.serf);
        rpc->reset();
    }
    const ExitCode code = finish(process, left);
    return has_lost_name ? ExitCode::failure : code;
}

}  // namespace memberlist::agent
