// A node that leaves in the destructor of a global. That runs after the exit handler of OpenSSL,
// which is first used later than the global is constructed.
#include <optional>

#include "visit.hpp"

namespace {

// With a state, the leave goes over a stream, which asks OpenSSL for a new cipher.
struct DelegateWithState : memberlist::Delegate {
    memberlist::Bytes local_state(bool) override { return memberlist::to_bytes(std::string_view("state")); }
};

struct Service {
    ~Service() { host::require(node && node->leave(host::patience), "the node leaves during the exit"); }

    std::optional<memberlist::Memberlist> node;
};

Service service;

}  // namespace

int main() {
    auto config = host::config_of_node(1);
    config.delegate = std::make_shared<DelegateWithState>();
    service.node = memberlist::Memberlist::create(config).value();
    host::join_and_ask(*service.node);
}
