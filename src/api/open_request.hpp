// OpenRequest: the state that all copies of a TopicRequest share. The caller gets exactly one
// answer: the first reply or failure, or else a failure when the last copy is destroyed.
// Thread-safe.
#pragma once

#include <atomic>
#include <memory>

#include "messaging/frames.hpp"
#include "messaging/host.hpp"

namespace memberlist::api {

class RunningNode;

class OpenRequest : public std::enable_shared_from_this<OpenRequest> {
public:
    OpenRequest(std::weak_ptr<RunningNode> node, const TopicMessage& request,
                const messaging::RequestTerms& terms)
        : node_(std::move(node)),
          sender_(request.sender),
          topic_(request.topic),
          id_(terms.id),
          mode_(terms.reply_mode),
          deadline_(terms.deadline) {}
    ~OpenRequest();
    OpenRequest(const OpenRequest&) = delete;
    OpenRequest& operator=(const OpenRequest&) = delete;

    // These three implement the members of the same names in TopicRequest.
    Result<void> reply(BytesView answer);
    Result<void> fail(std::string_view text) { return end(messaging::StatusCode::failed, text); }
    std::optional<Duration> time_left() const;

private:
    Result<void> end(messaging::StatusCode status, std::string_view text);
    void on_reply_refused(RunningNode& node, const Error& why);
    void give_up();

    const std::weak_ptr<RunningNode> node_;
    const Node sender_;
    const std::string topic_;
    const messaging::RequestId id_;
    const SendMode mode_;
    const std::optional<TimePoint> deadline_;
    std::atomic<bool> is_answered_{false};
    std::atomic<const char*> refusal_{nullptr};  // why the last reply was not sent
};

}  // namespace memberlist::api
