// PendingCalls: remembers which of the application's calls wait for Serf's core. The node keeps
// their completions (base/seams/layer_calls.hpp), so an id may be that of an operation that is
// over.
//
// Not thread-safe. Only abort() calls or destroys a handler. The other functions hand handlers out,
// so the owner can call them after releasing its lock.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/call_back.hpp"
#include "memberlist/operation.hpp"
#include "serf/core/outputs.hpp"

namespace memberlist::serf {

class PendingCalls {
public:
    using ReplyHandler = std::function<void(const QueryReply&)>;
    using Unasked = std::function<void()>;  // begins a query that has waited for the seeds

    // The functions that add a call must not be used after close().
    void add(LamportTime intent, OpId operation) { intents_[intent] = operation; }
    std::vector<OpId>& own_leaves() { return own_leaves_; }
    void add(QueryId query, ReplyHandler&& on_reply) {
        replies_[query] = std::make_shared<ReplyHandler>(std::move(on_reply));
    }
    void add_unasked(OpId operation, Unasked&& ask) { unasked_[operation] = std::move(ask); }

    // Removes and returns the operation that waits for `intent`. Returns zero if it was taken
    // before, as happens when the timeout of an intent expires after the intent was sent.
    OpId take(LamportTime intent) {
        const auto waiting = intents_.extract(intent);
        return waiting.empty() ? OpId{} : waiting.mapped();
    }
    // These return null if there is no such query.
    Unasked take_unasked(OpId operation) {
        const auto waiting = unasked_.extract(operation);
        return waiting.empty() ? nullptr : std::move(waiting.mapped());
    }
    Unasked take_first_unasked() {
        return unasked_.empty() ? nullptr : take_unasked(unasked_.begin()->first);
    }
    std::size_t unasked_count() const { return unasked_.size(); }
    // Returns the handler of the reply's query, or null if the query is over. The query's last
    // reply also removes the handler.
    std::shared_ptr<ReplyHandler> handler_of(const DeliverReply& reply) {
        const auto found = replies_.find(reply.query);
        if (found == replies_.end()) return nullptr;
        auto handler = found->second;
        if (reply.reply.kind == QueryReply::Kind::end) replies_.erase(found);
        return handler;
    }

    // Call it when the node has stopped. Returns the calls that are still open.
    PendingCalls close() {
        PendingCalls open = std::exchange(*this, {});
        is_closed_ = true;
        return open;
    }
    bool is_closed() const { return is_closed_; }
    // Ends each query with its last reply.
    void abort() {
        for (auto& query : std::exchange(replies_, {}))
            call_back(CallbackKind::on_reply, [&] { (*query.second)({}); });
    }

private:
    std::map<LamportTime, OpId> intents_;
    std::map<QueryId, std::shared_ptr<ReplyHandler>> replies_;
    std::vector<OpId> own_leaves_;
    std::map<OpId, Unasked> unasked_;
    bool is_closed_ = false;
};

}  // namespace memberlist::serf
