// memberlist-agent: one cluster member as a program. Flags and exit codes are in options.cpp,
// events in event_printer.hpp.
#include <future>
#include <new>

#include "agent/client/control_client.hpp"
#include "agent/client/doctor_command.hpp"
#include "agent/client/manual.hpp"
#include "agent/client/serf_client.hpp"
#include "agent/node/agent_delegate.hpp"
#include "agent/node/guest.hpp"
#include "agent/node/message_sender.hpp"
#include "agent/node/readiness.hpp"
#include "agent/options/meta_file.hpp"
#include "agent/options/options.hpp"
#include "agent/run/run_serf.hpp"
#include "agent/run/startup.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/process_settings.hpp"
#include "agent/system/user_signals.hpp"
#include "agent/system/worker.hpp"
#include "common/command_line.hpp"
#include "common/standard_streams.hpp"

namespace memberlist::agent {
namespace {

constexpr std::chrono::seconds leave_timeout{5};
// Time from the signal to the exit. The engine keeps the leave timeout, and the engine itself may
// have stalled.
constexpr std::chrono::seconds stop_timeout = leave_timeout + output_timeout + std::chrono::seconds(2);

constexpr std::chrono::seconds update_timeout{5};

Result<void> update_meta(Memberlist& list, const Options& options, AgentDelegate& delegate) {
    const auto meta = read_meta_file(options.meta_file, tools::Pipes::refuse);
    if (!meta) return meta.error();
    if (auto fits = check_meta(options.config, *meta); !fits) return fits;
    delegate.set_meta(*meta);
    return list.update_metadata(update_timeout);
}

// If the file cannot be used, the previous metadata stays.
void reread_meta_file(Memberlist list, const Options& options, AgentDelegate& delegate) {
    const auto updated = update_meta(list, options, delegate);
    if (!updated && updated.error().code != Errc::shutting_down)
        complain("--meta-file " + options.meta_file + ": " + updated.error().message());
}

// Runs the agent's workers until there is a reason to stop, then leaves the cluster.
Result<void> run_until_stopped(Memberlist list, const Options& options, AgentDelegate& delegate,
                               AgentProcess& process) {
    const auto reread_files = [&] {
        if (options.meta_file.empty() && options.keys_file.empty())
            complain("SIGHUP: there is nothing to read again without --meta-file or --keys-file");
        if (!options.meta_file.empty()) reread_meta_file(list, options, delegate);
        if (!options.keys_file.empty()) reread_keys(options, process.events);
    };
    std::vector<std::jthread> workers = start_reporting(list, options, process, reread_files);
    if (options.send_every)
        workers.push_back(start_worker([&](const std::stop_token& stop) {
            send_messages(stop, list, *options.send_every, options.on_streams);
        }));
    if (options.topics_every)
        workers.push_back(start_worker(
            [&](const std::stop_token& stop) { send_on_topic(stop, list, *options.topics_every); }));
    const bool leaves = options.leaves_after(process.stop_request->wait());
    process.readiness.on_leave();
    for (std::jthread& worker : workers) worker.request_stop();
    auto left = leaves ? list.leave(leave_timeout) : Result<void>();
    if (options.stats_every) process.events.print_stats(list.stats(), *process.metrics);
    list.shutdown();
    return left;
}

// Gives the node's thread the Memberlist that its events wait for, or null if the main thread gives
// up before that.
class Handover {
public:
    explicit Handover(std::promise<const Memberlist*>& promise) : promise_(promise) {}
    ~Handover() { give(nullptr); }
    Handover(const Handover&) = delete;
    Handover& operator=(const Handover&) = delete;

    void give(const Memberlist* list) {
        if (!std::exchange(is_done_, true)) promise_.set_value(list);
    }

private:
    std::promise<const Memberlist*>& promise_;
    bool is_done_ = false;
};

ExitCode run(Options options) {
    AgentProcess process(options, stop_timeout);
    if (const auto fits = check_meta(options.config, options.meta); !fits)
        return refuse(fits.error(), options);
    const auto delegate = std::make_shared<AgentDelegate>(options.meta, options.config.retransmit_mult);
    if (auto queued = delegate->queue_broadcasts(options.config.name, options.broadcasts); !queued)
        return refuse(queued.error(), options);
    options.config.delegate = delegate;
    options.config.ping_delegate = process.peers;

    // Events can arrive before create() returns. Printing waits for the Memberlist, whose members
    // are counted, and for the `listening` line.
    std::promise<const Memberlist*> ready;
    const auto started = ready.get_future().share();
    const auto guest =
        std::make_shared<Guest>(options.relays, options.config, [started] { return started.get(); });
    options.config.relay = [guest](BytesView message) { return guest->should_relay(message); };
    delegate->on_state([guest](BytesView state) { guest->on_state(state); });
    options.config.on_event = [&process, delegate, guest, node = started,
                               shows_user_messages = options.shows_user_messages](const Event& event) {
        if (node.get() == nullptr) return;
        guest->on_event(event);
        if (!shows_user_messages && std::holds_alternative<UserMessage>(event)) return;
        const std::size_t members = node.get()->member_count();
        delegate->set_members(members);
        process.events.print(event, members);
        process.feed.on_event(event, members);
        process.readiness.on_event(event, members);
        process.peers->on_event(event);
    };
    auto list = Memberlist::create(options.config);
    if (!list) return refuse(list.error(), options);
    list->on_message({}, [&process](const TopicMessage& message) {
        process.events.print(message);
        process.feed.on_message(message);
    });
    Handover handover(ready);
    const Controlled node{.list = *list,
                          .keyring = options.config.keyring,
                          .events = &process.feed,
                          .peers = process.peers.get(),
                          .peer_list = &process.peer_list,
                          .metrics = process.metrics.get(),
                          .why_not_ready = [&process] { return process.readiness.obstacle(); },
                          .why_no_topics = [guest] { return guest->why_no_topics(); }};
    const auto control = open_control(options, node);
    if (!control) return refuse(control.error(), options);
    const auto http = open_http(options, node);
    if (!http) {
        handover.give(nullptr);  // a client of the control socket may already wait for the node
        list->shutdown();
        return refuse(http.error(), options);
    }
    process.events.print_listening(options.config.name, list->bound_address());
    handover.give(&*list);
    report_ready();
    return finish(process, run_until_stopped(*list, options, *delegate, process));
}

// The node and the other threads survive a lack of memory by themselves. If the main thread runs
// out, the agent ends.
ExitCode run_with_memory(Options options) {
    try {
        return options.serf.is_on ? run_serf(std::move(options)) : run(std::move(options));
    } catch (const std::bad_alloc&) {
        complain("out of memory");
        return ExitCode::failure;
    }
}

}  // namespace
}  // namespace memberlist::agent

int main(int argc, char** argv) {
    using namespace memberlist::agent;
    memberlist::tools::open_missing_streams();
    if (argc > 1 && std::string_view(argv[1]) == "doctor") {
        CLI::App app("", "memberlist-agent doctor");
        const auto run_doctor = add_doctor_command(app);
        const auto done = memberlist::tools::parse_arguments(app, argc - 1, argv + 1);
        return done ? static_cast<int>(*done) : run_doctor();
    }
    if (is_serf_command(argc, argv)) return run_serf_client(argc, argv);
    if (is_client_command(argc, argv)) return run_client(argc, argv);
    apply_process_settings();
    block_user_signals();  // a SIGHUP may come while the files are read
    auto parsed = parse_command_line(argc, argv, agent_manual());
    const auto* refused = std::get_if<ExitCode>(&parsed);
    const ExitCode code =
        refused != nullptr ? *refused : run_with_memory(std::move(std::get<Options>(parsed)));
    finish_errors();
    return static_cast<int>(code);
}
