#include "api/running_table.hpp"

#include "api/running_node.hpp"
#include "api/settings.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist::api {

namespace {

std::string topic_of(std::string_view name) { return std::string(messaging::table_prefix).append(name); }

Result<void> check_table(std::string_view name, const TableLimits& limits) {
    if (!name.empty() && name.size() <= tables::name_bytes_max)
        return check_settings(settings::of_table, limits);
    return Error{Errc::invalid_argument, "the name of a table is " + std::to_string(name.size()) +
                                             " bytes long, must be 1 to " +
                                             std::to_string(tables::name_bytes_max)};
}

}  // namespace

RunningTable::RunningTable(RunningNode& node, std::string_view name, tables::Context context,
                           Result<void> status)
    : node_(node),
      name_(name),
      topic_(topic_of(name)),
      packet_bytes_(context.packet_bytes),
      status_(std::move(status)),
      core_(std::move(context)) {}

// --- on the calling thread -----------------------------------------------------------------------

Result<void> RunningTable::status() const {
    if (!status_) return status_;
    if (node_.is_shut_down()) return Errc::shutting_down;
    return node_.messenger().check_topics();
}

Result<void> RunningTable::write(std::string_view key, std::optional<std::string_view> value) {
    Result<void> result = status();
    if (result) {
        const std::lock_guard lock(mutex_);
        result = core_.write(key, value);
    }
    if (result) wake();
    return result;
}

std::shared_ptr<const tables::View> RunningTable::view() {
    const std::lock_guard lock(mutex_);
    return core_.view();
}

void RunningTable::add_watcher(std::shared_ptr<TableWatcher> watcher) {
    if (!status_) return;
    node_.engine().post([this, added = std::move(watcher)](std::error_code refused) {
        if (refused) return added->release();
        watchers_.push_back(added);
        wake();
    });
}

// A sync is a timer that is canceled when the table has caught up.
OpId RunningTable::start_sync(Duration timeout, Completion<> done, OpId id) {
    if (id == OpId{}) id = node_.reserve();
    const auto has_begun = std::make_shared<bool>(false);
    auto end = [this, id, has_begun, done = std::move(done)](std::error_code error,
                                                             const endpoint::Finish&) mutable {
        if (!*has_begun) return done(error);
        apply([&](TimePoint) { core_.cancel_sync(id); });
        if (const auto result = sync_results_.extract(id)) return done(result.mapped());
        done(error ? error : Errc::timed_out);
    };
    const auto begin = [this, id, has_begun, open = status()] {
        if (!open) return open;
        *has_begun = true;
        apply([&](TimePoint) { core_.begin_sync(id); });
        wake();
        return open;
    };
    const Duration delay = timeout == no_timeout ? settings::year : std::min(timeout, settings::year);
    return node_.begin(id, endpoint::Timer{delay}, std::move(end), begin);
}

void RunningTable::wake() try {
    if (has_turn_.exchange(true)) return;
    node_.engine().post([this](std::error_code refused) {
        if (!refused) take_turn();
    });
} catch (const std::bad_alloc&) {
    has_turn_ = false;  // the next input tries again
}

// --- on the engine's thread ----------------------------------------------------------------------

void RunningTable::apply(FunctionRef<void(TimePoint)> input) {
    const TimePoint now = node_.engine().now();
    const std::lock_guard lock(mutex_);
    if (!knows_members_) {
        for (const Node& member : node_.view().members().copies()) core_.on_joined(now, member.name);
        knows_members_ = true;
    }
    input(now);
}

void RunningTable::on_event(const Event& event) {
    apply([&](TimePoint now) {
        if (const auto* joined = std::get_if<NodeJoined>(&event)) core_.on_joined(now, joined->node.name);
        if (const auto* left = std::get_if<NodeLeft>(&event)) core_.on_gone(now, left->node.name);
    });
    wake();
}

void RunningTable::on_message(const TopicMessage& message) {
    apply([&](TimePoint now) { core_.on_news(now, message.sender.name, message.payload); });
    wake();
}

void RunningTable::on_request(const TopicRequest& request) {
    std::optional<Bytes> answer;
    apply([&](TimePoint now) { answer = core_.on_request(now, request.sender.name, request.payload); });
    std::ignore = answer ? request.reply(*answer) : request.fail("the request is malformed");
    wake();
}

void RunningTable::take_turn() try {
    has_turn_ = false;
    TimePoint due;
    apply([&](TimePoint now) {
        if (!unsent_) unsent_ = core_.advance(now);
        due = std::max(now, core_.next_deadline());
    });
    for (; sent_ < unsent_->sends.size(); ++sent_) send(unsent_->sends[sent_]);
    const tables::Outputs outputs = *std::exchange(unsent_, std::nullopt);
    sent_ = 0;
    wake_at(due);
    call_watchers();  // first, so that they are up to date when a sync ends
    report(outputs);
} catch (const std::bad_alloc&) {
    wake();
}

// What fits a packet takes one, so that a table at rest keeps no connections open.
void RunningTable::send(const tables::Outputs::Send& message) {
    Messenger& messenger = node_.messenger();
    const SendMode mode = message.payload.size() <= packet_bytes_ ? SendMode::packet : SendMode::automatic;
    const Draft draft{message.member, topic_, message.payload, mode, message.timeout};
    if (message.request == 0) {
        if (auto prepared = messenger.prepare(draft)) messenger.post(std::move(*prepared));
        return;
    }
    messenger.request(
        {}, draft,
        [this, alive = node_.weak_from_this(), member = message.member, request = message.request](
            std::error_code error, const endpoint::Finish& finish) {
            if (alive.expired() || node_.is_shut_down()) return;
            if (error == Errc::timed_out &&
                node_.messenger().core().outbox().takes_singles(node_.engine().now(), member))
                error = Errc::incompatible_protocol;
            apply([&](TimePoint now) { core_.on_reply(now, member, request, error, finish.reply); });
            wake();
        });
}

void RunningTable::report(const tables::Outputs& outputs) {
    messaging::Context& context = node_.messenger().context();
    for (const std::string& sender : outputs.malformed_senders) {
        const auto member = node_.view().find(sender);
        context.drop({Errc::malformed_message, topic_}, member ? member->address() : SocketAddress());
    }
    for (const std::string& member : outputs.omitted)
        context.log.write(
            LogLevel::warn,
            "the table {table} lacks the entries of {node}, because its limit total_bytes is reached",
            {{"table", name_}, {"node", member}});
    for (const OpId id : outputs.synced) {
        sync_results_[id] = view()->omitted.empty() ? Errc::ok : Errc::limit_exceeded;
        node_.cancel(id);
    }
}

void RunningTable::call_watchers() {
    if (watchers_.empty()) return;
    const auto current = view();
    std::erase_if(watchers_, [&](const auto& watcher) { return !watcher->catch_up(current); });
}

void RunningTable::wake_at(TimePoint due) {
    if (!timers_.empty() && *timers_.begin() <= due) return;
    node_.begin({}, endpoint::Timer{.time = due},
                [this, due](std::error_code error, const endpoint::Finish&) {
                    if (error == Errc::shutting_down) return;
                    timers_.erase(due);
                    wake();
                });
    timers_.insert(due);
}

void RunningTable::stop() {
    for (const auto& watcher : std::exchange(watchers_, {})) watcher->release();
}

// --- OpenTables ----------------------------------------------------------------------------------

OpenTables::OpenTables(RunningNode& node, const Config& config)
    : node_(node),
      timing_{
          .round = std::max<Duration>(
              std::chrono::milliseconds(1),
              (config.gossip_interval > Duration::zero() ? config.gossip_interval : config.probe_interval) /
                  4),
          .compare = config.probe_interval,
          .patience = 3 * config.probe_timeout,
          .pull_timeout = 3 * config.tcp_timeout} {}

tables::Context OpenTables::context_for(std::string_view topic, const TableLimits& limits) const {
    const messaging::Context& shared = node_.messenger().context();
    const std::size_t envelope_bytes = messaging::topic_overhead(
        {.topic = topic, .sender = shared.name, .number = {}, .key = {}, .payload = {}});
    const std::size_t packet_bytes = node_.messenger().gossip_bytes_max();
    return {.self = shared.name,
            .limits = limits,
            .timing = timing_,
            .packet_bytes = packet_bytes - std::min(packet_bytes, envelope_bytes),
            .rng = Rng(shared.hash(topic))};
}

std::shared_ptr<RunningTable> OpenTables::open(std::string_view name, const TableLimits& limits) {
    Result<void> status = check_table(name, limits);
    if (status) status = node_.messenger().check_topics();
    const std::string topic = topic_of(name);
    std::unique_lock lock(mutex_);
    if (const auto found = tables_.find(name); found != tables_.end())
        return {node_.shared_from_this(), &found->second};
    if (!status || node_.is_shut_down())
        return {new RunningTable(node_, name, context_for(topic, {}), status ? Errc::shutting_down : status),
                [node = node_.shared_from_this()](RunningTable* table) { delete table; }};
    RunningTable* const table =
        &tables_.try_emplace(std::string(name), node_, name, context_for(topic, limits), status)
             .first->second;
    // Before anything is sent: a refusal would tell the others that this run has ended.
    node_.messenger().set_handler(topic,
                                  [table](const TopicMessage& message) { table->on_message(message); });
    node_.messenger().set_request_handler(
        topic, [table](const TopicRequest& request) { table->on_request(request); });
    lock.unlock();
    table->wake();
    return {node_.shared_from_this(), table};
}

std::vector<RunningTable*> OpenTables::all() {
    std::vector<RunningTable*> all;
    const std::lock_guard lock(mutex_);
    all.reserve(tables_.size());
    for (auto& [name, table] : tables_) all.push_back(&table);
    return all;
}

void OpenTables::on_event(const Event& event) {
    if (!std::holds_alternative<NodeJoined>(event) && !std::holds_alternative<NodeLeft>(event)) return;
    for (RunningTable* const table : all()) table->on_event(event);
}

void OpenTables::stop() {
    for (RunningTable* const table : all()) table->stop();
}

}  // namespace memberlist::api
