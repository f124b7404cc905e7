// PendingCalls: holds the completion handlers of the application's leaves and queries until Serf's
// core has finished them.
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
#include "memberlist/completion.hpp"
#include "serf/core/outputs.hpp"

namespace memberlist::serf {

class PendingCalls {
public:
    using ReplyHandler = std::function<void(QueryId, const QueryReply&)>;

    // The functions that add a call must not be used after close().
    void add(LamportTime intent, Completion<>&& done) { intents_[intent] = std::move(done); }
    void add_own_leave(Completion<>&& done) { own_leaves_.push_back(std::move(done)); }
    void add(QueryId query, ReplyHandler&& on_reply) {
        replies_[query] = std::make_shared<ReplyHandler>(std::move(on_reply));
    }

    // Removes and returns the completion that waits for `intent`. Returns an empty one if it was
    // taken before, as happens when the timeout of an intent expires after the intent was sent.
    Completion<> take(LamportTime intent) {
        const auto waiting = intents_.extract(intent);
        return waiting.empty() ? Completion<>() : std::move(waiting.mapped());
    }
    std::vector<Completion<>> take_own_leaves() { return std::exchange(own_leaves_, {}); }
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
    // Ends each leave with `shutting_down`, and each query with its last reply.
    void abort() {
        for (Completion<>& done : take_own_leaves()) call_back([&] { done(Errc::shutting_down); });
        for (auto& intent : std::exchange(intents_, {}))
            call_back([&] { intent.second(Errc::shutting_down); });
        for (auto& query : std::exchange(replies_, {}))
            call_back(CallbackKind::on_reply, [&] { (*query.second)(query.first, {}); });
    }

private:
    std::map<LamportTime, Completion<>> intents_;
    std::map<QueryId, std::shared_ptr<ReplyHandler>> replies_;
    std::vector<Completion<>> own_leaves_;
    bool is_closed_ = false;
};

}  // namespace memberlist::serf
