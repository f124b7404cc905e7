// Requests: asks members and waits for their replies, and hands their requests to the handlers.
// docs/topics.md has the messages.
//
// An open request is a timer of the engine, which gives it its id, its timeout and its end at a
// shutdown. Whatever else ends it notes the outcome and cancels that timer. start() and handlers()
// are for any thread; all else runs on the engine's.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/topics/handler_table.hpp"
#include "api/topics/topic_envelope.hpp"
#include "base/keyed_hash.hpp"
#include "base/rate_limit.hpp"
#include "memberlist/completion.hpp"
#include "memberlist/config.hpp"

namespace memberlist::api {

class RunningNode;

class Requests {
public:
    // Requests without a handler that are told so. Anybody can ask in a member's name.
    static constexpr std::size_t refusals_per_second = 1'024;

    // Receives the reply or the error, and its code.
    using Done = Completion<Result<Bytes>>;
    struct Question {
        std::string_view member;
        std::string_view topic;
        BytesView payload;
        Duration timeout;
        SendMode mode;
    };

    Requests(RunningNode& node, const Config& config, const HashKey& hash_key);

    // See Memberlist::request(). Otherwise like RunningNode::begin().
    OpId start(OpId id, const Question& question, Done done);
    HandlerTable<RequestHandler>& handlers() { return handlers_; }

    // Returns false for a request without a handler.
    bool on_message(Memberlist& node, CallPart part, TopicMessage message);
    // The member has failed or left.
    void on_gone(const std::string& member);

private:
    struct Call;

    Result<void> open(const std::shared_ptr<Call>& call, Duration timeout);
    void end(Call& call, Result<Bytes> outcome);
    void refuse(std::uint64_t call, const TopicMessage& request);

    RunningNode& node_;
    const std::size_t open_max_;
    const HashKey hash_key_;
    HandlerTable<RequestHandler> handlers_;
    std::map<std::uint64_t, std::shared_ptr<Call>> open_;  // by their numbers
    RateLimit refusals_{refusals_per_second};
};

}  // namespace memberlist::api
