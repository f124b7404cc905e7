#include "agent/run/run.hpp"

#include "agent/node/consul_hints.hpp"
#include "agent/node/test_traffic.hpp"
#include "agent/options/keys_file.hpp"
#include "agent/options/option_sources.hpp"
#include "agent/options/protection.hpp"
#include "agent/run/agent_node.hpp"
#include "agent/run/servers.hpp"
#include "agent/system/user_signals.hpp"
#include "agent/system/worker.hpp"
#include "base/advice.hpp"

namespace memberlist::agent {

namespace {

// Time for the last events to be written.
constexpr std::chrono::seconds output_timeout{1};

void warn_about_permissions(const std::string& option, const std::string& file, const char* secret) {
    if (!file.empty() && is_open_to_everyone(file))
        complain(option + ' ' + file + ": every user of this host can read or change the " + secret +
                 "; run 'chmod 600' on the file");
}

// Returns the text of an error at startup. Where the library names a field of its configuration,
// the text names the option that the user has given.
std::string explain_refusal(const Error& error, const Options& options) {
    std::string text = error.message();
    if (error.code == Errc::bind_failed) {
        if (text.ends_with(advertise_advice)) return text + " with --advertise";
        return options.sources.origin_of("--bind", options.config.bind_host) + ": " +
               explain_bind_failure(error, options);
    }
    constexpr std::string_view prefix = config_error_prefix;
    if (!text.starts_with(prefix)) return text;
    const std::string field = field_in(text.substr(prefix.size()));
    // One configuration error may quote another, so remove the repeated prefix.
    if (const std::size_t again = text.find(prefix, 1); again != text.npos) text.erase(again, prefix.size());
    return options.option_behind(field) + ": " + text.substr(prefix.size());
}

ExitCode refuse(const Error& error, const Options& options) {
    complain(explain_refusal(error, options), LogLevel::error);
    const bool is_bad_input = error.code == Errc::invalid_argument || error.code == Errc::bind_failed;
    return is_bad_input ? ExitCode::bad_input : ExitCode::failure;
}

// Sets up the log before the signal thread, because that thread logs.
std::shared_ptr<StopRequest> start_log_and_signals(Options& options, const std::atomic<LogLevel>& level) {
    options.config.log =
        [&level, print = error_log(options.log_format, options.config.name)](const LogRecord& record) {
            if (record.level >= level) print(record);
        };
    // A running node's log level cannot change, but a reload on SIGHUP may lower the agent's. So
    // let the node log from debug, the lowest level that it uses, and filter in the sink above.
    if (!options.sources.paths.empty())
        options.config.log_level = std::min(options.config.log_level, LogLevel::debug);
    block_stop_signals();
    auto stop_request = std::make_shared<StopRequest>();
    // The signal thread enforces a deadline of its own, because the leave timeout runs on the
    // engine's thread, which may have stalled.
    const Duration stop_timeout = options.serf.is_on ? serf_stop_timeout(options) : plain_leave_timeout;
    watch_stop_signals(stop_request, stop_timeout + output_timeout + std::chrono::seconds(2));
    return stop_request;
}

void reread_keys(const Options& options, KeysFile& file, EventPrinter& events) {
    warn_about_permissions("--keys-file", options.keys_file, "keys");
    const std::string option = "--keys-file " + options.keys_file;
    if (const auto read = file.reread(); !read) return complain(option + ": " + read.error().message());
    if (!file.has_keys_of_ring())
        complain(option +
                 " has not changed, so the keys that commands have set stay; write them to the file "
                 "before the agent restarts");
    events.print_keys(file.keys_in_ring());
}

void reload_config(AgentNode& node, const CommandContext& context, const Options& options,
                   AgentProcess& process) {
    const auto fresh = reread_config(options.sources);
    if (const auto used = fresh ? node.reconfigure(context, *fresh) : fresh.error(); !used)
        return complain("SIGHUP: keeping the previous configuration: " + used.error().message(),
                        LogLevel::error);
    process.log_level = fresh->config.log_level;
    Logger(options.config.log, LogLevel::info, options.config.name)
        .info(options.serf.is_on ? "SIGHUP: reloaded the tags, the handlers and the log level"
                                 : "SIGHUP: reloaded the log level");
}

void reread_certificates(const Options& options) {
    if (const auto read = options.route.tls->reload(); !read)
        return complain("SIGHUP: keeping the previous certificates: " + read.error().message(),
                        LogLevel::error);
    Logger(options.config.log, LogLevel::info, options.config.name).info("SIGHUP: reloaded the certificates");
}

void reload(AgentNode& node, const CommandContext& context, const Options& options, AgentProcess& process) {
    if (!options.sources.paths.empty()) {
        reload_config(node, context, options, process);
    } else if (!options.serf.keyring_file.empty()) {
        complain("SIGHUP: --keyring-file is not read again; change the keys with the command keys");
    } else if (options.meta_file.empty() && options.keys_file.empty() && options.serf.tags_file.empty() &&
               !options.route.tls) {
        complain(std::string("SIGHUP: there is nothing to read again without --config, ") +
                 (options.serf.is_on ? "--tags-file" : "--meta-file") + " or --keys-file");
    }
    node.reload(context);
    if (process.keys_file) reread_keys(options, *process.keys_file, process.events);
    if (options.route.tls) reread_certificates(options);
}

// Works until there is a reason to stop, then leaves the cluster.
ExitCode serve_until_stopped(AgentNode& node, const CommandContext& context, const Options& options,
                             AgentProcess& process) {
    const Memberlist& list = context.list;
    const auto print_stats = [&] { process.events.print_stats(list.stats(), *process.metrics); };
    const auto print_report = [&] {
        for (const Node& member : list.snapshot().copies()) process.events.print_member(member);
        print_stats();
    };
    std::vector<std::jthread> workers = node.serve(context);
    process.events.print_listening(options.config.name, list.bound_address());
    report_ready();
    workers.push_back(start_worker([&](const std::stop_token& stop) {
        follow_user_signals(
            stop, [&] { reload(node, context, options, process); }, print_report);
    }));
    if (const auto every = options.stats_every)
        workers.push_back(start_worker([&, pause = *every](const std::stop_token& stop) {
            while (pause_for(stop, pause)) print_stats();
        }));

    const bool leaves = options.leaves_after(process.stop_request->wait());
    process.readiness.on_leave();
    for (std::jthread& worker : workers) worker.request_stop();
    const auto left = leaves ? node.leave() : Result<void>();
    if (options.stats_every) print_stats();
    const ExitCode code = node.shut_down();
    if (left) return code;
    complain("could not leave the cluster: " + left.error().message());
    return ExitCode::failure;
}

}  // namespace

AgentProcess::AgentProcess(Options& options)
    : log_level(options.config.log_level),
      stop_request(start_log_and_signals(options, log_level)),
      events({options.event_format, options.payload_bytes}),
      feed(1'000, options.payload_bytes),
      readiness(!options.config.seeds.empty() &&
                (!options.is_given("founding_delay") || options.config.founding_delay == Duration::zero())),
      peer_list(options.config, PeerList::usual_timeout, options.route),
      log_(options.config.log, options.config.log_level, options.config.name) {
    events.await_listening();
    if (!options.keys_file.empty()) keys_file.emplace(options.keys_file, options.config.keyring);
    warn_about_permissions("--keys-file", options.keys_file, "keys");
    warn_about_permissions("--keyring-file", options.serf.keyring_file, "keys");
    warn_about_permissions("--http-token-file", options.http.token_file, "token");
    warn_about_permissions("--rpc-auth-file", options.serf.rpc_key_file, "key");
    warn_about_permissions("--tls-key", options.route_options.tls.key_file, "key");
    warn_about_permissions("--tls-client-key", options.route_options.tls.client_key_file, "key");
    for (const std::string& warning : options.sources.warnings) complain(warning);
    if (!options.http.address.empty()) feed.keep_history();
    options.config.metrics = metrics;
    if (!options.refuse_merge.empty())
        options.config.admission = std::make_shared<RefuseAll>(options.config.name, options.refuse_merge);
}

bool AgentProcess::is_own_seed(const SeedsTried* tried) {
    if (tried == nullptr || !has_found_only_itself(tried->summary)) return false;
    if (!has_noted_own_seed_.exchange(true))
        log_.info("this node is its own only seed, and waits for others to join it");
    return true;
}

CommandContext AgentProcess::control(const Memberlist& list, const Options& options) {
    return {.list = list,
            .keyring = options.config.keyring,
            .events = &feed,
            .peers = peers.get(),
            .peer_list = &peer_list,
            .metrics = metrics.get(),
            .metrics_prefix = options.http.metrics_prefix,
            .why_not_ready = [this] { return readiness.obstacle(); }};
}

ExitCode run_agent(Options options) {
    AgentProcess process(options);
    if (const auto safe = check_protection(options); !safe) return refuse(safe.error(), options);
    if (!options.sources.empty_key.empty())
        complain(options.sources.empty_key + " is empty, so this node does not encrypt");
    if (const auto usable = check_servers(options); !usable) return refuse(usable.error(), options);
    const auto node =
        options.serf.is_on ? make_serf_node(options, process) : make_plain_node(options, process);
    auto context = node->start();
    if (!context) return refuse(context.error(), options);
    process.readiness.require([list = context->list] {
        return std::string(list.is_ready() ? "" : "the node has not joined its seeds yet; its log says why");
    });
    const auto control = open_control(options, *context);
    const auto http = control ? open_http(options, *context) : control.error();
    if (!http) {
        // Shut the node down first: a client of the control socket may already be waiting for it.
        context->list.shutdown();
        return refuse(http.error(), options);
    }
    const ExitCode code = serve_until_stopped(*node, *context, options, process);
    if (const auto unwritten = process.events.finish(output_timeout); unwritten > 0)
        complain("standard output has stalled or failed; the last " + std::to_string(unwritten) +
                 " events were lost");
    return code;
}

}  // namespace memberlist::agent
