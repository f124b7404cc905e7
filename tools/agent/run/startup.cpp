#include "agent/run/startup.hpp"

#include "agent/commands/cluster_access.hpp"
#include "agent/node/agent_delegate.hpp"
#include "agent/options/keys_file.hpp"
#include "agent/system/control_socket.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/user_signals.hpp"
#include "agent/system/worker.hpp"
#include "base/logger.hpp"

namespace memberlist::agent {

namespace {

void warn_about_permissions(const std::string& option, const std::string& file, const char* secret) {
    if (!file.empty() && is_open_to_everyone(file))
        complain(option + ' ' + file + ": every user of this host can read or change the " + secret +
                 "; run 'chmod 600' on the file");
}

// Returns the option that sets the field of the configuration with which `text` begins. Empty if
// there is none, or if the option's parser has checked the value already.
std::string option_behind(std::string_view text, const Options& options) {
    const SerfOptions& serf = options.serf;
    const std::pair<std::string_view, std::string> fields[] = {
        {"tags ", serf.tags_file.empty() ? "--tag" : "--tags-file " + serf.tags_file},
        {"metadata ", options.meta_file.empty() ? "--meta" : "--meta-file " + options.meta_file},
        {"name ", "--name"},
        {"seeds", "--join"},
        {"allowed_networks ", "--allow-network"},
        {"limits.", "--limit"},
        {"first_incarnation ", "--incarnation"},
        {"udp_buffer_size ", "--udp-buffer-size"},
        {"dead_node_reclaim_time ", "--dead-node-reclaim-time"},
        {"seed_rejoin_interval ", "--seed-rejoin-interval"},
        {"push_pull_interval ", "--push-pull-interval"},
        {"heal_interval ", "--heal-interval"},
        {"heal_retention ", "--heal-retention"},
    };
    for (const auto& [field, option] : fields) {
        if (text.starts_with(field)) return option;
    }
    return {};
}

// The log comes first, because the thread that waits for signals uses it.
std::shared_ptr<StopRequest> start_log_and_signals(Options& options, Duration stop_limit) {
    options.config.log = error_log(options.log_format, options.config.name);
    block_stop_signals();
    auto stop_request = std::make_shared<StopRequest>();
    watch_stop_signals(stop_request, stop_limit);
    return stop_request;
}

void report_no_control(const Config& config) {
    Logger(config.log, config.log_level, config.name)
        .info(
            "there is no control socket, because the agent has no folder of its own for it; "
            "--control PATH creates one");
}

void print_report(const Memberlist& list, AgentProcess& process) {
    for (const Node& member : list.snapshot().copies()) process.events.print_member(member);
    process.events.print_stats(list.stats(), *process.metrics);
}

}  // namespace

AgentProcess::AgentProcess(Options& options, Duration stop_limit)
    : stop_request(start_log_and_signals(options, stop_limit)),
      events({options.event_format, options.payload_bytes}),
      feed(1'000, options.payload_bytes),
      readiness(!options.config.seeds.empty()),
      peer_list(options.config) {
    warn_about_permissions("--keys-file", options.keys_file, "keys");
    warn_about_permissions("--keyring-file", options.serf.keyring_file, "keys");
    warn_about_permissions("--http-token-file", options.http.token_file, "token");
    if (!options.http.address.empty()) feed.keep_history();
    options.config.metrics = metrics;
    if (!options.refuse_merge.empty())
        options.config.admission = std::make_shared<RefuseAll>(options.config.name, options.refuse_merge);
}

Result<std::unique_ptr<ControlServer>> open_control(const Options& options, Controlled node) {
    const std::string path =
        options.control ? *options.control : usual_control_path(node.list.bound_address());
    if (path.empty()) {
        if (!options.control) report_no_control(options.config);
        return std::unique_ptr<ControlServer>();
    }
    node.metrics_prefix = options.http.metrics_prefix;
    node.cluster_access = offer_cluster_access(node.list, options.config, path);
    auto server = ControlServer::open(path, std::move(node));
    if (server) return server;
    const std::string text = path + ": " + server.error().message();
    if (options.control) return Error{Errc::invalid_argument, "--control " + text};
    complain("the control socket " + text + "; to control this agent, choose another path with --control");
    return std::unique_ptr<ControlServer>();
}

Result<std::unique_ptr<HttpServer>> open_http(const Options& options, Controlled node) {
    if (options.http.address.empty()) return std::unique_ptr<HttpServer>();
    node.metrics_prefix = options.http.metrics_prefix;
    auto server = HttpServer::open(options.http, std::move(node));
    if (!server)
        return Error{Errc::invalid_argument,
                     "--http " + options.http.address + ": " + server.error().message()};
    const Config& config = options.config;
    Logger(config.log, config.log_level, config.name)
        .info("serving HTTP on {address}", {{"address", (*server)->address().to_string()}});
    return server;
}

std::string explain_refusal(const Error& error, const Options& options) {
    std::string text = error.message();
    if (error.code == Errc::bind_failed) {
        if (text.ends_with("set the address to advertise")) return text + " with --advertise";
        return "--bind " + options.config.bind_host + ": " + text;
    }
    constexpr std::string_view prefix = "config: ";
    if (!text.starts_with(prefix)) return text;
    const std::string option = option_behind(std::string_view(text).substr(prefix.size()), options);
    if (option.empty()) return text;
    // One such error may quote another.
    if (const std::size_t again = text.find(prefix, 1); again != text.npos) text.erase(again, prefix.size());
    return option + ": " + text.substr(prefix.size());
}

ExitCode refuse(const Error& error, const Options& options) {
    complain(explain_refusal(error, options), LogLevel::error);
    const bool is_bad_input = error.code == Errc::invalid_argument || error.code == Errc::bind_failed;
    return is_bad_input ? ExitCode::bad_input : ExitCode::failure;
}

void reread_keys(const Options& options, EventPrinter& events) {
    warn_about_permissions("--keys-file", options.keys_file, "keys");
    const auto count = reread_keys_file(options.keys_file, *options.config.keyring);
    if (count) {
        events.print_keys(*count);
    } else {
        complain("--keys-file " + options.keys_file + ": " + count.error().message());
    }
}

std::vector<std::jthread> start_reporting(const Memberlist& list, const Options& options,
                                          AgentProcess& process, std::function<void()> on_hangup) {
    std::vector<std::jthread> workers;
    workers.push_back(start_worker([&, on_hangup = std::move(on_hangup)](const std::stop_token& stop) {
        follow_user_signals(stop, on_hangup, [&] { print_report(list, process); });
    }));
    if (options.stats_every)
        workers.push_back(start_worker([&](const std::stop_token& stop) {
            while (pause_for(stop, *options.stats_every))
                process.events.print_stats(list.stats(), *process.metrics);
        }));
    return workers;
}

ExitCode finish(AgentProcess& process, const Result<void>& left) {
    if (!left) complain("could not leave the cluster: " + left.error().message());
    if (const auto unwritten = process.events.finish(output_timeout); unwritten > 0)
        complain("standard output has stalled or failed; the last " + std::to_string(unwritten) +
                 " events were lost");
    return left ? ExitCode::success : ExitCode::failure;
}

}  // namespace memberlist::agent
