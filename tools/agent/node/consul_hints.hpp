// ConsulHints: logs once which options to use if the agent meets Consul without --consul, or tries
// to join one of Consul's other ports. Use it only on the node's thread.
#pragma once

#include "base/logger.hpp"
#include "memberlist/config.hpp"

namespace memberlist::agent {

struct Options;

// The message of a `bind_failed`, with what to do if Consul's own agent may have the port.
std::string explain_bind_failure(const Error& error, const Options& options);

class ConsulHints {
public:
    ConsulHints(bool is_in_consul, const Config& config)
        : is_in_consul_(is_in_consul), name_(config.name), log_(config.log, config.log_level, config.name) {}

    void on_event(const Event& event);

private:
    void on_member(const Node& member);
    void on_failure(const SocketAddress& seed);

    bool is_in_consul_;
    const std::string name_;
    const Logger log_;
    bool has_named_option_ = false;
    bool has_named_port_ = false;
};

}  // namespace memberlist::agent
