#include "node_client/cause_text.hpp"

#include "base/advice.hpp"
#include "node_client/hexadecimal_key.hpp"

namespace memberlist::tools {

namespace {

std::string advice_on_key(Cause cause) {
    if (cause == Cause::key_is_text)
        return std::string("The node's key is the very text that we have read as base64, so ") +
               key_text_advice;
    if (cause == Cause::key_is_hexadecimal) return hexadecimal_key_advice;
    std::string advice =
        "Pass the key of the cluster with --keys-file, --keyring-file or --encrypt, or none if it has none.";
    if (cause == Cause::missing_key) advice += " The node has a key, and we have none.";
    return advice;
}

Explanation explain_plaintext(Cause cause, const std::string& node) {
    if (cause == Cause::unused_key)
        return {node + " has our key, but sends plain text.",
                "That is right while a key is being introduced (--verify-outgoing false). Until the second "
                "round, ask it without a key."};
    if (cause == Cause::unused_wrong_key)
        return {node + " sends plain text, and has another key than ours.",
                "If a key is being introduced, correct the wrong one before the second round."};
    return {node + " sends plain text, whereas we have a key.",
            "It has no key, or does not use one yet (--verify-outgoing false), which is right while a key is "
            "being introduced. Ask it without a key."};
}

std::string advice_without_connection(Cause cause) {
    const std::string advice =
        "Check the address and any firewalls in between, and make sure that the node is running. By default, "
        "Consul gossips on port 8301, Nomad on 4648, and Alertmanager on 9094.";
    if (cause == Cause::closed_port) return advice + " This port is closed, or a firewall rejects us.";
    if (cause == Cause::no_route)
        return advice + " This host has no route to the address, so a member should not advertise it.";
    return advice + " The host is down, a firewall shuts us out, or the node advertises a wrong address.";
}

}  // namespace

Explanation explain_cause(Cause cause, const std::string& place, const std::string& error) {
    const std::string node = "The node at " + place;
    switch (cause) {
        case Cause::wrong_key:
        case Cause::missing_key:
        case Cause::key_is_text:
        case Cause::key_is_hexadecimal:
            return {node + " does not share our key: " + error + ".", advice_on_key(cause)};
        case Cause::sends_plaintext:
        case Cause::unused_key:
        case Cause::unused_wrong_key: return explain_plaintext(cause, node);
        case Cause::wrong_label:
            return {node + " closes the connection without an answer, as nodes with a different label do.",
                    "Pass the label of the cluster with --label, or none if it has none. If the cluster runs "
                    "dskit, also pass --transport dskit. Or the port may belong to another program, or to a "
                    "proxy whose node is not running. Consul gossips on port 8301, not on 8300."};
        case Cause::needless_label: return {node + " answers only without a label.", "Omit --label."};
        case Cause::wrong_name:
            return {node + " has another name.",
                    "Omit --node, or look the name up with memberlist-debug-members."};
        case Cause::tls:
            return {"TLS with the node at " + place + " fails: " + error + ".",
                    "Pass the cluster's files with --tls-ca, --tls-cert and --tls-key, and the name in its "
                    "certificates with --tls-server-name."};
        case Cause::udp_blocked:
            return {node + " answers over TCP, but not over UDP.",
                    "Allow UDP in both directions, on both hosts and in any firewalls in between."};
        case Cause::tcp_blocked:
        case Cause::tcp_unanswered: {
            std::string advice =
                "Allow TCP to that port, on the node's host and in any firewalls or proxies in between.";
            if (cause == Cause::tcp_unanswered) advice += std::string(" ") + mtu_advice;
            return {node + " answers over UDP, but not over TCP: " + error + ".", advice};
        }
        case Cause::push_pull_unanswered:
            return {node + " answers pings, but not a request for its members (a push/pull): " + error + ".",
                    "Our settings fit, so look at its log. It may be too busy, or run a fork of memberlist "
                    "that expects more in a push/pull. A proxy in between may also cut large answers, or a "
                    "link may drop large packets: check its MTU."};
        case Cause::other_program:
        case Cause::too_large:
            return {"The program at " + place + " is not a memberlist node: " + error + ".",
                    "Pass the port that the node gossips on. By default, memberlist and Serf use 7946, "
                    "Consul uses 8301, and Nomad 4648."};
        case Cause::stuck:
            return {node + " accepts connections, but does not answer.",
                    std::string("It may be paused or overloaded: look at its log and its CPU usage. Or the "
                                "port may belong to another program. ") +
                        mtu_advice};
        default:
            return {"Nothing answers over TCP at " + place + ": " + error + ".",
                    advice_without_connection(cause)};
    }
}

}  // namespace memberlist::tools
