#!/usr/bin/env bash
# agent_commands.sh BIN
#
# The command line of `memberlist-agent COMMAND`: it shares a parser with the agent's options, and
# reaches agents over --http.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent
need_program "$program"
unset MEMBERLIST_HTTP_TOKEN

"$program" keygen >"$dir/token"
chmod 600 "$dir/token"
start a "$program" --name a --bind 127.0.0.1:0 --events json --control "$dir/a.sock" --encrypt "$("$program" keygen)" \
    --http 127.0.0.1:0 --http-token-file "$dir/token"
await a 'serving HTTP on' log
http=$(sed -n 's/.*serving HTTP on \([^ ]*\).*/\1/p' "$dir/a.log")

# ---- one parser ----

expect "a command ignores the agent's key in the environment" 0 "^a " \
    env MEMBERLIST_ENCRYPT=wrong "$program" members --control "$dir/a.sock"
expect "--json may come first" 0 '^\{"members":' "$program" --json --control "$dir/a.sock" members
expect "an option may stand between two words" 1 "no key has" "$program" keys --control "$dir/a.sock" use 00
expect "--help may come first" 0 "memberlist-agent join" "$program" --help join
refuses "--json without a command" "--json" "needs a command" --json
refuses "an option of the agent before a command" "members" "no option --name" --name b members
refuses "an option of the agent after a command" "--name" "no option" members --name b
refuses "a configuration file for a command" "members" "no option --config" --config "$dir/token" members
refuses "an option after two dashes" "--control" "before --" stats -- --control "$dir/a.sock"
refuses "a command after two dashes, which must start no agent" "a command" "before --" -- members
refuses "a misspelled command with --json" "mebmers" "did you mean 'members'" mebmers --json
expect "two agents in one command" 1 "cannot be used together" "$program" keys --http "$http" use 00 --control "$dir/a.sock"
refuses "one option for two agents" "--control" "twice" keys --control "$dir/a.sock" use 00 --control "$dir/b.sock"
expect "a list goes on after two dashes" 2 "127.0.0.1:2" \
    "$program" doctor 127.0.0.1:1 --timeout 1ms --watch 1ms -- 127.0.0.1:2
report "and all of it is used" "$(grep -q 'over TCP at 127.0.0.1:2' "$dir/out" || cat "$dir/err")"
expect "a number has no sign" 2 "must be a number from 0 to 86400" "$program" keys rotate --wait +5 --control "$dir/a.sock"
expect "and is decimal" 2 "must be 0 to 255" "$program" serf query --relays 0x1 load --rpc 127.0.0.1:1
expect "doctor's help on a full disk is an error, not a warning" 2 "cannot write" \
    sh -c '"$0" doctor --help >/dev/full' "$program"
refuses "a flag with another value" "--coalesce" "true or false" event deploy --coalesce=maybe
refuses "serf without a command" "serf" "needs a command" serf
refuses "a wait that is no number" "--wait" "0 to 86400" keys rotate --wait soon
expect "a refused rotation prints only why" 1 "only agents that run with --serf" "$program" keys rotate --control "$dir/a.sock"
report "and nothing else" "$(<"$dir/out")"

# ---- keys in Consul ----

start consul "$program" --consul --name c --build 1.20.0 --node-id-file "$dir/id" --bind 127.0.0.1:0 --events json \
    --control "$dir/consul.sock" --rpc "$own_net.1:7373" --encrypt "$("$program" keygen)"
# installs_key WHAT WORDS...: WORDS choose the agent.
installs_key() {
    expect_in_time "$1" 0 "^warning: .*LAN pool" "$program" "${@:2}" keys install "$("$program" keygen)"
    report "which is not on standard output" "$(grep pool "$dir/out")"
}
installs_key "with --consul, a key is installed with a warning" --control "$dir/consul.sock"
installs_key "the RPC installs one with the same warning" serf --rpc "$own_net.1:7373"
await consul "WARN.*LAN pool" log
expect_in_time "the list of keys has a note" 0 "LAN pool only" "$program" keys --control "$dir/consul.sock"
report "which is not on standard output" "$(grep pool "$dir/out")"
stop consul KILL

# ---- --http ----

with_token=(--http "$http" --http-token-file "$dir/token")
expect "the counters need no token" 0 "^alive: 1$" "$program" stats --http "$http"
expect "--http may come first" 0 "^a " "$program" "${with_token[@]}" members
expect "a refusal arrives" 1 "no member is called 'b'" "$program" members b "${with_token[@]}"
expect "other commands say that they need the token" 1 "needs the agent's token.*--http-token-file" "$program" keys --http "$http"
expect "the token comes from a file" 0 "primary$" "$program" keys --http "$http" --http-token-file "$dir/token"
expect "or from the environment" 0 "^queued: true$" \
    env MEMBERLIST_HTTP_TOKEN="$(<"$dir/token")" "$program" broadcast news hello --http "$http"
expect "a wrong token" 1 "the token is wrong" env MEMBERLIST_HTTP_TOKEN=hunter2 "$program" keys --http "$http"
expect "a token of two lines" 1 "one line" env MEMBERLIST_HTTP_TOKEN=$'hunter2\r\nA: b' "$program" keys --http "$http"
report "it is not repeated" "$(grep hunter2 "$dir/out" "$dir/err")"
refuses "an address without a port" "--http" "HOST:PORT" members --http 127.0.0.1
refuses "two agents at once" "--http" "--control" members --http "$http" --control "$dir/a.sock"

: >"$dir/events.out"
"$program" events "${with_token[@]}" --after 0 >"$dir/events.out" & pid[events]=$!
await events '^\{"time":.*"event":"join","node":"a"'
report "events are followed" ""
expect "leave waits for the end" 0 "^leaving: a$" "$program" leave --http "$http" --http-token-file "$dir/token"
expect "then nobody listens" 1 "cannot connect to $http: .*refused" "$program" members --http "$http"
conclude
