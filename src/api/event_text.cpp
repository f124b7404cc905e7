// Builds the line of text that to_string(Event) returns.
#include "base/overloaded.hpp"
#include "memberlist/event.hpp"
#include "memberlist/text.hpp"

namespace memberlist {

namespace {

std::string shown_name(const std::string& name) {
    return render_text(name, name_bytes_shown, TextForm::field);
}

std::string shown_node(const Node& node) {
    return shown_name(node.name) + " (" + node.address.to_string() + ")";
}

std::string shown_bytes(BytesView bytes) {
    return render_text(as_text(bytes), payload_bytes_shown, TextForm::quoted);
}

std::string shown_seeds(const SeedsTried& tried) {
    if (tried.error.code) return render_text(tried.error.message(), message_bytes_shown, TextForm::printable);
    return "seeds joined: " + std::to_string(tried.summary.joined);
}

}  // namespace

std::string detail::event_text(const Event& event) {
    return std::visit(
        Overloaded{
            [](const NodeJoined& e) { return shown_node(e.node) + " joined"; },
            [](const NodeLeft& e) { return shown_node(e.node) + (e.graceful ? " left" : " failed"); },
            [](const NodeUpdated& e) {
                return shown_node(e.node) + " has the metadata " + shown_bytes(e.node.meta);
            },
            [](const NodeSuspected& e) {
                return shown_node(e.node) + " is suspected" +
                       (e.accuser.empty() ? "" : " by " + shown_name(e.accuser));
            },
            [](const NodeUnreachable& e) { return shown_node(e.node) + " is unreachable"; },
            [](const NodeRefuted& e) { return shown_node(e.node) + " is no longer suspected"; },
            [](const NameConflict& e) {
                return e.claimant.address.to_string() + " claims the name of " + shown_node(e.existing);
            },
            [](const UserMessage& e) { return e.from.to_string() + " sent " + shown_bytes(e.payload); },
            [](const SeedsTried& e) { return shown_seeds(e); },
        },
        event);
}

}  // namespace memberlist
