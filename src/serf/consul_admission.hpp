// ConsulAdmission: refuses the members that a Consul client refuses (Consul: merge.go
// lanMergeDelegate). A single member that accepted such peers would connect two datacenters.
//
// For the node's thread.
#pragma once

#include <memory>
#include <string>

#include "base/logger.hpp"
#include "memberlist/delegate.hpp"
#include "serf/config.hpp"

namespace memberlist::serf {

class ConsulAdmission final : public AdmissionPolicy {
public:
    // Peers are compared with the name and the tags in `config`. If `config` has an admission
    // policy of its own, that policy is asked afterwards.
    ConsulAdmission(const Config& config, Logger log);

    std::error_code on_alive(const Node& peer) override;
    std::error_code on_merge(std::span<const Node> peers) override;

private:
    std::error_code judge(const Node& peer, const Tags& tags) const;
    std::error_code refuse_merge(const Node& peer, std::error_code reason);

    const std::string name_;  // in lower case
    const Tags tags_;
    const std::shared_ptr<AdmissionPolicy> next_;
    const Logger log_;
    std::error_code last_logged_;
};

}  // namespace memberlist::serf
