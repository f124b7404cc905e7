# Go's Serf agents cannot tell that one of them is replaced by ours: events, queries and costs.

source interop/clusters/lib/swap.sh
source interop/clusters/lib/shared_loopback.sh
scenario_go_program=serf scenario_go_target=go_serf
look_every=1
pairs=150   # of events and of queries, from each of two senders

bytes_of_member() { firewall -t mangle -nvxL INPUT 1 | awk '{ print $2 }'; }
streams_of_member() { firewall -t mangle -nvxL INPUT 2 | awk '{ print $1 }'; }

flags_of() { flags=(); }
rpc_of() { echo "127.0.0.1:737${1##*-}"; }

# ask NAME COMMAND ARGUMENT...: with Go's client.
ask() { in_host "$1" "$bin/serf" "$2" -rpc-addr "$(rpc_of "$1")" "${@:3}"; }

# start_process NAME --name NAME --bind ADDRESS FLAGS...: replaces the one in nodes.sh.
start_process() {
    local process=$1 events=$dir/$1.events command
    address[$process]=$5
    command=("$(program_of "$process")" agent -rpc-addr "$(rpc_of "$process")" -node "${@:3}"
        -event-handler "member-join,member-leave,member-failed=$parts/serf_event.sh ${events@Q}"
        -event-handler "query:name=cat >/dev/null; echo $process")
    printf '+ %s\n' "${command[*]}"
    [[ "$process" != "$member" ]] || command=(setpriv --regid "$member_group" --keep-groups "${command[@]}")
    [[ ! -f "$events" ]] || cat "$dir/$process".{events,log} >>"$dir/$process.before"
    : >"$events"
    rm -rf "$events.alive"
    mkdir "$events.alive"
    ip netns exec "$network" "${command[@]}" >"$dir/$process.log" 2>&1 &
    pid[$process]=$!
    wait_until "$process lists itself" saw "$process" join "$process"
}

# answers NAME ASKER
answers() { [[ "$(ask "$2" query -timeout 1s -node "$1" name)" == *"Response from '$1': $1"* ]]; }

peers_saw_tags() { (($(logs_of_peers | grep -c "EventMemberUpdate: $member") >= ${#peers[@]})); }

# send_pairs SENDER
send_pairs() {
    ip netns exec "$network" python3 "$parts/serf_pairs.py" "$(rpc_of "$1")" "$1" $pairs &
    pid[sender]=$!
    exit_code sender
    ((code == 0)) || give_up "$1 did not take the events and queries"
    wait_for 2
}

# note_reversed KIND SENDER WHICH: the percentage of pairs that go-2 and go-3 got in reverse.
note_reversed() {
    local percent
    percent=$(awk -v line="Received event: $1: $2/" -v sent=$((2 * pairs)) '
        index($0, line) { split($NF, part, "/")
                          if (++got[FILENAME, part[2]] == 2) { ++whole; reversed += part[3] == 1 } }
        END { if (whole < 0.9 * sent) exit 1
              printf "%.1f", 100 * reversed / whole }' "$dir"/go-[23].log) ||
        give_up "more than a tenth of the $3 were lost"
    note "share of reversed pairs, $3" "$percent"
}

send_events_and_queries() {
    wait_until "$member answers a query" answers "$member" go-1
    wait_until "$member gets an answer" answers go-1 "$member"
    # In so small a cluster, go-1 would reach everybody itself. Now the member has to pass all on.
    cut_off_packets go-1 go-2 go-3
    send_pairs go-1
    mend go-1
    send_pairs "$member"
    note_reversed user-event go-1 "events that the member passes on"
    note_reversed query go-1 "queries that the member passes on"
    note_reversed user-event "$member" "events that the member sends"
    note_reversed query "$member" "queries that the member sends"
}

# cut_off_packets SENDER RECEIVER...
cut_off_packets() {
    local name
    for name in "${@:2}"; do drop_from "$name" "$1" -d "${host_ip[$name]}" -p udp; done
}

crash_and_split() {
    victims=("$member")
    kill_node "$member"
    wait_until "all saw $member fail" everyone_lists_all
    start_member "$member" go-2
    victims=("${nodes[@]}")
    firewall -A INPUT "${marked[@]}" -j DROP
    wait_until "the others have lost $member" views_are "${peers[*]}" "${peers[*]}"
    mend "$member"
    ask go-1 join "${address[$member]}"
    wait_until "every node lists all again" everyone_lists_all
}

peers_with_another_story() {
    local name
    for name in "${peers[@]}"; do
        sed -n "s/.*serf: EventMember\([A-Za-z]*\): $member.*/\1/p" "$dir/$name.log" | xargs
    done | grep -cvx "Join Update Failed Join Failed Join Leave" || true
}

story() {
    start_node go-1
    start_member go-2 go-1
    start_member "$member" go-1
    start_member go-3 "$member"
    ask "$member" tags -set role=changed
    wait_until "all saw the tags of $member" peers_saw_tags
    send_events_and_queries
    crash_and_split
    leavers+=("$member")
    signal "$member" INT
    await_exit "$member" SIGINT
    wait_until "all saw $member go" everyone_lists_all
    note "peers whose events about the member differ from the story" "$(peers_with_another_story)"
    note "streams that a Serf member opens" "$(streams_of_member)"
    note "bytes to and from a Serf member" "$(bytes_of_member)"
    note_errors
}

run_scenario() {
    tell_twice story
    check_nothing_differs
}
