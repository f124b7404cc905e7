#include "sim/experiments/protocol_variant.hpp"

#include "core/state/versions.hpp"

namespace memberlist::sim::papers {

void ProtocolVariant::apply(endpoint::EndpointConfig& config) const {
    core::SwimConfig& swim = config.swim;
    if (rules != Rules::ours) core::drop_extensions(swim);
    swim.suspicion_mult = alpha;
    swim.suspicion_max_timeout_mult = lha_suspicion ? beta : 1;
    // Without Lifeguard's dynamic suspicion timeouts (LHA-Suspicion), confirmations of a suspicion
    // change nothing and are not passed on.
    if (!lha_suspicion) {
        swim.suspicion_confirmations = 0;
    } else if (rules == Rules::paper) {
        swim.suspicion_confirmations = 3;
    }
    swim.buddy_system = buddy_system;
    swim.health_as_published = rules == Rules::paper;
    // The local health counter goes up to 8 in the Lifeguard paper, and up to 7 in Go.
    swim.awareness_max_multiplier = !lha_probe ? 1 : rules == Rules::paper ? 9 : 8;
    // Compressing would take half of the simulation's time.
    config.frame.compression = wire::Compression::none;
    // Nacks belong to Lifeguard's health-aware probing (LHA-Probe). To turn them off, nodes
    // announce an older protocol version, whose speakers are not asked for nacks.
    if (!lha_probe) config.local.versions.protocol_max = core::protocol_with_nack - 1;
}

}  // namespace memberlist::sim::papers
