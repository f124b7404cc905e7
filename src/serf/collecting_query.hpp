// CollectingQuery: a query of ours as an operation of the node. It waits for the seeds, asks, and
// gathers the replies. Serf's query(), async_query(), recognition() and calls for keys are made of
// it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/fork.hpp"
#include "serf/running_serf.hpp"

namespace memberlist::serf {

class CollectingQuery : public std::enable_shared_from_this<CollectingQuery> {
public:
    // The functions run on the node's thread, and may be null.
    struct Question {
        std::string name;
        Bytes payload;
        QueryOptions options;
        std::function<Result<void>()> before_asking{};  ///< An error ends the operation.
        /// Is told who has answered, and returns whether that ends the query.
        std::function<bool(const std::string& member)> is_last_answer{};
    };

    static std::shared_ptr<CollectingQuery> create(RunningSerf& serf, Question question) {
        return std::make_shared<CollectingQuery>(serf.shared_from_this(), std::move(question));
    }
    CollectingQuery(std::shared_ptr<RunningSerf> serf, Question question)
        : serf_(std::move(serf)), question_(std::move(question)) {}

    // Call one of these, once. run() blocks.
    OpId start(Completion<> done, OpId id);
    Result<void> run();
    // Returns the replies so far. Thread-safe, because run() may give up while the query goes on.
    QueryReplies take_replies();

private:
    void ask();
    void on_reply(const QueryReply& reply);
    void close();

    const std::shared_ptr<RunningSerf> serf_;
    const Question question_;
    // These two are for the node's thread.
    std::optional<OpId> operation_;  // set once the operation has begun
    std::optional<QueryId> query_;   // set while the operation takes replies
    Mutex mutex_;                    // guards the member below
    QueryReplies replies_;
};

}  // namespace memberlist::serf
