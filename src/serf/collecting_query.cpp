#include "serf/collecting_query.hpp"

#include <utility>

namespace memberlist::serf {

OpId CollectingQuery::start(Completion<> done, OpId id) {
    const auto begin = [self = shared_from_this()](OpId operation) {
        self->operation_ = operation;
        return self->serf_->ask_after_seeds(operation, [self] { self->ask(); });
    };
    auto end = [self = shared_from_this(), done = std::move(done)](const Error& outcome) mutable {
        done.call_with_detail(outcome);
        self->close();
    };
    return open_operation(serf_->node(), id, no_timeout, begin, taking_detail(std::move(end)));
}

Result<void> CollectingQuery::run() {
    OpId id{};
    Result<void> ended = block_with_timeout(serf_->node(), [&](Completion<> done) {
        id = start(std::move(done), {});
        return serf_->longest_query(question_.options);
    });
    if (!ended && id != OpId{}) serf_->node().cancel(id);
    return ended;
}

QueryReplies CollectingQuery::take_replies() {
    const std::lock_guard lock(mutex_);
    return std::exchange(replies_, {});
}

void CollectingQuery::ask() {
    if (question_.before_asking) {
        if (auto allowed = question_.before_asking(); !allowed)
            return finish_operation(serf_->node(), operation_.value(), allowed.error());
    }
    const auto started =
        serf_->start_query(question_.name, question_.payload, question_.options,
                           [self = shared_from_this()](const QueryReply& reply) { self->on_reply(reply); });
    if (!started) return finish_operation(serf_->node(), operation_.value(), started.error());
    query_ = started->id;
}

void CollectingQuery::on_reply(const QueryReply& reply) {
    if (reply.kind == QueryReply::Kind::end) {
        // A shutdown ends a query with the same reply, on any thread. The node then ends the
        // operation.
        if (!serf_->check_running()) return;
        query_.reset();
        return finish_operation(serf_->node(), operation_.value(), Errc::ok);
    }
    if (!query_) return;  // the caller may be reading what `question_` refers to
    const bool is_answer = reply.kind == QueryReply::Kind::answer;
    {
        const std::lock_guard lock(mutex_);
        if (is_answer) {
            replies_.answers.emplace(reply.from, reply.payload);
        } else {
            replies_.acks.push_back(reply.from);
        }
    }
    if (is_answer && question_.is_last_answer && question_.is_last_answer(reply.from))
        finish_operation(serf_->node(), operation_.value(), Errc::ok);
}

// Otherwise, the query would begin later, or count as open until its deadline.
void CollectingQuery::close() {
    if (operation_) serf_->forget_unasked(*operation_);
    if (const auto query = std::exchange(query_, std::nullopt)) serf_->cancel_query(*query);
}

}  // namespace memberlist::serf
