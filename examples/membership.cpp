// Membership events: alice prints them while bob joins, changes his metadata and leaves.
#include <memberlist/memberlist.hpp>

#include <future>
#include <iostream>
#include <string_view>

using namespace std::chrono_literals;
using namespace memberlist;

// --- events ---

// Prints events. Called on the node's own thread, so it must be quick.
struct Printer {
    std::promise<void> bob_has_left;

    void operator()(const NodeJoined& event) { print("joined", event.node); }
    void operator()(const NodeUpdated& event) { print("changed", event.node); }
    void operator()(const NodeSuspected& event) { print("may have failed", event.node); }
    void operator()(const NodeUnreachable& event) { print("may have failed", event.node); }
    void operator()(const NodeRefuted& event) { print("has not failed", event.node); }
    void operator()(const NodeLeft& event) {
        print(event.graceful ? "left" : "failed", event.node);
        bob_has_left.set_value();
    }
    void operator()(const NameConflict& event) { print("has a name conflict", event.existing); }
    void operator()(const UserMessage&) {}
    void operator()(const SeedsTried&) {}

    static void print(std::string_view what, const Node& node) {
        std::cout << what << ": " << node.name << ' ' << as_text(node.meta) << std::endl;
    }
};

// --- program ---

int main() {
    Printer printer;
    Config config = Config::local();
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;       // pick a free port
    config.tcp_timeout = 1min;  // enough even for a busy machine
    config.name = "alice";
    config.on_event = [&printer](const Event& event) { std::visit(printer, event); };
    auto alice = Memberlist::create(config);

    config.name = "bob";
    config.on_event = nullptr;
    config.metadata = to_bytes("standby");
    auto bob = Memberlist::create(config);
    if (!alice || !bob) return 1;

    if (const auto joined = bob->join({alice->bound_address().to_string()}, 1min); !joined)
        return std::cerr << joined.error().message() << '\n', 1;
    std::cout << "members: " << alice->member_count() << '\n';

    if (const auto changed = bob->set_metadata(to_bytes("primary"), 1min); !changed)
        return std::cerr << changed.error().message() << '\n', 1;

    if (const auto left = bob->leave(1min); !left) return std::cerr << left.error().message() << '\n', 1;
    if (printer.bob_has_left.get_future().wait_for(1min) != std::future_status::ready) return 1;
}
