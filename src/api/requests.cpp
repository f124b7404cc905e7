#include "api/requests.hpp"

#include <algorithm>
#include <atomic>
#include <tuple>

#include "api/running_node.hpp"
#include "memberlist/text.hpp"

namespace memberlist::api {

namespace {

Error about_member(Errc code, const std::string& member, const std::string& what) {
    return {code, render_text(member, name_bytes_shown, TextForm::quoted) + what};
}

// Returns what TopicRequest::reply() calls.
auto replier_of(RunningNode& owner, CallPart part, const TopicMessage& request) {
    const SendMode mode = part.role == CallPart::stream_request ? SendMode::stream : SendMode::automatic;
    return [weak = owner.weak_from_this(), member = request.sender.name, topic = request.topic, mode,
            call = part.call,
            is_answered = std::make_shared<std::atomic<bool>>(false)](BytesView answer) -> Result<void> {
        const auto node = weak.lock();
        if (node == nullptr) return Errc::shutting_down;
        auto reply = node->address(member, topic, answer, mode, {CallPart::reply, call});
        if (!reply) return reply.error();
        if (is_answered->exchange(true))
            return Error{Errc::invalid_argument, "the request has been answered already"};
        auto posted = node->outbox().post(std::move(*reply), no_timeout);
        if (!posted) *is_answered = false;
        return posted;
    };
}

}  // namespace

struct Requests::Call {
    OpId timer{};
    std::uint64_t number = 0;
    std::string member;
    std::string topic;
    Result<Addressed> request = Errc::invalid_argument;
    bool is_open = false;
    std::optional<Result<Bytes>> outcome;
};

Requests::Requests(RunningNode& node, const Config& config, const HashKey& hash_key)
    : node_(node), open_max_(config.limits.open_calls), hash_key_(hash_key) {
    for (const auto& [topic, handler] : config.on_request) handlers_.set(topic, handler);
}

OpId Requests::start(OpId id, const Question& question, Done done) {
    constexpr Duration timer_max = std::chrono::hours(24 * 365);
    const auto call = std::make_shared<Call>();
    const OpId unique = node_.reserve();
    call->timer = id == OpId{} ? unique : id;
    // Hard to guess, so that only who saw the request can forge its reply. With the time, because a
    // Config::random_seed gives the same key after a restart.
    const std::string seed = std::to_string(static_cast<std::uint64_t>(unique)) + ' ' +
                             std::to_string(node_.engine().now().time_since_epoch().count());
    call->number = siphash::hash<1, 3>(hash_key_, seed) | 1;
    call->member = question.member;
    call->topic = question.topic;
    const auto role = question.mode == SendMode::stream ? CallPart::stream_request : CallPart::request;
    call->request =
        node_.address(question.member, question.topic, question.payload, question.mode, {role, call->number});

    auto finish = [this, call, done = std::move(done)](std::error_code error,
                                                       endpoint::Finish timer) mutable {
        if (call->is_open) open_.erase(call->number);
        if (!call->outcome) call->outcome = error ? std::move(timer.error) : Error(Errc::timed_out);
        const std::error_code code = *call->outcome ? make_error_code(Errc::ok) : call->outcome->error().code;
        done(code, std::move(*call->outcome));
    };
    const Duration timeout = std::min(question.timeout, timer_max);
    return node_.begin(call->timer, endpoint::Timer{timeout}, std::move(finish),
                       [this, call, timeout] { return open(call, timeout); });
}

Result<void> Requests::open(const std::shared_ptr<Call>& call, Duration timeout) {
    if (timeout <= Duration::zero())
        return Error{Errc::invalid_argument, "a request needs a positive timeout: its reply may get lost"};
    if (!call->request) return call->request.error();
    if (!node_.view().find(call->member))
        return about_member(Errc::unknown_node, call->member, " is no longer a member");
    if (open_.size() >= open_max_)
        return Error{Errc::limit_exceeded, "too many requests are open; see limits.open_calls"};
    call->is_open = open_.emplace(call->number, call).second;
    if (!call->is_open) return Errc::limit_exceeded;
    return node_.outbox().post(std::move(*call->request), timeout,
                               [this, call](std::error_code error) { end(*call, Error(error)); });
}

// The cancellation is posted. Should the timer expire first, its id may belong to another operation
// by then.
void Requests::end(Call& call, Result<Bytes> outcome) {
    if (call.outcome) return;
    call.outcome = std::move(outcome);
    node_.engine().post([this, number = call.number](std::error_code refused) {
        if (refused) return;
        if (const auto still = open_.find(number); still != open_.end())
            node_.cancel_now(still->second->timer);
    });
}

bool Requests::on_message(Memberlist& node, CallPart part, TopicMessage message) {
    if (part.role == CallPart::request || part.role == CallPart::stream_request) {
        const auto handler = handlers_.find(message.topic);
        if (handler == nullptr) {
            refuse(part.call, message);
            return false;
        }
        auto replier = replier_of(node_, part, message);
        (*handler)(node, TopicRequest{std::move(message), std::move(replier)});
        return true;
    }
    // A reply that comes late or twice is no fault.
    const auto found = open_.find(part.call);
    if (found == open_.end()) return true;
    Call& call = *found->second;
    if (call.member != message.sender.name || call.topic != message.topic) return true;
    if (part.role == CallPart::reply) {
        end(call, std::move(message.payload));
    } else {
        end(call, about_member(Errc::unhandled_topic, call.member, " has no handler for this request"));
    }
    return true;
}

// Always in a packet, so that a stranger cannot make us dial.
void Requests::refuse(std::uint64_t call, const TopicMessage& request) {
    if (!refusals_.take(node_.engine().now())) return;
    const auto refusal =
        node_.address(request.sender.name, request.topic, {}, SendMode::packet, {CallPart::no_handler, call});
    if (refusal) std::ignore = node_.send_best_effort(refusal->to, refusal->message);
}

void Requests::on_gone(const std::string& member) {
    for (const auto& [number, call] : open_) {
        if (call->member == member)
            end(*call, about_member(Errc::no_response, member, " failed or left before it replied"));
    }
}

}  // namespace memberlist::api
