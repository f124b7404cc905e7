# TCP is blocked once all nodes have joined: packets alone keep the members and spread their news.

# 35 s are longer than the push/pull interval of profile lan.
scenario_go=3 scenario_cpp=3 scenario_seconds=35 scenario_hosts=1 scenario_counts_probes=1 scenario_timeout=240

flags_of() { flags=(--meta "$(meta_of "$1")" --send-every 500ms); }

run_scenario() {
    start_all
    cut_off "${nodes[*]}" "${nodes[*]}" -p tcp
    local before segments name
    before=$(since_start)
    segments=$(tcp_segments_received)
    watch_probe_rounds "$seconds"
    wait_until "packets still arrive" a_packet_arrived_since "$before"
    wait_until "every node lists all ${#nodes[@]}, and no suspicion is left" all_is_well
    [[ $(tcp_segments_received) == "$segments" ]] || give_up "no stream should have arrived"
    for name in $(last_of_each_kind); do
        leave "$name"
        wait_until "all others saw $name leave" everyone_saw left "$name" $(running)
    done
    name=$(running | tail -n 1)
    victims+=("$name")
    kill_node "$name"
    wait_until "all others saw $name fail" everyone_saw failed "$name" $(running)
    mend $(running)
}

# a_packet_arrived_since SECONDS
a_packet_arrived_since() {
    awk -F'\t' -v since="$1" '$1 > since + 1 && $3 == "message-udp" { found = 1 } END { exit !found }' "$dir/rows"
}

# tcp_segments_received: the kernel's count for each host, without what the firewall has dropped.
tcp_segments_received() {
    local name
    for name in "${nodes[@]}"; do
        # shellcheck disable=SC2016  # for awk
        in_host "$name" awk '$1 == "Tcp:" && !column { while ($(++column) != "InSegs" && column < NF); next }
            $1 == "Tcp:" { print $column; found = 1 } END { exit !found }' /proc/net/snmp || return 1
    done
}
