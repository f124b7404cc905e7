# Serf without any UDP: the C++ node heals a partition and finds a restarted member.

source interop/clusters/lib/serf_nodes.sh
scenario_profile=local   # news spreads only by push/pull, which is most frequent in this profile

prepare_host() { in_host "$1" iptables -w -t raw -A PREROUTING -p udp -j DROP; }

run_scenario() {
    start_all
    check_reconnects $(of_kind cpp)
    local name
    for name in "${nodes[@]}"; do in_host "$name" iptables -w -t raw -F; done
}
