#!/usr/bin/env bash
# agent_serf.sh BIN
#
# Runs a cluster of three agents with --serf, and sends them commands through their control sockets
# and the RPC. tests/interop/serf does the same with Go's agents.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent
need_program "$program"
unset SERF_RPC_AUTH SERF_RPC_ADDR
rpc=$own_net.1:7373
rpc_of_b=$own_net.1:7375
rpc_of_d=$own_net.1:7374

start_node() {
    start "$1" "$program" --serf --name "$1" --bind 127.0.0.1:0 --events json --control "$dir/$1.sock" \
        ${MEMBERLIST_ENCRYPT:+--keyring-file "$dir/$1.keyring"} "${@:2}"
}

MEMBERLIST_ENCRYPT=$("$program" keygen)
export MEMBERLIST_ENCRYPT
SERF_RPC_AUTH=secret start_node a --tag role=web --rpc "$rpc" --http 127.0.0.1:0
echo secret-of-b >"$dir/rpc.key"
start_node b --tag role=db --join "${address[a]}" --rpc "$rpc_of_b" --rpc-auth-file "$dir/rpc.key"
start_node c --tag role=db --join "${address[a]}"
for name in a b c; do
    for other in a b c; do await $name "\"event\":\"join\",\"node\":\"$other\""; done
done
a=("$program" --control "$dir/a.sock")
b=("$program" --control "$dir/b.sock")

# ---- the RPC ----

expect "the key of the RPC comes from the environment" 0 "^a .*role=|^a .*\"role\"" env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" members
expect "a client without the key is refused" 1 "Authentication required" "$program" serf --rpc "$rpc" members
expect "a client with another key is refused" 1 "Invalid authentication token" \
    env SERF_RPC_AUTH=wrong "$program" serf --rpc "$rpc" members
expect "the key of the RPC comes from a file" 0 "^b " "$program" serf --rpc "$rpc_of_b" --rpc-auth-file "$dir/rpc.key" members
expect "an agent wants the key from its file" 1 "Authentication required" "$program" serf --rpc "$rpc_of_b" members
expect_in_time "the matrix is a table" 0 "^from . to +a +b +c" env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" reachability --matrix
expect "a join that fails is reported on one line" 1 "1 error occurred: failed to join 127\.0\.0\.1:1: .*refused$" \
    env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" join 127.0.0.1:1
refuses "an address of the RPC that is in use" "--rpc $rpc" "in use" --serf --name d --bind 127.0.0.1:0 --rpc "$rpc" --rpc-auth x
refuses "an RPC for other hosts without a key" "--rpc 0\.0\.0\.0:7373" "--rpc-auth-file" --serf --name d --bind 127.0.0.1:0 \
    --rpc 0.0.0.0:7373

: >"$dir/silent.out"
python3 -c 'import signal, socket, sys; seed = socket.create_server((sys.argv[1], 7946)); print("ready", flush=True); signal.pause()' \
    "$own_net.1" >"$dir/silent.out" 2>"$dir/silent.log" & pid[silent]=$!
await silent ready
SECONDS=0
# With profile wan, the join gives up after 30 s.
MEMBERLIST_ENCRYPT="" start_node d --rpc "$rpc_of_d" --join "$own_net.1:7946" --profile wan
expect "the RPC answers while the first join waits for a seed" 0 "^d " "$program" serf --rpc "$rpc_of_d" members
report "the join is still waiting" "$(grep '"event":"join_failed"' "$dir/d.out" || true)"
if checks_bounds; then
    ((SECONDS <= 5)) && problem="" || problem="it took $SECONDS s"
    report "that takes at most 5 s" "$problem"
fi
expect_in_time "a member without keys is named" 1 "^messages\.d: .*encryption not enabled" "$program" serf --rpc "$rpc_of_d" keys
stop d KILL

# ---- commands ----

only_b="^\{\"members\":\[\{\"name\":\"b\",\"address\":\"${address[b]}\",\"status\":\"alive\",\"tags\":\{\"role\":\"db\"\}\}\]\}$"
expect "members are filtered" 0 "$only_b" "${a[@]}" --json members --matching "[ab]" --status alive --tag role=d.
expect "members are filtered over HTTP" 0 "$only_b" curl -sS --unix-socket "$dir/a.sock" -G http://localhost/v1/members \
    -d matching=b --data-urlencode tag=role=db --data-urlencode tag=zone=
expect "a filter that is none" 1 "not a regular expression" "${a[@]}" members --matching "("
expect "a coordinate" 0 "^height: " "${a[@]}" coordinate a
expect "the agent's status" 0 "^serf\.members: 3$" "${a[@]}" info
kill -HUP "${pid[b]}"
await b "SIGHUP: --keyring-file is not read again" log
expect "SIGHUP does not end the agent" 0 "^serf\.members: 3$" "${b[@]}" info

# Sets `problem`. Both answers must come before the query ends.
query_is_answered() {
    local asked='"event":"query","node":"a","name":"load","payload":"now"' before id
    before=$(count_of b "$asked")
    "${a[@]}" --json query load now >"$dir/answer.out" & pid[query]=$!
    within 60 has_said b "$asked" $((before + 1)) || give_up_on b "$asked"
    id=$(sed -n 's/.*"name":"load".*"id":"\([^"]*\)".*/\1/p' "$dir/b.out" | tail -n 1)
    behaves 0 "^answered: true$" "${b[@]}" respond "$id" 0.7 &&
        behaves 1 "answered already" "${b[@]}" respond "$id" 0.8
    await_exit query
    [[ -z "$problem" ]] || return 1
    ((code == 0)) || { problem="the query ended with exit code $code"; return 1; }
    behaves 0 '"answers":\[\{"from":"b","answer":"0\.7"\}\]' cat "$dir/answer.out"
}
attempt query_is_answered || true
report "a query is answered, only once, and the answer arrives" "$problem"

# ---- streams ----

# reaches NAME COMMAND...: runs the command, and succeeds once the client NAME has printed anything.
# A client may not listen yet when the first command runs.
reaches() {
    "${@:2}" >"$dir/out"
    [[ -s "$dir/$1.out" ]]
}

: >"$dir/monitor.out"
"${b[@]}" monitor >"$dir/monitor.out" & monitor=$!
await monitor '^[0-9/]+ [0-9:]+ \[INFO\] memberlist: '
report "the monitor shows the log" ""
"${b[@]}" events user:deploy >"$dir/events.out" & events=$!
within 60 reaches events "${a[@]}" event deploy v1 || true
await events '^\{"time":.*"event":"user","name":"deploy","payload":"v1"'
report "events are followed by their names" ""
env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" events query >"$dir/queries.out" & pid[queries]=$!
within 60 reaches queries "${a[@]}" query --timeout 100ms load || true
await queries '^\{"event":"query","name":"load","payload":"","ltime":[0-9]+\}$'
report "the RPC does not say who asks a query" ""
stop queries KILL
expect "an unknown kind of event" 1 "'party' is not an event" "${b[@]}" events party
expect "an unknown level of the log" 1 "Unknown log level: LOUD" "${b[@]}" monitor --level loud

# ---- the cluster's key ----

second=$("$program" keygen)
# shellcheck disable=SC2016  # for the inner shell
expect_in_time "a key is installed over the RPC" 0 "^answers: 3$" \
    env SERF_RPC_AUTH=secret bash -c '"$1" serf --rpc "$2" keys install - <<<"$3"' bash "$program" "$rpc" "$second"
expect_in_time "it is then named by its fingerprint" 0 "^answers: 3$" env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" keys use \
    "$(base64 -d <<<"$second" | sha256sum | head -c 16)"
expect "the key of a cluster is changed" 0 "^no member has the key [0-9a-f]{16} any more$" "${a[@]}" keys rotate
for name in a b c; do
    for step in "has the new key" "encrypts with the new key" "no longer has the key [0-9a-f]{16}"; do
        grep -Eq "^$name $step$" "$dir/out" && problem="" || problem="it did not: $(<"$dir/out")"
        report "the rotation says that $name $step" "$problem"
    done
done
expect_in_time "all members have that key only" 0 '^\{"members":3,"answers":3,"keys":\[\{"key":"[0-9a-f]{16}","members":3,"primary":3\}\]\}$' \
    "${b[@]}" --json keys
stop c KILL
expect "a member that cannot be reached is named" 1 "^  c$" env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" reachability
expect "a rotation stops if a member is missing" 1 "^waiting for c$" "${a[@]}" keys rotate --wait 1
fingerprint=$(sed -n 's/.*Then run: keys rotate --resume \([0-9a-f]*\).*/\1/p' "$dir/err")
grep -q "^b has the new key$" "$dir/out" && problem="" || problem="it did not: $(<"$dir/out")"
report "it names the members that have confirmed" "$problem"
await a '"event":"suspect","node":"c",.*"accuser":"[ab]"'
curl -sSN --unix-socket "$dir/a.sock" "http://localhost/v1/events?after=0" >"$dir/client.out" & pid[client]=$!
await client '"event":"suspect","node":"c",.*"accuser":"[ab]"'
report "clients are told who suspected it" "$(! has_exited client || echo "the stream has ended")"
await a '"event":"failed","node":"c"'
expect "a failed member forbids a change of keys" 1 "would miss failed members.*: c$" "${a[@]}" keys use "$fingerprint"
expect "it does so over the RPC, too" 1 "would miss failed members.*: c$" \
    env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" keys use "$fingerprint"
expect "the missing member is declared to have left" 0 "^declared_left: c$" "${a[@]}" force-leave c
expect "the rotation resumes as it has said" 0 "^no member has the key [0-9a-f]{16} any more$" \
    "${a[@]}" keys rotate --resume "$fingerprint"

# ---- the end ----

: >"$dir/followed.out"
env SERF_RPC_AUTH=secret "$program" serf --rpc "$rpc" events >"$dir/followed.out" 2>"$dir/followed.log" & followed=$!
within 60 reaches followed "${a[@]}" event last || give_up_on followed last
# Sets `problem`. The command must come before the leave is over. A further attempt restarts b with
# a longer leave, because the command can take longer to start than the usual leave lasts.
leave_delay=1
leave_goes_on() {
    if [[ -z "${pid[b]:-}" ]]; then
        leave_delay=$((2 * leave_delay))
        MEMBERLIST_ENCRYPT="" start_node b-peer
        MEMBERLIST_ENCRYPT="" start_node b --join "${address[b-peer]}" --leave-propagate-delay "${leave_delay}s"
        await b '"event":"joined"'
    fi
    kill -TERM "${pid[b]}"
    behaves 0 "^leaving: b$" "${b[@]}" leave
    await_exit b
    ((code == 0)) || report "a leave that has begun succeeds" "exit code $code"
    [[ -z "${pid[b-peer]:-}" ]] || stop b-peer KILL
    [[ -z "$problem" ]]
}
attempt leave_goes_on || true
report "the command leave does not interrupt a leave that has begun" "$problem"
wait $monitor && wait $events && problem="" || problem="exit code $?"
report "streams end with the agent" "$problem"
stop a TERM
wait $followed && problem="" || problem="exit code $?"
report "so do those of the RPC" "$problem"
await followed "the agent has stopped" log
conclude
