# Sourced by the scenarios with Serf: their nodes are Go's Serf agent and ours, with one command
# line. Only the C++ nodes reconnect to failed members, so Go's nodes cannot hide a failure of ours.

scenario_go=2 scenario_cpp=1 scenario_hosts=1 scenario_seconds=10 scenario_timeout=400
scenario_go_program=serf scenario_go_target=go_serf
scenario_refuses="label encrypt key-bits compression protocol delegate-versions"
preset=${preset:-dev}
check_counts() { ((go_count >= 2 && cpp_count >= 1)) || fail "this scenario needs two Go nodes and a C++ node"; }

flags_of() { flags=(); }

# start_process NAME --name NAME --bind ADDRESS FLAGS...: replaces the one in nodes.sh.
start_process() {
    local process=$1 events=$dir/$1.events command
    local -A reconnect_interval=([go]=24h [cpp]=2s)
    address[$process]=$5
    jq -n --arg interval "${reconnect_interval[$(kind_of "$process")]}" \
        --arg handler "member-join,member-leave,member-failed=$parts/serf_event.sh ${events@Q}" \
        '{reconnect_interval: $interval, event_handlers: [$handler], leave_on_terminate: true}' >"$dir/$process.json"
    command=("$(program_of "$process")" agent -config-file "$dir/$process.json" -profile "$profile"
        -log-level debug -node "${@:3}")
    printf '+ %s\n' "${command[*]}"
    [[ ! -f "$events" ]] || cat "$dir/$process".{events,log} >>"$dir/$process.before"
    : >"$events"
    rm -rf "$events.alive"
    mkdir "$events.alive"
    ip netns exec "$network-$process" "${command[@]}" >"$dir/$process.log" 2>&1 &
    pid[$process]=$!
    wait_until "$process lists itself" saw "$process" join "$process"
}

# check_reconnects NAME...: after $seconds without a failure, cuts these nodes off from the others
# and kills the last Go node. The sides must reunite when the partition ends, and then find the
# killed node, which restarts without a seed.
check_reconnects() {
    local crashed=go-$go_count others name
    local -A gossip_to_the_dead=([local]=15 [lan]=30 [wan]=60)
    wait_for "$seconds"
    check_departures
    victims=("${nodes[@]}")
    kill_node "$crashed"
    others=$(others_than "$@" | xargs)
    cut_off "$*" "$others"
    wait_until "one side lists only $*" views_are "$*" "$*"
    wait_until "the other lists only $others" views_are "$others" "$others"
    # Until then, gossip could reunite the sides without a reconnect.
    wait_for $((gossip_to_the_dead[$profile] + 2))
    # Faults in other chains stay.
    for name in $(running); do in_host "$name" iptables -w -F INPUT; done
    wait_until "the sides have reunited" everyone_lists_all
    start_node "$crashed"
    wait_until "$crashed, which restarted alone, is back" everyone_lists_all
}
