#include "api/tables/running_table.hpp"

#include "api/running_node.hpp"
#include "base/deadline.hpp"
#include "base/table_rows.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist::api {

std::string topic_of_table(std::string_view name) { return std::string(table_prefix).append(name); }

RunningTable::RunningTable(RunningNode& node, std::string_view name, std::string_view label,
                           tables::Context context, Result<void> status)
    : node_(node),
      name_(name),
      label_(label),
      topic_(topic_of_table(name)),
      status_(std::move(status)),
      core_(std::move(context)) {}

void RunningTable::schedule_turns() {
    const auto take_turn = [weak = weak_from_this()] {
        const auto table = weak.lock();
        return table != nullptr && !table->is_closed_ ? table->take_turn() : no_turn;
    };
    turns_ = std::make_shared<TurnScheduler>(node_, TurnTaker{take_turn});
}

// --- on the calling thread -----------------------------------------------------------------------

Result<void> RunningTable::status() const {
    if (!status_) return status_;
    if (is_closed_) return Error{Errc::shutting_down, "the table is closed"};
    if (auto running = node_.check_running(); !running) return running;
    return node_.messenger().check_topics();
}

Result<void> RunningTable::write(std::string_view key, std::optional<std::string_view> value,
                                 std::optional<Duration> ttl) {
    Result<void> result = status();
    if (result && ttl) result = tables::check_ttl(*ttl);
    if (!result) return result;
    const auto end = ttl ? std::optional(node_.engine().now() + *ttl) : std::nullopt;
    std::unique_lock lock(mutex_);
    result = core_.write(key, value, end);
    const TimePoint due = core_.writes_due();
    lock.unlock();
    turns_->wake_at(was_watched_ ? turn_at_once : due);
    return result;
}

std::shared_ptr<const tables::View> RunningTable::view() {
    const std::lock_guard lock(mutex_);
    return core_.view();
}

void RunningTable::add_watcher(std::shared_ptr<TableWatcher> watcher) {
    if (!status_) return;
    was_watched_ = true;
    node_.engine().post(
        [this, kept = shared_from_this(), added = std::move(watcher)](std::error_code refused) {
            if (refused || is_closed_) return added->release();
            watchers_.add(added);
            wake();
        });
}

OpId RunningTable::start_sync(Duration timeout, Completion<endpoint::Finish> done, OpId id) {
    if (id == OpId{}) id = node_.reserve();
    return node_.open(id, std::move(done), [this, kept = shared_from_this(), id, timeout]() -> Result<void> {
        if (auto open = status(); !open) return open;
        if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
        apply([&](TimePoint now) {
            syncs_[id] = {.deadline = deadline_after(now, timeout)};
            core_.syncs().begin(now, id, timeout);
        });
        wake();
        return {};
    });
}

bool RunningTable::is_caught_up() {
    const std::lock_guard lock(mutex_);
    return core_.syncs().is_caught_up();
}

void RunningTable::add_to(TableStats& stats) {
    stats.is_caught_up = stats.is_caught_up && is_caught_up();
    const auto current = view();
    stats.entries += current->entries();
    stats.bytes += current->stored_bytes();
    stats.omitted_members += current->omitted.size();
    stats.failed_pulls += failed_pulls_;
}

void RunningTable::close() {
    // In the child of a fork, the watchers and the open sync() calls may be half changed by a
    // thread that no longer exists, so the child leaves them alone.
    if (is_closed_.exchange(true) || node_.engine().is_left_behind()) return;
    node_.engine().post([this, kept = shared_from_this()](std::error_code refused) {
        stop();
        // A node that has stopped ends the open sync() calls itself.
        if (refused) return;
        if (unsent_) report(*unsent_);
        tables::Outputs last;
        apply([&](TimePoint now) {
            core_.syncs().fail_all(status().error());
            last = core_.advance(now);
        });
        report(last);
        while (!syncs_.empty()) end_sync(syncs_.begin()->first, status().error());
    });
}

// --- on the engine's thread ----------------------------------------------------------------------

void RunningTable::apply(FunctionRef<void(TimePoint)> input) {
    const TimePoint now = node_.engine().now();
    const std::lock_guard lock(mutex_);
    if (!knows_members_) {
        for (const Node& member : node_.view().members().copies()) core_.on_joined(now, member.name);
        knows_members_ = true;
    }
    if (node_.is_ready()) core_.syncs().on_node_ready();
    core_.set_disputed(node_.tables().disputed_members());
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
    node_.tables().note_request_or_answer(request.sender.name);
    std::optional<Bytes> answer;
    apply([&](TimePoint now) { answer = core_.on_request(now, request.sender.name, request.payload); });
    std::ignore = answer ? request.reply(*answer) : request.fail("the request is malformed");
    wake();
}

bool RunningTable::cancel_sync(OpId id) {
    const std::lock_guard lock(mutex_);
    core_.syncs().cancel(id);
    return syncs_.erase(id) > 0;
}

TimePoint RunningTable::take_turn() {
    TimePoint due;
    apply([&](TimePoint now) {
        if (!unsent_) unsent_ = core_.advance(now);
        due = core_.next_deadline(now);
    });
    for (; sent_ < unsent_->sends.size(); ++sent_) send(unsent_->sends[sent_]);
    const tables::Outputs outputs = *std::exchange(unsent_, std::nullopt);
    sent_ = 0;
    report(outputs);
    call_watchers();
    end_fetched_syncs();
    return due;
}

template <class Input>
Completion<endpoint::Finish> RunningTable::when_over(Input input) {
    return [this, kept = shared_from_this(), alive = node_.weak_from_this(), input](
               std::error_code, const endpoint::Finish& finish) {
        if (alive.expired() || node_.is_shut_down() || is_closed_) return;
        apply([&](TimePoint now) { input(now, finish); });
        wake();
    };
}

void RunningTable::send(const tables::Outputs::Send& message) {
    using Send = tables::Outputs::Send;
    if (message.kind == Send::ping) return ping(message.member, message.request);
    const SendMode mode = message.kind == Send::stream_request ? SendMode::stream : SendMode::automatic;
    const Draft draft{message.member, topic_, message.payload, mode, message.timeout};
    Messenger& messenger = node_.messenger();
    if (message.kind == Send::news) {
        if (auto prepared = messenger.prepare(draft)) messenger.post(std::move(*prepared));
        return;
    }
    const auto on_reply = [this, member = message.member, id = message.request](
                              TimePoint now, const endpoint::Finish& finish) {
        if (!finish.error.code || finish.error.code == Errc::unhandled_topic)
            node_.tables().note_request_or_answer(member);
        core_.on_reply(now, member, id, finish.error.code, finish.reply);
    };
    messenger.request({}, draft, when_over(on_reply));
}

void RunningTable::ping(const std::string& member, tables::LogicalTime id) {
    const auto target = node_.view().find(member);
    // If the member is gone, the Replicator no longer waits for the result of this ping.
    if (!target) return;
    const auto on_ack = [this, member, id](TimePoint now, const endpoint::Finish& finish) {
        using tables::Presence;
        Presence presence = finish.error.code ? Presence::silent : Presence::acks;
        if (node_.tables().reads_requests(member)) presence = Presence::reads_requests;
        core_.on_ping_over(now, member, id, presence);
    };
    node_.begin({}, endpoint::Ping{.to = target->to_node(), .introduces_us = true}, when_over(on_ack));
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
    if (outputs.why_stuck)
        node_.log().warn("the table {table} cannot catch up: {error}",
                         {{"table", name_}, {"error", Error{Errc::timed_out, *outputs.why_stuck}}});
    if (outputs.failed_pulls > 0) {
        failed_pulls_ += outputs.failed_pulls;
        node_.metrics().count(failed_pulls_metric, {table_label, label_}, outputs.failed_pulls);
    }
    for (const auto& [id, result] : outputs.ended_syncs) on_sync_over(id, result);
}

void RunningTable::call_watchers() {
    if (watchers_.is_empty()) return;
    const auto latest = view();
    for (Slice slice(node_.engine().now()); slice.has_room() && !is_closed_;
         slice.note_call(node_.engine().now())) {
        if (!watchers_.step(latest)) return;
    }
    wake();
}

// Called when the Replicator has finished fetching for a Table::sync(). `limit_exceeded` is treated
// like success: the call has fetched all that fits, and reports its result only after the watchers
// have seen those entries.
void RunningTable::on_sync_over(OpId id, const Error& result) {
    if (result.code && result.code != Errc::limit_exceeded) return end_sync(id, result);
    syncs_[id].fetched = Fetched{.result = result, .round = watchers_.round_for(view())};
}

// Ends the Table::sync() calls whose entries the watchers have seen, or whose deadlines have
// passed. These deadlines need no timer: while the watchers are behind, the table's work is
// rescheduled without a pause.
void RunningTable::end_fetched_syncs() {
    for (auto next = syncs_.begin(); next != syncs_.end();) {
        const auto& [id, sync] = *next++;
        if (!sync.fetched) continue;
        if (watchers_.is_empty() || watchers_.has_finished(sync.fetched->round)) {
            end_sync(id, sync.fetched->result);
        } else if (sync.deadline && node_.engine().now() >= *sync.deadline) {
            end_sync(id, {Errc::timed_out, "timed out: the table's watchers have not seen all entries yet"});
        }
    }
}

void RunningTable::end_sync(OpId id, Error result) {
    syncs_.erase(id);
    node_.complete({.operation = id, .error = std::move(result)});
}

// Takes the lock, because close() may call this function on another thread while the node stops.
void RunningTable::stop() {
    std::unique_lock lock(mutex_);
    const auto watchers = std::exchange(watchers_, {});
    lock.unlock();
    watchers.release_all();
}

}  // namespace memberlist::api
