// Membership events: alice prints them while bob joins, changes his metadata and leaves.
#include <memberlist/memberlist.hpp>

#include <future>
#include <iostream>
#include <string_view>

using namespace std::chrono_literals;
using namespace memberlist;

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

Config on_loopback(const std::string& name) {
    Config config = Config::local();
    config.name = name;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;       // picks a free port
    config.tcp_timeout = 1min;  // enough even for a busy machine
    return config;
}

int main() try {
    Printer printer;  // declared before the node, which calls it until it is gone
    Config watching = on_loopback("alice");
    watching.on_event = [&printer](const Event& event) { std::visit(printer, event); };
    const Memberlist alice = Memberlist::create(watching).value();

    Config standby = on_loopback("bob");
    standby.metadata = to_bytes("standby");
    Memberlist bob = Memberlist::create(standby).value();

    bob.join(alice.bound_address().to_string(), 1min).value();
    std::cout << "members: " << alice.member_count() << '\n';
    bob.set_metadata(to_bytes("primary"), 1min).value();
    if (const auto left = bob.leave(1min); !left) std::cerr << left.error().message() << '\n';

    if (printer.bob_has_left.get_future().wait_for(1min) != std::future_status::ready)
        throw std::runtime_error("alice has not seen bob leave");
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
