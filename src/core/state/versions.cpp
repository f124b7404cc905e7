#include "core/state/versions.hpp"

#include <string_view>

#include "base/advice.hpp"

namespace memberlist::core {

namespace {

// The range of versions that a node understands, and the version that it speaks, either of the
// memberlist protocol or of the application's.
struct Spoken {
    std::uint8_t lowest;
    std::uint8_t highest;
    std::uint8_t current;

    bool understands(std::uint8_t version) const { return version >= lowest && version <= highest; }
    std::string range() const { return std::to_string(lowest) + " to " + std::to_string(highest); }
};

std::optional<std::string> incompatibility(std::string_view kind, const Spoken& theirs, const Spoken& ours) {
    const auto version = [&](std::uint8_t number) {
        return std::string(kind) + " version " + std::to_string(number);
    };
    if (!theirs.understands(theirs.current))
        return "it speaks " + version(theirs.current) + ", outside its own range " + theirs.range();
    if (!ours.understands(theirs.current))
        return "it speaks " + version(theirs.current) + ", and we understand " + ours.range();
    if (!theirs.understands(ours.current))
        return "we speak " + version(ours.current) + ", and it understands " + theirs.range();
    return std::nullopt;
}

}  // namespace

std::optional<std::string> incompatibility(const ProtocolVersions& theirs, const ProtocolVersions& ours) {
    auto reason = incompatibility("protocol", {theirs.protocol_min, theirs.protocol_max, theirs.protocol},
                                  {ours.protocol_min, ours.protocol_max, ours.protocol});
    if (reason) return reason;
    reason = incompatibility("delegate", {theirs.delegate_min, theirs.delegate_max, theirs.delegate},
                             {ours.delegate_min, ours.delegate_max, ours.delegate});
    if (reason && needs_serf(ours, theirs))
        reason->append("; it seems to run Serf or Consul, so ").append(serf_advice);
    return reason;
}

}  // namespace memberlist::core
