# A Go registry cannot tell that one of its members is replaced by the port. Includes `serf-swap`.

source interop/clusters/lib/swap_registry.sh
scenario_hosts=1
scenario_go_program=serf scenario_go_target=go_serf scenario_tools=(go_peer memberlist-agent)

prepare_scenario() {
    need_program go-peer
    go_peer=$bin/go-peer
}

# Rules without a target only count. They are in a table that `mend` leaves alone.
prepare_host() {
    [[ "$1" == "$member" ]] || return 0
    in_host "$1" iptables -w -t mangle -A INPUT -i eth0
    in_host "$1" iptables -w -t mangle -A OUTPUT -o eth0
}

bytes_of_member() {
    in_host "$member" iptables -w -t mangle -nvxL | awk '/eth0/ { sum += $2 } END { print sum }'
}

# Each side of a push/pull calls LocalState once. This subtracts those that the peers have started.
push_pulls_of_member() {
    logs_of_peers | awk -v member="${address[$member]}" '
        /go-peer: LocalState/ { ++count }
        /Initiating push\/pull sync/ { count -= $NF == member ? 1 : 2 }
        END { print count }'
}

# wait_long WHAT CHECK...: like wait_until, for what takes many seconds.
wait_long() { look_every=1 wait_until "$@"; }

# The member's handler takes 30 ms for each of 1,000 messages, which arrive within about a second.
# They travel in packets, so a few may be lost.
work_off_a_burst() {
    local before
    before=$(bytes_of_member)
    run_commands go-1 "jobs $member"
    wait_long "$member has done 900 jobs" jobs_are_done_or_somebody_failed
    [[ -z "$(failures)" ]] || give_up "during a burst of slow messages, $(failures)"
    bytes_of_burst=$(($(bytes_of_member) - before))
}

failures() { awk -F'\t' '$3 == "failed" { print $2 " declared " $4 " dead"; exit }' "$dir/rows"; }
jobs_are_done_or_somebody_failed() { (($(rows_of "$member" job "done") >= 900)) || [[ -n "$(failures)" ]]; }

crash_and_restart() {
    victims=("$member")
    kill_node "$member"
    wait_long "all saw $member fail" everyone_lists_all
    join_through "$member" go-2 restarted
}

split_and_reunite() {
    local left="go-1 go-2" right="go-3 $member"
    victims=("${nodes[@]}")
    cut_off "$left" "$right"
    publish go-1 apart
    publish "$member" apart
    wait_long "one half lists only $left" views_are "$left" "$left"
    wait_long "the other lists only $right" views_are "$right" "$right"
    # Until the deaths have been gossiped, so that none of them arrives in the other half.
    wait_for 3
    mend "${nodes[@]}"
    # In the first round each node learns of its death, and in the second the others of its
    # refutation. Only then do they accept its record.
    exchange_states
    exchange_states
    wait_until "every node lists all again" everyone_lists_all
    exchange_states
}

story() {
    join_and_write
    work_off_a_burst
    crash_and_restart
    split_and_reunite
    leave_and_count
    note "push/pulls that the member starts" "$(push_pulls_of_member)"
    # Without the burst, which costs both the same and would hide a difference.
    note "bytes to and from the member" $(($(bytes_of_member) - bytes_of_burst))
    note_errors
}

run_scenario() {
    if ((cpp_count > 0)); then
        interop/clusters/cluster.sh serf-swap --bin "$bin" --timeout "$timeout" >"$dir/serf.out" 2>&1 &
        other_scenario=$!
    fi
    tell_twice story
    if [[ -n "$other_scenario" ]]; then
        wait "$other_scenario" || echo "differs: with Serf: $(sed -n '$s/^FAIL: //;$p' "$dir/serf.out")" >>"$dir/comparison"
        other_scenario=""
        sed 's/^/serf-swap: /' "$dir/serf.out"
    fi
    check_nothing_differs
}
