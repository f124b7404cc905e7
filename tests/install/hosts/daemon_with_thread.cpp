// daemon() leaves a node's own thread behind. That node then refuses all calls and says why, and a
// new one can take its port.
#include "supervisor.hpp"

namespace {

template <class Value>
void require_refusal(const memberlist::Result<Value>& result, const std::string& call) {
    host::require(!result && result.error().code == memberlist::Errc::shutting_down,
                  (call + " fails with shutting_down").c_str());
    host::require(result.error().detail.find("fork") != std::string::npos,
                  (call + " blames the fork").c_str());
}

}  // namespace

int main() {
    using host::patience;
    host::Supervisor supervisor;
    auto config = host::config_of_node(1);
    auto inherited = memberlist::Memberlist::create(config).value();
    inherited.join(host::seeds(), patience).value();
    const memberlist::Node self = inherited.local_node();
    config.bind_port = inherited.bound_address().port;

    supervisor.daemonize();
    require_refusal(inherited.join(host::seeds(), patience), "join()");
    require_refusal(inherited.wait_until_ready(patience), "wait_until_ready()");
    require_refusal(inherited.ping(self, patience), "ping()");
    require_refusal(inherited.set_metadata({}, patience), "set_metadata()");
    require_refusal(inherited.send_best_effort(self, {}), "send_best_effort()");
    require_refusal(inherited.send(host::go_node, "topic", "text"), "send()");
    require_refusal(inherited.broadcast("topic", "text"), "broadcast()");
    require_refusal(inherited.request(host::go_node, "topic", "text", patience), "request()");
    require_refusal(inherited.leave(patience), "leave()");

    host::visit(config);
}
