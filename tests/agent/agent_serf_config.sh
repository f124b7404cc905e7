#!/usr/bin/env bash
# agent_serf_config.sh BIN
#
# The agent runs with the command line and the files of `serf agent`, and reloads them on SIGHUP.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent
need_program "$program"
unset SERF_RPC_AUTH SERF_RPC_ADDR MEMBERLIST_ENCRYPT
key=$("$program" keygen)
a=("$program" serf --rpc "$own_net.1:7373")
b=("$program" --control "$dir/b.sock")

has_logged() { (($(grep -Ec -e "$2" "$dir/$1.log") >= $3)); }
# hang_up NAME PATTERN: sends SIGHUP, and waits for one more such line in the log.
hang_up() {
    local count
    count=$(grep -Ec -e "$2" "$dir/$1.log" || true)
    kill -HUP "${pid[$1]}"
    within 60 has_logged "$1" "$2" $((count + 1)) || give_up_on "$1" "$2"
}

# ---- Debian's unit ----

mkdir "$dir/serf"
cat >"$dir/serf/10-base.json" <<JSON
{"node_name": "a", "bind": "$own_net.1", "rpc_addr": "$own_net.1:7373", "encrypt_key": "$key",
 "snapshot_path": "$dir/snapshot", "rejoin_after_leave": true, "statsd_addr": "127.0.0.1:8125",
 "reconnect_interval": "10s", "reconnect_timeout": "48h", "tombstone_timeout": "1h",
 "broadcast_timeout": "4s", "disable_name_resolution": true, "user_event_size_limit": 1024}
JSON
echo '{"tags": {"role": "web", "old": "1"}}' >"$dir/serf/20-host.json"
env --default-signal=INT "$program" agent "-config-dir=$dir/serf/" >"$dir/a.out" 2>"$dir/a.log" &
pid[a]=$!
await a " listening a $own_net.1:7946"
await a "'statsd_addr' in $dir/serf/10-base.json is ignored.*/metrics" log
expect "the RPC shows the tags of the folder" 0 '^a .*role.*web' "${a[@]}" members
expect "--rpc-addr is an alias of --rpc" 0 '^a ' "$program" serf members --rpc-addr "$own_net.1:7373"

echo secret >"$dir/rpc.key"
chmod 644 "$dir/rpc.key"
printf 'serf = true\ntag = ["v=1"]\nlog_level = "info"\n' >"$dir/b.toml"
start b "$program" -node b "-bind=$own_net.2" -retry-join "$own_net.1" "-encrypt=$key" --config "$dir/b.toml" \
    --events json --control "$dir/b.sock" -rpc-addr "$own_net.2:7373" --rpc-auth-file "$dir/rpc.key"
await b "--rpc-auth-file $dir/rpc.key: every user.*chmod 600" log
await b '"event":"join","node":"a"'
await a "\[INFO\] serf: EventMemberJoin: b $own_net.2\$" log
report "without Serf's defaults, the log has no events" "$(grep EventMember "$dir/b.log")"
report "listening is the first event" "$(head -n 1 "$dir/b.out" | grep -v '"event":"listening"')"

# ---- SIGHUP ----

echo "{\"role\": \"db\", \"event_handlers\": [\"user:deploy=cat >$dir/seen\"], \"log_level\": \"DEBUG\"}" \
    >"$dir/serf/20-host.json"
hang_up a "SIGHUP: reloaded"
expect "SIGHUP replaces the tags" 0 '^a .*role.*db' "${a[@]}" members
report "a tag that the files no longer have is gone" "$("${a[@]}" members | grep '^a .*old')"
expect "info shows the new handler" 0 'user:deploy' "${a[@]}" info
"${a[@]}" event deploy v2 >/dev/null
await a "DEBUG.*--event-handler cat.*exited with code 0" log
expect "the new handler has run" 0 '^v2$' cat "$dir/seen"

echo '{"role": "cache",}' >"$dir/serf/20-host.json"
hang_up a "keeping the previous configuration: $dir/serf/20-host.json: line 1: "
echo "{\"role\": \"$(printf 'x%.0s' {1..600})\"}" >"$dir/serf/20-host.json"
hang_up a "keeping the previous configuration: .*512 bytes"
expect "a file that cannot be used changes no tag" 0 '^a .*role.*db' "${a[@]}" members
expect "nor a handler" 0 'user:deploy' "${a[@]}" info

"${b[@]}" tags set typed=1 >/dev/null 2>&1 || true   # may time out, but the tag is set
hang_up b "SIGHUP: reloaded"
expect "with TOML, a command's tag stays while the file's tags do" 0 '^b .*typed' "${b[@]}" members
printf 'serf = true\ntag = ["v=22"]\n' >"$dir/b.toml"
hang_up b "SIGHUP: reloaded"
expect "SIGHUP takes the tags from TOML" 0 '^b .*v.*22' "${b[@]}" members

echo 'log-level = "error"' >"$dir/plain.toml"
start plain "$program" --name plain --bind 127.0.0.1:0 --events json --config "$dir/plain.toml"
report "the level error hides the start" "$(cat "$dir/plain.log")"
echo 'log-level = "info"' >"$dir/plain.toml"
hang_up plain "INFO.*SIGHUP: reloaded the log level"

echo '{"v": "1"}' >"$dir/tags.json"
SERF_RPC_AUTH=$'secret \r' start c "$program" agent -node c -bind 127.0.0.1:0 --control "$dir/c.sock" -tags-file "$dir/tags.json" \
    -rpc-addr "$own_net.3:7373" -events json
echo '{"v": "33"}' >"$dir/tags.json"
kill -HUP "${pid[c]}"
c=("$program" serf --rpc "$own_net.3:7373")
within 60 behaves 0 '^c .*v.*33' "${c[@]}" --rpc-auth secret members || true
report "SIGHUP rereads the tags file, and SERF_RPC_AUTH loses its blanks" "$problem"
rm "$dir/tags.json"
kill -HUP "${pid[c]}"
kill -USR1 "${pid[c]}"  # the same thread handles it next
await c '"event":"stats"'
expect "without the tags file, SIGHUP keeps the tags" 0 '^c .*v.*33' "${c[@]}" --rpc-auth secret members
expect "stats has Serf's counters" 0 '"serf_malformed_messages": ?0' "$program" stats --json --control "$dir/c.sock"
expect "the key may come with its blanks" 0 '^c ' "${c[@]}" --rpc-auth $'secret \r' members
expect "a client's SERF_RPC_AUTH works with them" 0 '^c ' env SERF_RPC_AUTH=$'secret\r' "${c[@]}" members

# ---- the end ----

echo '{}' >"$dir/serf/20-host.json"
expect "a port in use names its key" 2 "'rpc_addr' in $dir/serf/10-base.json: .*in use" \
    "$program" agent -config-dir "$dir/serf"
for _ in {1..20}; do
    "$program" --name ghost --bind 127.0.0.1:0 --join "${address[plain]}" --http "$own_net.1:7373" \
        >>"$dir/ghost.out" 2>&1 || true
    "$program" --name ghost --bind 127.0.0.1:0 --join "${address[plain]}" --control "$dir/none/a.sock" \
        >>"$dir/ghost.out" 2>&1 || true
done
report "an agent that cannot serve HTTP or its control socket joins nobody" "$(grep ghost "$dir/plain.out")"
expect "it says why" 0 '^20$' grep -c -e '--http .*in use' "$dir/ghost.out"
stop a TERM
report "SIGTERM does not leave, as in Go" "$(grep -x leave "$dir/snapshot")"
await b '"event":"(suspect|failed)","node":"a"'
conclude
