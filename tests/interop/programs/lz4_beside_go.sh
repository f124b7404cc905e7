#!/usr/bin/env bash
# lz4_beside_go.sh BIN
#
# An agent that compresses with LZ4 does no harm to Go nodes, which do not understand it.
#
# First the agent joins a Go node and is refused. Then a Go node joins the agent. It cannot read the
# answer, but the agent now knows the Go nodes. Its pings are compressed when they carry gossip, and
# Go nodes do not answer those. The agent then repeats the ping without gossip, which is too small
# to be compressed, and gets an answer. So it suspects nobody.
#
# In both cases the Go nodes keep running, answer pings, keep each other as members and stop with
# exit code 0.
source "$(dirname "$0")/../../support/shell_tests.sh"

bin=$1
for program in memberlist-agent memberlist-debug-ping go-peer; do need_program "$bin/$program"; done
long_meta=$(printf 'm%.0s' {1..400})   # enough to make a packet about the node worth compressing

start_node() { start "$1" "$bin/$2" --name "$1" --bind 127.0.0.1:0 --events json --stats-every 500ms "${@:3}"; }
start_go() { start_node "$1" go-peer --meta "$long_meta" "${@:2}"; }
start_lz4() { start_node "$1" memberlist-agent --compression lz4 "${@:2}"; }

# count_packets NAME: prints how many it had received at its last stats event.
count_packets() {
    local count
    count=$(sed -n 's/.*"packets_received":\([0-9]*\),.*/\1/p' "$dir/$1.out" | tail -n 1)
    echo "${count:-0}"
}

# await_packets NUMBER NAME...: waits until each node has received so many more. In each second, it
# gets at least the answer to its own ping.
await_packets() {
    local number=$1 name tries
    local -A wanted
    for name in "${@:2}"; do wanted[$name]=$(($(count_packets "$name") + number)); done
    for name in "${@:2}"; do
        for ((tries = 0; tries < 600; ++tries)); do
            (($(count_packets "$name") < wanted[$name])) || continue 2
            sleep 0.1
        done
        report "$name receives $number more packets" "it did not within a minute"
    done
}

# last_of SEER SUBJECT: the name of SEER's last event about SUBJECT.
last_of() { jq -r --arg node "$2" 'select(.node == $node and .event != "listening") | .event' "$dir/$1.out" | tail -n 1; }

# unharmed STAGE NAME...: each of these Go nodes runs, answers pings and lists all others.
unharmed() {
    local stage=$1 name other problem last
    shift
    for name in "$@"; do
        problem=""
        kill -0 "${pid[$name]}" 2>/dev/null || problem="it has exited"
        "$bin/memberlist-debug-ping" "${address[$name]}" --node "$name" --count 3 --interval 20ms >"$dir/ping" ||
            problem="it does not answer: $(<"$dir/ping")"
        for other in "$@"; do
            last=$(last_of "$name" "$other")
            [[ "$last" == join || "$last" == update ]] || problem="its last event about $other is '$last'"
        done
        if grep -q "panic\|fatal error" "$dir/$name.log"; then problem="it panicked"; fi
        report "$stage: $name runs, answers pings and keeps the Go nodes $*" "$problem"
    done
}

# stop_all STAGE NAME...
stop_all() {
    local stage=$1 name
    shift
    for name in "$@"; do
        stop "$name" TERM
        ((code == 0)) && problem="" || problem="exit code $code"
        report "$stage: $name stops with exit code 0" "$problem"
    done
}

check_joining() {
    start_go go-a
    start_go go-b --join "${address[go-a]}"
    start_go go-c --join "${address[go-b]}"
    await_members go-a go-b go-c
    start_lz4 lz4 --join "${address[go-b]}"
    await lz4 '"event":"join_failed".*cannot decompress unknown algorithm 196'
    report "an agent with lz4 that joins a Go node is refused and told why" ""
    await_packets 20 go-a go-b go-c   # for some probes of each pair, and some more attempts to join
    unharmed "it tries to join" go-a go-b go-c
    [[ -z "$(last_of go-b lz4)" ]] && problem="" || problem="$(grep lz4 "$dir/go-b.out")"
    report "no Go node has heard of the agent" "$problem"
    stop_all "it tries to join" lz4 go-c go-b go-a
}

check_being_joined() {
    start_lz4 lz4 --broadcast 2000   # so that each ping carries gossip for a while
    start_go go-a
    start_go go-c --join "${address[go-a]}"
    start_go go-b --join "${address[go-a]}" --join "${address[lz4]}"
    await lz4 '"event":"join","node":"go-b"'
    report "an agent with lz4 learns of a Go node that joins it" ""
    await_members go-a go-b go-c
    await_packets 12 lz4   # so that the agent probes each of them several times
    problem=$(grep '"event":"\(suspect\|failed\)"' "$dir/lz4.out" | head -n 1) || true
    report "the agent suspects no Go node, because repeated pings are answered" "$problem"
    grep -q "unknown algorithm 196" "$dir/go-b.log" && problem="" || problem="go-b did not log it: $(tail -n 5 "$dir/go-b.log")"
    report "the Go node cannot read the agent's answer" "$problem"
    unharmed "it is joined" go-a go-b go-c
    stop_all "it is joined" lz4 go-c go-b go-a
}

check_joining
check_being_joined
conclude
