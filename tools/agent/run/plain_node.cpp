// The node of an agent without --serf.
#include <mutex>
#include <utility>

#include "agent/node/agent_tables.hpp"
#include "agent/node/consul_hints.hpp"
#include "agent/node/guest.hpp"
#include "agent/node/test_traffic.hpp"
#include "agent/options/meta_file.hpp"
#include "agent/run/agent_node.hpp"
#include "agent/run/seed_advice.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/worker.hpp"
#include "base/seams/layer_calls.hpp"
#include "memberlist/broadcast_queue.hpp"

namespace memberlist::agent {

namespace {

// Supplies the metadata, which may change, and the user broadcasts. Thread-safe.
class AgentDelegate final : public Delegate {
public:
    AgentDelegate(const Options& options, Guest& guest)
        : guest_(guest), meta_(to_bytes(options.meta)), broadcasts_(options.config.retransmit_mult) {}

    // Takes effect with the next Memberlist::update_metadata().
    void set_meta(std::string_view meta) {
        const std::lock_guard lock(mutex_);
        meta_ = to_bytes(meta);
    }
    // The size of the cluster determines how often each broadcast is sent.
    void set_members(std::size_t members) { members_ = members; }
    // Queues `broadcast NAME #1` and so on. Call it before the node starts.
    Result<void> queue_broadcasts(const std::string& name, std::uint32_t count) {
        for (std::uint32_t i = 1; i <= count; ++i) {
            const std::string text = "broadcast " + name + " #" + std::to_string(i);
            if (auto queued = broadcasts_.queue_unique(as_bytes(text)); !queued) return queued;
        }
        return {};
    }

    void merge_remote_state(BytesView state, bool /*join*/) override { guest_.on_state(state); }
    Bytes node_meta(std::size_t /*limit*/) override {
        const std::lock_guard lock(mutex_);
        return meta_;
    }
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return broadcasts_.take(overhead, limit, members_);
    }
    bool needs_gossip_rounds() override { return broadcasts_.size() > 0; }

private:
    Guest& guest_;
    std::mutex mutex_;  // guards meta_
    Bytes meta_;
    std::atomic<std::size_t> members_ = 1;
    BroadcastQueue broadcasts_;
};

class PlainNode final : public AgentNode {
public:
    PlainNode(const Options& options, AgentProcess& process) : options_(options), process_(process) {}

    Result<CommandContext> start() override {
        Config config = options_.config;
        if (auto fits = check_meta(config, options_.meta); !fits) return fits.error();
        if (auto queued = delegate_->queue_broadcasts(config.name, options_.broadcasts); !queued)
            return queued.error();
        config.delegate = delegate_;
        config.ping_delegate = process_.peers;
        config.relay = [this](BytesView message) { return guest_.should_relay(message); };
        config.relay_state = [this] { return guest_.should_relay_state(); };
        config.on_event = [this](Memberlist& list, const Event& event) { on_event(list, event); };
        config.on_message[""] = [this](const TopicMessage& message) {
            process_.events.print(message);
            process_.feed.on_message(message);
        };
        list_ = Memberlist::create(std::move(config));
        if (!list_) return list_.error();
        for (const std::string& name : options_.tables) {
            if (auto opened = open_table(name); !opened) return opened.error();
        }
        CommandContext node = process_.control(*list_, options_);
        node.tables = &tables_;
        node.seed_port = tools::default_port(options_.route.framing);
        node.why_no_topics = [this] {
            const bool is_guest = options_.route.framing && !options_.config.topics;
            return is_guest
                       ? "with --transport, this agent sends nothing on topics, because Alertmanager and "
                         "dskit warn about such messages; in a cluster of your own, add --topics true"
                       : guest_.why_no_topics();
        };
        return node;
    }

    std::vector<std::jthread> serve(const CommandContext& /*node*/) override {
        std::vector<std::jthread> workers;
        if (const auto every = options_.send_every)
            workers.push_back(start_worker([this, pause = *every](const std::stop_token& stop) {
                send_messages(stop, *list_, pause, options_.on_streams);
            }));
        if (const auto every = options_.topics_every)
            workers.push_back(start_worker(
                [this, pause = *every](const std::stop_token& stop) { send_on_topic(stop, *list_, pause); }));
        if (options_.route.tls)
            workers.push_back(start_worker([this](const std::stop_token& stop) {
                do {
                    const auto expiry = options_.route.tls->expiry().time_since_epoch().count();
                    process_.metrics->gauge("memberlist.tls.expiry_timestamp_seconds",
                                            static_cast<double>(expiry), {});
                } while (pause_for(stop, std::chrono::seconds(5)));
            }));
        return workers;
    }

    // Rereads the file of metadata. If it cannot be used, the previous metadata stays.
    void reload(const CommandContext& /*node*/) override {
        if (options_.meta_file.empty()) return;
        if (const auto updated = update_meta(); !updated && updated.error().code != Errc::shutting_down)
            complain(options_.option_behind("metadata") + ": " + updated.error().message());
    }

    Result<void> leave() override {
        Result<void> left = list_->leave(plain_leave_timeout);
        if (!left && is_leave_announced(*list_)) complain(std::exchange(left, {}).error().message());
        return left;
    }

    ExitCode shut_down() override {
        list_->shutdown();
        return ExitCode::success;
    }

private:
    Result<void> open_table(const std::string& name) {
        const auto opened = tables_.open(*list_, name);
        if (!opened)
            return Error{opened.error().code,
                         options_.sources.origin_of("--table") + ": " + opened.error().message()};
        configured_tables_.push_back(*opened);
        process_.readiness.require([name, table = opened->get()] {
            if (table->is_caught_up()) return std::string();
            return "the table " + render_text(name, name_bytes_shown, TextForm::quoted) +
                   " has not caught up yet";
        });
        return {};
    }

    void on_event(const Memberlist& list, const Event& event) {
        guest_.on_event(list, event);
        hints_.on_event(event);
        if (const auto* const tried = std::get_if<SeedsTried>(&event)) seed_advice_.on_seeds_tried(*tried);
        if (!options_.shows_user_messages && std::holds_alternative<UserMessage>(event)) return;
        const std::size_t members = list.member_count();
        delegate_->set_members(members);
        process_.report(event, members);
    }

    Result<void> update_meta() {
        constexpr std::chrono::seconds update_timeout{5};
        const auto meta = read_meta_file(options_.meta_file, options_.meta_form, Pipes::refuse);
        if (!meta) return meta.error();
        if (auto fits = check_meta(options_.config, *meta); !fits) return fits;
        delegate_->set_meta(*meta);
        return list_->update_metadata(update_timeout);
    }

    const Options& options_;
    AgentProcess& process_;
    Guest guest_{options_.relays, options_.config};
    ConsulHints hints_{false, options_.config};
    SeedAdvice seed_advice_{options_};
    AgentTables tables_{options_.table_limits};
    std::vector<AgentTables::Lease> configured_tables_;
    const std::shared_ptr<AgentDelegate> delegate_ = std::make_shared<AgentDelegate>(options_, guest_);
    // Declared last, so that it is destroyed first: the node's callbacks use the other members.
    Result<Memberlist> list_ = Errc::shutting_down;
};

}  // namespace

std::unique_ptr<AgentNode> make_plain_node(const Options& options, AgentProcess& process) {
    return std::make_unique<PlainNode>(options, process);
}

}  // namespace memberlist::agent
