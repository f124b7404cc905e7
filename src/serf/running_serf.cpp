#include "serf/running_serf.hpp"

#include <random>

#include "base/overloaded.hpp"
#include "serf/consul_admission.hpp"
#include "serf/core_config.hpp"

namespace memberlist::serf {

namespace {

std::uint64_t random_seed(const ::memberlist::Config& config) {
    if (config.random_seed) return *config.random_seed;
    std::random_device device;
    return std::uint64_t{device()} << 32 | device();
}

// A node that returns to its cluster, and knows which events it has seen, reports those that it
// missed, whether it gets there through a seed or a previous member.
bool resumes_events(const Snapshot& snapshot, const std::string& name) {
    const bool had_company = snapshot.nodes.size() > snapshot.nodes.count(name) || !snapshot.failed.empty();
    return had_company && snapshot.has_event_clock;
}

}  // namespace

// --- starting ------------------------------------------------------------------------------------

Result<std::shared_ptr<RunningSerf>> RunningSerf::create(Config config, const Serf::Creator& creator) {
    auto snapshot = open_snapshot(config.snapshot, config.rejoins_after_leave);
    if (!snapshot) return snapshot.error();
    // Memberlist puts the key into the keyring, which we share with it.
    if (config.node.keyring == nullptr && !config.node.secret_key.empty())
        config.node.keyring = std::make_shared<Keyring>();
    const std::shared_ptr<RunningSerf> serf(new RunningSerf(config, *snapshot));
    serf->callbacks_ =
        std::make_shared<Callbacks>(Callbacks{config.on_event, config.save_keys, make_handle(serf)});
    auto node = creator(node_config(std::move(config), serf));
    if (!node) {
        serf->callbacks_.reset();  // whose handle keeps the object in memory
        return node.error();
    }
    serf->owner_ = *node;
    serf->attach(*node);
    return serf;
}

RunningSerf::RunningSerf(const Config& config, OpenSnapshot& snapshot)
    : name_(config.node.name),
      has_seeds_(!config.node.seeds.empty()),
      replays_events_(config.replays_events || resumes_events(snapshot.content, name_)),
      rejoins_after_leave_(config.rejoins_after_leave),
      requires_node_names_(config.node.require_node_names),
      probe_interval_(config.node.probe_interval),
      broadcast_timeout_(config.broadcast_timeout),
      leave_propagate_delay_(config.leave_propagate_delay),
      log_(config.node.log, config.node.log_level, config.node.name, config.node.clock),
      keyring_(config.node.keyring),
      core_(core_config(config, Rng(random_seed(config.node))), Rng(random_seed(config.node)), matcher_,
            snapshot.content.clocks),
      awaits_seeds_(has_seeds_),
      metrics_(config.node.metrics.get(), config.node.metric_labels),
      snapshot_(snapshot, log_, metrics_, [this] { return node_->now(); }),
      previous_(snapshot.content, name_, config.reconnect_timeout, Rng(random_seed(config.node))) {}

::memberlist::Config RunningSerf::node_config(Config config, const std::shared_ptr<RunningSerf>& serf) {
    if (config.is_consul_client)
        config.node.admission = std::make_shared<ConsulAdmission>(config, serf->log_);
    ::memberlist::Config node = std::move(config.node);
    constexpr std::uint8_t oldest = 2;
    constexpr std::uint8_t newest = 5;
    node.delegate_version_min = oldest;
    node.delegate_version_max = newest;
    node.delegate_version = config.protocol;
    node.topics = false;
    node.heal_interval = Duration::zero();  // Serf knows who failed, and who left
    node.limits.members_bytes = std::min(node.limits.members_bytes, CoreLimits::memberlist_state_bytes);
    node.delegate = serf;
    node.ping_delegate = serf;
    node.on_event = [serf, application = std::move(node.on_event)](Memberlist& list,
                                                                   const EventRecord& record) {
        serf->attach(list);
        serf->handle(record.event);
        if (application) application(list, record);
    };
    return node;
}

// The first call counts: that from create(), or that with an event, which may come earlier.
void RunningSerf::attach(const Memberlist& node) {
    bool had_members = false;
    {
        const std::lock_guard lock(mutex_);
        if (node_) return;
        had_members = !previous_.empty();  // from here on, the node's thread uses them
        node_.emplace(node);
        core_.start(now());
        core_.on_joined(now(), node.local_node());
    }
    schedule();
    // Seeds get a head start. Usually they name all previous members, and none has to be dialed.
    if (had_members) join_previous_after(has_seeds_ ? std::chrono::seconds(1) : Duration::zero());
}

// --- what memberlist asks and reports ------------------------------------------------------------

Bytes RunningSerf::node_meta(std::size_t limit) {
    const std::lock_guard lock(mutex_);
    return core_.metadata(limit);
}

std::vector<Bytes> RunningSerf::broadcasts(std::size_t overhead, std::size_t limit) {
    auto messages = with_core([&](Core& core, TimePoint) { return core.broadcasts(overhead, limit); });
    for (const Bytes& message : messages)
        metrics_.sample("serf.msgs.sent", static_cast<double>(message.size()));
    return messages;
}

// Encoding a large state takes long, and a peer can ask for it with a few bytes. So we may send one
// that is up to a second old, except while we leave.
Bytes RunningSerf::local_state(bool) {
    constexpr std::size_t large = 64 * 1024;
    const std::lock_guard lock(mutex_);
    if (core_.is_leaving()) return core_.state();
    const bool is_recent = now() - state_time_ < std::chrono::seconds(1);
    if (!state_.empty() && is_recent) return state_;
    Bytes state = core_.state();
    state_ = state.size() > large ? state : Bytes();
    state_time_ = now();
    return state;
}

void RunningSerf::merge_remote_state(BytesView state, bool join) {
    with_core(
        [&](Core& core, TimePoint now) { core.merge_state(now, state, join && ignores_old_events(now)); });
}

Bytes RunningSerf::ack_payload() {
    const std::lock_guard lock(mutex_);
    own_name_.on_ping(now());
    return core_.acknowledgement();
}

void RunningSerf::on_ping_complete(const Node& peer, Duration round_trip, BytesView payload) {
    with_core([&](Core& core, TimePoint) { core.on_ping_complete(peer, round_trip, payload); });
}

// What follows from a message waits for the timer, which fires after the rest of the packet.
void RunningSerf::handle(const ::memberlist::Event& event) {
    bool waits = std::holds_alternative<UserMessage>(event);
    if (const auto* message = std::get_if<UserMessage>(&event); message != nullptr)
        metrics_.sample("serf.msgs.received", static_cast<double>(message->payload.size()));
    with_core([&](Core& core, TimePoint now) {
        waits = waits || core.has_outputs();
        std::visit(
            Overloaded{
                [&](const NodeJoined& joined) {
                    if (joined.node.name == name_ && std::exchange(skips_own_join_, false)) return;
                    if (joined.node.name != name_) note_company(now, joined.node.address);
                    core.on_joined(now, joined.node);
                },
                [&](const NodeUpdated& updated) { core.on_updated(now, updated.node); },
                [&](const NodeLeft& left) { core.on_gone(now, left.node); },
                [&](const NodeSuspected& suspected) { core.on_suspected(suspected.node, true); },
                [&](const NodeRefuted& refuted) { core.on_suspected(refuted.node, false); },
                [&](const NameConflict& conflict) {
                    if (conflict.claimant.name == name_) own_name_.on_conflict();
                    core.on_name_conflict(now, conflict.claimant);
                },
                [&](const UserMessage& message) { core.on_message(now, message.payload, message.from); },
                [&](const SeedsTried& tried) {
                    if (tried.summary.joined > 0) {
                        awaits_seeds_ = false;
                        core.announce_ourselves(now);
                    } else {
                        note_missing_seeds(tried.summary);
                    }
                    core.deliver(tried);
                },
                [](const auto&) {},
            },
            event);
    });
    if (!waits) perform_outputs();
}

// --- what the core has to do ---------------------------------------------------------------------

// Makes sure that a timer is set for what the core has to do next. Without the lock, because a node
// that has stopped calls the completion at once.
void RunningSerf::schedule() {
    OpId replaced{};
    OpId timer{};
    Duration delay{};
    {
        const std::lock_guard lock(mutex_);
        if (!node_ || is_over_) return;
        const auto due = core_.has_outputs() ? now() : core_.next_deadline();
        if (!due || (due_ && *due_ <= *due)) return;
        due_ = due;
        replaced = std::exchange(timer_, node_->reserve());
        timer = timer_;
        delay = std::max(*due - now(), Duration::zero());
    }
    if (replaced != OpId{}) node_->cancel(replaced);
    node_->start_timer(
        delay, [self = shared_from_this(), timer](std::error_code error) { self->on_timer(timer, error); },
        timer);
}

void RunningSerf::on_timer(OpId timer, std::error_code error) {
    if (error == Errc::operation_canceled) return;
    if (error == Errc::shutting_down) return release();
    {
        const std::lock_guard lock(mutex_);
        if (timer == timer_) {
            timer_ = {};
            due_.reset();
        }
        if (error) return;  // no memory for a timer; the next gossip tries again
        core_.on_deadline(now());
    }
    perform_outputs();
    schedule();
}

void RunningSerf::perform_outputs() {
    Outputs outputs;
    {
        const std::lock_guard lock(mutex_);
        if (!node_) return;  // attach() sees to them
        outputs = core_.take_outputs();
    }
    peer_log_.renew_if_due(node_->now());
    // If memory runs out, only the output that needed it is lost.
    bool had_memory = true;
    for (Output& output : outputs) {
        try {
            perform(output);
        } catch (const std::bad_alloc&) {
            had_memory = false;
        }
    }
    if (!had_memory) throw std::bad_alloc();  // the engine counts it
}

void RunningSerf::perform(Output& output) {
    std::visit(Overloaded{
                   [&](const SendMessage& message) {
                       const Node to{.name = message.node, .address = message.to, .meta = {}, .versions = {}};
                       // Fails only if the message is too large, and ours are not.
                       static_cast<void>(node_->send_best_effort(to, message.message));
                   },
                   [&](const Reconnect& member) { reconnect(member, [] {}); },
                   [&](const AskClaimant& vote) { ask_claimant(vote.claimant); },
                   [&](const Deliver& delivery) { deliver(delivery.event); },
                   [&](const DeliverReply& reply) { deliver(reply); },
                   [&](const IntentSent& intent) { on_intent_sent(intent); },
                   [&](const SaveKeys& change) { save_keys(change); },
                   [&](const AppendSnapshot& lines) { add_to_snapshot(lines.lines); },
                   [&](const WriteLog& line) { peer_log_.write(line.level, line.text); },
                   [&](const CountMetric& metric) { metrics_.count(metric.name); },
                   [&](const SampleMetric& metric) { metrics_.sample(metric.name, metric.value); },
               },
               output);
}

void RunningSerf::deliver(const Event& event) {
    const auto callbacks = look([this](const Core&) { return callbacks_; });
    if (callbacks != nullptr && callbacks->on_event) callbacks->on_event(*callbacks->handle, event);
    if (std::holds_alternative<NameLost>(event)) {
        log_.error("most members know another node by our name; stopping");
        node_->shutdown();
    }
}

void RunningSerf::deliver(const DeliverReply& reply) {
    std::shared_ptr<ReplyHandler> handler;
    {
        const std::lock_guard lock(mutex_);
        const auto found = replies_.find(reply.query);
        if (found == replies_.end()) return;
        handler = found->second;
        if (reply.reply.kind == QueryReply::Kind::end) replies_.erase(found);
    }
    (*handler)(reply.query, reply.reply);
}

void RunningSerf::save_keys(const SaveKeys& change) {
    const auto callbacks = look([this](const Core&) { return callbacks_; });
    if (callbacks == nullptr) return;
    const auto saved = callbacks->save_keys(keyring_->keys());
    with_core([&](Core& core, TimePoint now) { core.on_keys_saved(now, change, saved); });
}

// The address may belong to another node by now, even of another cluster. So we ping the member by
// its name first, over a stream as in a join.
void RunningSerf::reconnect(const Reconnect& member, std::function<void()> done) {
    auto join = [self = shared_from_this(), member, done = std::move(done)](std::error_code error, Duration) {
        if (error)
            self->log_.debug("failed to join {address}: {error}",
                             {{"address", member.address}, {"error", error}});
        // A join would undo a leave.
        if (error || self->look([](const Core& core) { return core.is_leaving(); })) return done();
        self->log_.info("{node} is back at {address}; joining it",
                        {{"node", member.node}, {"address", member.address}});
        self->node_->start_join({self->seed_of(member.node, member.address.to_string())}, no_timeout,
                                [done](std::error_code, const JoinSummary&) { done(); });
    };
    Node node{.name = member.node, .address = member.address, .meta = {}, .versions = {}};
    node_->start_ping(std::move(node), no_timeout, {.over_stream = true}, std::move(join));
}

// Most members know another node by our name. But anybody can make them believe in a node that does
// not exist, so we give up our name only if that node answers to it.
void RunningSerf::ask_claimant(const Member& claimant) {
    Node node{.name = name_, .address = claimant.address, .meta = {}, .versions = {}};
    node_->start_ping(std::move(node), no_timeout, {.over_stream = true},
                      [self = shared_from_this(), claimant](std::error_code error, Duration) {
                          if (error) return;
                          const std::string seed = self->seed_of(self->name_, claimant.address.to_string());
                          self->node_->start_join(
                              {seed}, no_timeout,
                              [self, claimant](std::error_code, const JoinSummary& answer) {
                                  self->end_dispute(claimant, answer);
                              });
                      });
}

// A join can tell another node from ourselves at another of our addresses.
void RunningSerf::end_dispute(const Member& claimant, const JoinSummary& answer) {
    for (const SeedFailure& failure : answer.failures()) {
        if (failure.error.code == Errc::own_address) return;
    }
    with_core([&](Core& core, TimePoint) { core.deliver(NameLost{claimant}); });
}

std::string RunningSerf::seed_of(const std::string& name, const std::string& address) const {
    return requires_node_names_ ? name + '/' + address : address;
}

}  // namespace memberlist::serf
