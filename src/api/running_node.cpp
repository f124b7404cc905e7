#include "api/running_node.hpp"

#include <algorithm>
#include <new>

#include "api/engine_config.hpp"
#include "base/assert.hpp"
#include "endpoint/node_names.hpp"
#include "memberlist/memberlist.hpp"
#include "security/message_cipher.hpp"

namespace memberlist::api {

using endpoint::Actions;
using endpoint::Endpoint;

namespace {

void report_end(RunningNode::Done& done, OpId id, Error error) {
    const std::error_code code = error.code;
    done(code, {.operation = id, .error = std::move(error)});
}

}  // namespace

Result<std::shared_ptr<RunningNode>> RunningNode::create(Config config, const EngineFactory& factory) {
    const bool is_key_text = is_key_in_base64(config.secret_key);
    if (auto installed = install_secret_key(config); !installed) return installed.error();
    if (config.keyring != nullptr && !config.keyring->empty()) {
        if (auto checked = security::check_cipher(); !checked) return checked.error();
    }
    auto engine_config = to_engine_config(config);
    if (!engine_config) return engine_config.error();
    std::shared_ptr<RunningNode> node(new RunningNode(*engine_config, std::move(config)));
    if (is_key_text)
        node->log_.warn("secret_key looks like base64, but is used as it is; parse_key() decodes it");
    engine_config->questions = questions_of(node->application_);
    engine_config->questions.delegate = &node->topics_;
    if (node->application_.relay) engine_config->questions.on_user_packet = &node->on_user_packet_;
    auto engine = factory.make(std::move(*engine_config), *node);
    if (!engine) return engine.error();
    node->engine_ = std::move(*engine);
    if (auto started = node->engine_->start(node); !started) return started.error();
    return node;
}

RunningNode::RunningNode(const net::EngineConfig& engine_config, Config config)
    : budget_(engine_config.endpoint.frame),
      metadata_bytes_max_(metadata_bytes_max(config)),
      requires_node_names_(engine_config.endpoint.require_node_names),
      uses_topics_(config.topics),
      log_(engine_config.log),
      metrics_(engine_config.metrics),
      application_(std::move(config)),
      outbox_(*this, application_.limits, engine_config.endpoint.frame.limits.user_message_bytes,
              Telemetry(log_, metrics_)),
      requests_(*this, application_, engine_config.endpoint.swim.hash_key),
      topics_(application_, budget_.gossip_payload_bytes_max(), engine_config.endpoint.swim.hash_key, view_,
              Telemetry(log_, metrics_), std::bind_front(&Requests::on_message, &requests_)) {}

OpId RunningNode::begin(OpId id, endpoint::Operation operation, Done done, Task prepare) {
    if (id == OpId{}) id = reserve();
    // Boxed: GCC 12 warns about a moved-from variant in a lambda (maybe-uninitialized), without
    // cause.
    auto boxed = std::make_unique<endpoint::Operation>(std::move(operation));
    engine_->post([this, id, boxed = std::move(boxed), done = std::move(done),
                   prepare = std::move(prepare)](std::error_code refused) mutable {
        const auto add = [&] {
            auto prepared = prepare ? prepare() : Result<void>();
            if (prepared) operations_.try_emplace(id);
            return prepared;
        };
        if (Error error = attempt(id, refused, add); error.code)
            return report_end(done, id, std::move(error));
        operations_[id] = std::move(done);
        engine_->step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
            endpoint.begin(now, id, std::move(*boxed), out);
        });
    });
    return id;
}

OpId RunningNode::run(OpId id, Task task, Done done) {
    if (id == OpId{}) id = reserve();
    engine_->post([this, id, task = std::move(task), done = std::move(done)](
                      std::error_code refused) mutable { report_end(done, id, attempt(id, refused, task)); });
    return id;
}

// Calls `task` unless the engine has refused the operation or its id is in use. Returns why the
// operation is over, if it is.
Error RunningNode::attempt(OpId id, std::error_code refused, FunctionRef<Result<void>()> task) try {
    if (refused) return refused;
    if (operations_.contains(id)) return Errc::invalid_argument;
    const Result<void> done = task();
    return done ? Error(Errc::ok) : done.error();
} catch (const std::bad_alloc&) {
    return Errc::limit_exceeded;
}

void RunningNode::cancel(OpId id) {
    engine_->post([this, id](std::error_code refused) {
        if (!refused) cancel_now(id);
    });
}

void RunningNode::cancel_now(OpId id) {
    engine_->step([&](Endpoint& endpoint, TimePoint now, Actions& out) { endpoint.cancel(now, id, out); });
}

OpId RunningNode::set_metadata(OpId id, Bytes metadata, Duration timeout, Done done) {
    auto replace = [this, metadata = std::move(metadata), timeout]() mutable -> Result<void> {
        if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
        if (metadata.size() > metadata_bytes_max_)
            return Error{Errc::invalid_argument, "the metadata is " + std::to_string(metadata.size()) +
                                                     " bytes long, must be at most " +
                                                     std::to_string(metadata_bytes_max_) + " bytes long"};
        return topics_.set_metadata(std::move(metadata));
    };
    return begin(id, endpoint::UpdateMetadata{timeout}, std::move(done), std::move(replace));
}

Result<void> RunningNode::send_best_effort(const Node& to, BytesView payload) {
    if (is_shut_down_) return Errc::shutting_down;
    if (auto named = endpoint::check_node_name(requires_node_names_, to.name); !named) return named;
    if (auto fits = budget_.check_datagram_payload(payload.size()); !fits) return fits;
    engine_->post([this, to, bytes = to_bytes(payload)](std::error_code refused) {
        if (refused) return;
        engine_->step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
            const auto sent = endpoint.send_best_effort(now, to, bytes, out);
            if (!sent)
                log_.warn("a user message to {to} was dropped: {error}",
                          {{"to", to.address}, {"error", sent.error()}});
        });
    });
    return {};
}

Result<void> RunningNode::confirm_dead(std::string_view name) {
    const auto node = view_.find(name);
    if (!node) return Error{Errc::unknown_node, "no member is called '" + std::string(name) + "'"};
    if (!node->is_unreachable)
        return Error{Errc::invalid_argument, "member '" + std::string(name) + "' is not unreachable"};
    if (is_shut_down_) return Errc::shutting_down;
    engine_->post([this, node = *node](std::error_code refused) {
        if (refused) return;
        engine_->step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
            endpoint.confirm_dead(now, node.name(), out);
        });
    });
    return {};
}

OpId RunningNode::remove_failed_node(OpId id, std::string_view name, Done done) {
    auto remove = [this, name = std::string(name)]() -> Result<void> {
        bool has_failed = false;
        engine_->step([&](Endpoint& endpoint, TimePoint now, Actions& out) {
            has_failed = endpoint.remove_failed_node(now, name, out);
        });
        if (has_failed) return {};
        if (view_.find(name)) return Error{Errc::invalid_argument, "member '" + name + "' has not failed"};
        return Error{Errc::unknown_node, "no failed member is called '" + name + "'"};
    };
    return run(id, std::move(remove), std::move(done));
}

// The others ignore messages on topics from a node that has left.
Result<void> RunningNode::check_may_use_topics() const {
    if (!uses_topics_) return Error{Errc::invalid_argument, "this node does not use topics (Config::topics)"};
    if (topics_.is_muted()) return Error{Errc::invalid_argument, "this node has muted its topics"};
    if (view_.has_left()) return Error{Errc::shutting_down, "this node has left the cluster"};
    return {};
}

Result<Addressed> RunningNode::address(std::string_view node, std::string_view topic, BytesView payload,
                                       SendMode mode, CallPart part) const {
    if (auto may = check_may_use_topics(); !may) return may.error();
    auto envelope = topics_.address(topic, payload);
    if (!envelope) return envelope.error();
    envelope->part = part;
    const auto to = view_.find(node);
    if (!to) return Error{Errc::unknown_node, "no member is called '" + std::string(node) + "'"};
    Addressed addressed{to->to_node(), encode_topic_envelope(*envelope), mode == SendMode::packet};
    if (mode == SendMode::automatic)
        addressed.as_packet = addressed.message.size() <= budget_.packet_payload_bytes_max();
    return addressed;
}

Result<void> RunningNode::broadcast(std::string_view topic, BytesView payload, std::string_view key) {
    if (auto may = check_may_use_topics(); !may) return may;
    const auto envelope = topics_.address_to_all(topic, payload, key);
    if (!envelope) return envelope.error();
    const std::size_t size = topic_overhead(*envelope) + payload.size();
    if (const std::size_t limit = budget_.gossip_payload_bytes_max(); size > limit) {
        const std::size_t room = limit - std::min(limit, topic_overhead(*envelope));
        return Error{Errc::message_too_large, "a broadcast on this topic holds at most " +
                                                  std::to_string(room) + " bytes, not " +
                                                  std::to_string(payload.size())};
    }
    if (is_shut_down_) return Errc::shutting_down;
    engine_->post([this, message = encode_topic_envelope(*envelope)](std::error_code refused) mutable {
        if (refused) return;
        Memberlist node = handle();
        topics_.broadcast(node, engine_->now(), std::move(message));
        wake_gossip_if_needed();
    });
    return {};
}

void RunningNode::wake_gossip() {
    engine_->post([this](std::error_code refused) {
        if (!refused)
            engine_->step([](Endpoint& endpoint, TimePoint now, Actions&) { endpoint.wake_gossip(now); });
    });
}

// For what is queued between steps.
void RunningNode::wake_gossip_if_needed() {
    if (!is_gossip_asleep_ || !topics_.needs_gossip_rounds()) return;
    wake_gossip();
    is_gossip_asleep_ = false;
}

void RunningNode::shutdown() {
    is_shut_down_ = true;
    engine_->shutdown();
}

// --- what the engine reports ---------------------------------------------------------------------

void RunningNode::on_step(const core::NodeContext& state, std::uint64_t over_limit) {
    is_gossip_asleep_ = state.is_gossip_asleep;
    view_.publish(state, over_limit);
    const TimePoint now = engine_->now();
    topics_.expire(now);
    if (metrics_.is_enabled() && now >= next_poll_) poll_gauges(now);
}

void RunningNode::poll_gauges(TimePoint now) {
    if (application_.queue_check_interval == Duration::zero()) return;
    next_poll_ = now + application_.queue_check_interval;
    const Stats current = stats();
    for (const CounterRow& row : counter_rows) {
        if (row.kind == CounterRow::polled_gauge)
            metrics_.gauge(row.metric, static_cast<double>(row.value_in(current)));
    }
}

bool RunningNode::offer_to_relay(TimePoint now, BytesView message) {
    if (uses_topics_ && has_topic_envelope(message)) return false;
    return application_.relay(message) && topics_.relay(now, message);
}

// Streams receive the event before the callback, so their readers need not wait for it.
void RunningNode::on_event(Event event, const core::MemberTable& members) {
    if (auto* message = std::get_if<UserMessage>(&event)) {
        counters_.count<&Stats::user_messages_received>();
        if (uses_topics_) {
            Memberlist node = handle();
            if (topics_.on_message(node, engine_->now(), *message)) return wake_gossip_if_needed();
        }
    }
    EventRecord record{++last_event_, std::move(event)};
    view_.apply(record, members);  // which counts it
    metrics_.count(metric_of<&Stats::events>);
    if (const auto* left = std::get_if<NodeLeft>(&record.event)) on_gone(left->node.name);
    const auto shared = std::make_shared<const EventRecord>(std::move(record));
    feed_queues(shared);
    Memberlist node = handle();  // after the view has changed, in case there is no memory left
    if (application_.on_event) application_.on_event(node, *shared);
    const auto* const joined = std::get_if<NodeJoined>(&shared->event);
    if (joined != nullptr && uses_topics_) topics_.on_joined(node, engine_->now(), joined->node.name);
}

void RunningNode::on_gone(const std::string& member) {
    topics_.on_gone(member);
    requests_.on_gone(member);
    outbox_.on_gone(member);
}

void RunningNode::feed_queues(const EventQueue::Record& record) {
    std::vector<std::shared_ptr<EventQueue>> open;
    {
        const std::lock_guard lock(queues_mutex_);
        std::erase_if(queues_, [&](const auto& queue) {
            auto held = queue.lock();
            if (held == nullptr) return true;
            open.push_back(std::move(held));
            return false;
        });
    }
    for (const auto& queue : open) counters_.count<&Stats::events_dropped>(queue->push(record));
}

std::shared_ptr<EventQueue> RunningNode::open_queue(EventStreamLimits limits) {
    const auto must_not_wait = [weak = weak_from_this()] {
        const auto self = weak.lock();
        if (self == nullptr) return false;
        return self->engine().must_not_wait() || !self->engine().runs_by_itself();
    };
    auto queue = std::make_shared<EventQueue>(limits, must_not_wait);
    const std::lock_guard lock(queues_mutex_);
    if (is_stopped_) {
        queue->end();
    } else {
        queues_.push_back(queue);
    }
    return queue;
}

Stats RunningNode::stats() const {
    Stats stats = view_.stats(engine_->now(), topics_.drops());
    counters_.add_to(stats);
    topics_.counters().add_to(stats);
    outbox_.counters().add_to(stats);
    return stats;
}

void RunningNode::on_finish(endpoint::Finish finish) {
    auto operation = operations_.extract(finish.operation);
    MEMBERLIST_ASSERT(!operation.empty());
    const std::error_code error = finish.error.code;
    operation.mapped()(error, std::move(finish));
}

// Delegates and callbacks may hold a Memberlist of this node. Releasing them breaks that cycle.
void RunningNode::on_stopped() {
    MEMBERLIST_ASSERT(operations_.empty());
    application_ = {};
    topics_.forget_handlers();
    requests_.handlers().forget_all();
    std::vector<std::weak_ptr<EventQueue>> queues;
    {
        const std::lock_guard lock(queues_mutex_);
        is_stopped_ = true;
        queues.swap(queues_);
    }
    for (const auto& weak : queues) {
        if (const auto queue = weak.lock()) queue->end();
    }
}

}  // namespace memberlist::api
