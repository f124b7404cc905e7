// One core, fed with messages, and what it does.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "serf/core/codec.hpp"
#include "serf/core/core.hpp"

namespace memberlist::serf {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;

// Finds text literally.
struct PlainMatcher final : Matcher {
    bool matches(std::string_view expression, std::string_view text) override {
        return text.find(expression) != std::string_view::npos;
    }
};

struct Fixture {
    explicit Fixture(CoreConfig config = {}) {
        config.name = "us";
        core = std::make_unique<Core>(std::move(config), Rng(1), matcher);
        core->start(now);
        join("us");
        core->take_outputs();
    }

    static Node node(const std::string& name) {
        Node node;
        node.name = name;
        node.address =
            SocketAddress::parse("10.0.0." + std::to_string(1 + name.size() % 250) + ":7946").value();
        node.meta = encode_tags({{"role", name}});
        return node;
    }
    void join(const std::string& name) { core->on_joined(now, node(name)); }
    void join_and_answer(const std::string& name) {
        join(name);
        core->on_answered(name, node(name).address);
    }
    void lose(const std::string& name) { core->on_gone(now, node(name)); }
    template <class Message>
    void receive(MessageType type, const Message& message) {
        core->on_message(now, encode_message(type, message));
    }
    void leave_intent(LamportTime time, std::string_view name, bool prune = false) {
        receive(MessageType::leave_intent, LeaveIntent{.time = time, .node = name, .prune = prune});
    }
    void join_intent(LamportTime time, std::string_view name) {
        receive(MessageType::join_intent, JoinIntent{.time = time, .node = name});
    }
    MemberStatus status(std::string_view name) const {
        const MemberRecord* const record = core->context().members.find(name);
        return record == nullptr ? MemberStatus::none : record->member.status;
    }
    std::size_t gossip() { return core->broadcasts(now, 2, 1'400).size(); }
    void pass(Duration time) {
        const TimePoint end = now + time;
        while (core->next_deadline() && *core->next_deadline() <= end) {
            now = std::max(now, *core->next_deadline());
            core->on_deadline(now);
        }
        now = end;
    }
    // The messages sent since the last call.
    std::vector<SendMessage> sent() {
        std::vector<SendMessage> messages;
        for (const Output& output : core->take_outputs()) {
            if (const auto* message = std::get_if<SendMessage>(&output)) messages.push_back(*message);
        }
        return messages;
    }
    // The application's events since the last call.
    Names told() {
        Names names;
        for (const Output& output : core->take_outputs()) {
            if (std::holds_alternative<AskClaimant>(output)) names.emplace_back("vote lost");
            const auto* const delivery = std::get_if<Deliver>(&output);
            if (delivery == nullptr) continue;
            if (const auto* change = std::get_if<MemberEvent>(&delivery->event)) {
                for (const Member& member : change->members)
                    names.push_back(std::string(member_change_name(change->change)) + ' ' + member.name);
            } else if (const auto* user = std::get_if<UserEvent>(&delivery->event)) {
                names.push_back("user " + user->name + ' ' + std::string(as_text(user->payload)));
            } else if (const auto* query = std::get_if<Query>(&delivery->event)) {
                names.push_back("query " + query->name);
            }
        }
        return names;
    }

    TimePoint now{1h};
    PlainMatcher matcher;
    std::unique_ptr<Core> core;
};

}  // namespace memberlist::serf
