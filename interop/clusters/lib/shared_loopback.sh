# Sourced after swap.sh: all nodes share one network namespace with only loopback. Start the member
# in the group $member_group, by which iptables marks the connections that it opens. `marked` then
# matches all its traffic.

scenario_hosts=1
member_group=7946
marked=(-m connmark --mark 1)

in_host() { ip netns exec "$network" "${@:2}"; }
add_host() { host_ip[$1]=127.0.0.1${1##*-}; }
firewall() { in_host "$member" iptables -w "$@"; }

make_network() {
    remove_stale_hosts
    add_host "$member"
    { network_is_possible &&
        firewall -t mangle -A OUTPUT -m owner --gid-owner $member_group -d 127.0.0.8/29 -j CONNMARK --set-mark 1; } ||
        skip "no network namespace with iptables and its modules owner and connmark, which takes root"
    firewall -t mangle -A OUTPUT -d "${host_ip[$member]}" -j CONNMARK --set-mark 1
    # These two only count.
    firewall -t mangle -A INPUT "${marked[@]}"
    firewall -t mangle -A INPUT "${marked[@]}" ! -s "${host_ip[$member]}" -p tcp --tcp-flags SYN,ACK SYN,ACK
    ip -n "$network" link set lo up
}
