#include "debug/ping_advice.hpp"

namespace memberlist::tools {

std::string advice_on(const UnansweredPings& pings) {
    // If a tenth of all packets get lost, five pings in a row fail once in 4,000 times.
    constexpr std::uint64_t beyond_loss = 5;
    const bool is_padded = pings.padded_bytes > 0;
    if (pings.used_streams && !is_padded) return "";
    if (pings.count < beyond_loss && is_padded)
        return "The node answers small pings now. Repeat with -c 50 to tell random loss from a link that "
               "drops large packets.";
    if (pings.count < beyond_loss)
        return "The node answers now, so it was paused, or packets were lost. Repeat with -c 50 to see how "
               "many get lost.";
    const std::string count = std::to_string(pings.count);
    if (is_padded)
        return "The node answers small pings now, but has answered none of " + count + " pings of " +
               std::to_string(pings.padded_bytes) +
               " bytes. If it also answers without -s, a link drops large packets: check its MTU.";
    return "The node has answered none of " + count +
           " pings that ask for the answer at this host's own address. It does answer a ping without that "
           "address, at the address from which the ping came. Unless the node was paused, a NAT lies between "
           "it and this host.";
}

}  // namespace memberlist::tools
