#!/usr/bin/env bash
# agent_control.sh BIN
#
# Asks running agents through their control sockets, as `memberlist-agent COMMAND` does.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent
need_program "$program"
export XDG_RUNTIME_DIR=$dir
sockets=$dir/memberlist

start_node() { start "$1" "$program" --name "$1" --bind 127.0.0.1:0 --events json "${@:2}"; }

# ---- no agent ----

: >"$dir/mute.out"
python3 - "$dir/mute.sock" >"$dir/mute.out" 2>"$dir/mute.log" <<'PYTHON' & pid[mute]=$!
import socket, sys
listener = socket.socket(socket.AF_UNIX)
listener.bind(sys.argv[1])
listener.listen()
print("ready", flush=True)
listener.accept()[0].recv(4096)
PYTHON
await mute ready
expect "a command without an answer does not ask whether the agent runs" 1 "did not answer in time, or has stopped" \
    "$program" stats --control "$dir/mute.sock"

# ---- one agent ----

expect "without an agent, a command says so" 1 "no running agent.*--control PATH" "$program" members
key=$("$program" keygen)
report "keygen prints 32 bytes in base64" "$([[ $(base64 -d <<<"$key" | wc -c) == 32 ]] || echo "$key")"
MEMBERLIST_ENCRYPT=$key start_node a --meta "role=db" --incarnation 7
socket=$sockets/agent-${address[a]##*:}.sock
report "only its user may use the socket" "$([[ $(stat -c %a "$socket") == 600 && $(stat -c %a "$sockets") == 700 ]] || ls -la "$sockets")"
expect "members as a table" 0 "^a +${address[a]} +alive +7 +2 .*\"role=db\"$" "$program" members
expect "members as JSON" 0 '^\{"members":\[\{"name":"a",.*"state":"alive",.*"meta":"role=db"\}\]\}$' "$program" members --json
expect "one member" 0 "^a " "$program" members a
expect "a member that there is not" 1 "no member is called 'nobody'" "$program" members nobody
expect "stats" 0 "^alive: 1$" "$program" stats
expect "an unknown command" 2 "'nonsense' was not expected" "$program" nonsense
expect "options may come first" 0 "^a " "$program" --control "$socket" members
expect "also with an equals sign" 0 "^a " "$program" --control="$socket" members
for option in "--control PATH" --json; do
    expect "a command's help has $option, as all commands do" 0 "^  $option " "$program" members --help
done
expect "a name that is not UTF-8" 1 "no member is called" "$program" members hex:ff80
expect "an argument that is not UTF-8" 2 "UTF-8" "$program" members $'\xff'
expect "a command without its argument" 2 "seed is required" "$program" join
expect "a join that fails says why" 1 "127.0.0.1:1: cannot connect" "$program" join 127.0.0.1:1

expect "commands are paths of HTTP" 0 '"name":"a"' curl -sS --unix-socket "$socket" http://localhost/v1/members
expect "a member has a path" 0 '^\{"members":\[\{"name":"a",' curl -sS --unix-socket "$socket" http://localhost/v1/members/%61
expect "the path of no member" 0 "no member is called 'b/c'" curl -sS --unix-socket "$socket" http://localhost/v1/members/b%2Fc
expect "a path that is very long" 0 "no member is called" \
    curl -sS --unix-socket "$socket" "http://localhost/v1/members/$(printf 'x%.0s' {1..8000})"
expect "an unknown path" 0 'there is no such command' curl -sS --unix-socket "$socket" http://localhost/v1/nothing
expect "--version" 0 '^memberlist-agent [0-9.]+$' "$program" --version
expect "--help-all says what signals do" 0 'SIGHUP +reads --meta-file' "$program" --help-all
expect "--help-all says what 0.0.0.0 is" 0 '0\.0\.0\.0' "$program" --help-all
expect "--help has the common options" 0 '^  --join.* Seed to join' "$program" --help
expect "--help has the commands by topic" 0 '^  Members +members, ' "$program" --help
expect "--help fits in 60 lines of 100 columns" 0 '^0$' awk 'NR > 60 || length > 100 { bad++ } END { print bad + 0 }' <("$program" --help)

# ---- keys ----

fingerprint=$(base64 -d <<<"$key" | sha256sum | head -c 16)
second=$("$program" keygen)
expect "keys are listed by fingerprint" 0 "^  $fingerprint  primary$" "$program" keys
expect "a key is installed from standard input" 0 "^  $fingerprint  primary$" "$program" keys install - <<<"$second"
second_fingerprint=$(base64 -d <<<"$second" | sha256sum | head -c 16)
expect "the other key becomes the first" 0 "^\{\"keys\":\[\"$second_fingerprint\",\"$fingerprint\"\],\"of\":\"this node only\"\}$" \
    "$program" keys use "$second_fingerprint" --json
expect "a key in use cannot be removed" 1 "primary" "$program" keys remove "$second_fingerprint"
expect "the old key is removed" 0 "^\{\"keys\":\[\"$second_fingerprint\"\],\"of\":\"this node only\"\}$" "$program" keys remove "$fingerprint" --json
expect "an unknown fingerprint" 1 "no key has this fingerprint" "$program" keys use "$fingerprint"
expect "a key that is none" 1 "16, 24 or 32 bytes" "$program" keys install no-key

# ---- two agents ----

cat >"$dir/b.toml" <<TOML
name = "b"
bind = "127.0.0.1:0"
join = ["${address[a]}"]
encrypt = "$second"
events = "json"
TOML
start b "$program" --config "$dir/b.toml"
await b '"event":"joined"'
expect "a join that succeeds" 0 "^joined: 1$" "$program" join "${address[a]}" --control "$sockets/agent-${address[b]##*:}.sock"
expect "with two agents, a command asks which" 1 "several agents.*$socket.*--control PATH" "$program" members
expect "the right one answers" 0 "^b " "$program" members --control "$socket"
expect "a message to a member" 0 "^sent: true$" "$program" send b news hello --control "$socket"
await b '"event":"topic".*"node":"a".*"topic":"news","payload":"hello"'
expect "a message to all" 0 "^queued: true$" "$program" broadcast news everybody --control "$socket"
await b '"payload":"everybody".*"broadcast":true'

table_of_b=("$program" --control "$sockets/agent-${address[b]##*:}.sock" table)
expect "an entry is set" 0 "^set: true$" "$program" table set services web 10.0.0.7 --control "$socket"
expect "the first read of a table waits for its entries" 0 "^a +web +10.0.0.7$" "${table_of_b[@]}" get services web
expect "the open tables are listed" 0 "^services +1 " "${table_of_b[@]}"
"$program" table watch services web --control "$socket" >"$dir/watch.out" & watcher=$!
within 60 grep -qsF '{"member":"a","key":"web","value":"10.0.0.7"}' "$dir/watch.out" || give_up_on watch "its next line"
expect "an entry is erased" 0 "^erased: true$" "$program" table erase services web --control "$socket"
expect "--sync sees that at once" 0 '^\{"entries":\[\]\}$' "${table_of_b[@]}" list services --sync --json
within 60 grep -qF '"value":null' "$dir/watch.out" || give_up_on watch "its next line"
kill "$watcher"
expect "a value that is too long names the limit" 1 "value_bytes is 65536" "${table_of_b[@]}" set services web "$(printf '%065537d' 0)"

"$program" events --control "$socket" >"$dir/events.out" & events=$!
reader_listens() {
    "$program" send a news first --control "$sockets/agent-${address[b]##*:}.sock" >"$dir/out"
    grep -qs '"payload":"first"' "$dir/events.out"
}
within 60 reader_listens || give_up_on events first
expect "a message to the reader of the events" 0 "^sent: true$" "$program" send a news "to a" \
    --control "$sockets/agent-${address[b]##*:}.sock"
await events '^\{"time":.*"event":"topic","node":"b","topic":"news","payload":"to a"'
stop b TERM
await events '^\{"time":.*"event":"leave","node":"b"'
kill "$events"
expect "the events end for the reader only" 0 "^a " "$program" members

# ---- sockets ----

port=${address[a]##*:}
start twin "$program" --name twin --bind "$own_net.2:$port" --events json
expect "an agent on the same port of another address has a socket, too" 1 \
    "several agents are running: $sockets/agent-$own_net.2-$port.sock, $socket;" "$program" members
expect "that one answers" 0 "^twin " "$program" members --control "$sockets/agent-$own_net.2-$port.sock"
stop twin TERM
expect "a socket in use is refused" 2 "another agent listens" "$program" --name c --bind 127.0.0.1:0 --control "$socket"
echo text >"$dir/file"
expect "a file is not replaced by a socket" 2 "is not a socket" "$program" --name c --bind 127.0.0.1:0 --control "$dir/file"
expect "leave ends the agent" 0 "^leaving: a$" "$program" leave
report "then its socket is gone" "$([[ ! -e "$socket" ]] || echo "it is still there")"
start next "$program" --name next --bind "${address[a]}" --events json
report "and its port is free" ""
stop next TERM
start_node stale --control "$dir/stale.sock"
stop stale KILL
start_node stale --control "$dir/stale.sock"
expect "the socket of an agent that was killed is replaced" 0 "^stale " "$program" members --control "$dir/stale.sock"
start_node silent --control ""
report "an empty path means no socket" "$([[ -z $(ls "$sockets") ]] || ls "$sockets")"

stop silent TERM
mkdir "$dir/run"
RUNTIME_DIRECTORY=$dir/run start_node service
report "the runtime directory comes first" "$([[ -S $dir/run/agent-${address[service]##*:}.sock ]] || ls "$dir/run" "$sockets")"
stop service TERM

# ---- systemd ----

python3 - "$dir/notify.sock" >"$dir/notify.out" 2>"$dir/notify.log" <<'PYTHON' & pid[notify]=$!
import socket, sys
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
print(listener.recv(100).decode(), flush=True)
PYTHON
within 60 test -S "$dir/notify.sock"
NOTIFY_SOCKET=$dir/notify.sock start_node notifier
await notify '^READY=1$'
report "systemd is told when the agent is ready" ""
stop notifier TERM

# ---- force-leave ----

start_node patient --unreachable-first
start_node victim --join "${address[patient]}"
await patient '"event":"join","node":"victim"'
patient=("$program" --control "$sockets/agent-${address[patient]##*:}.sock")
expect "a member that is there cannot be declared to have left" 1 "'victim' has not failed" "${patient[@]}" force-leave victim
stop victim KILL
await patient '"event":"unreachable","node":"victim"'
expect "an unreachable member can" 0 "^declared_left: victim$" "${patient[@]}" force-leave victim
await patient '"event":"leave","node":"victim"'

start_node other --join "${address[patient]}"
other=("$program" --control "$sockets/agent-${address[other]##*:}.sock")
start_node victim --join "${address[patient]}"
await other '"event":"join","node":"victim"'
await patient '"event":"join","node":"victim".*"members":3'
# Only a member that has answered is missed.
within 60 behaves 0 '"name":"victim"[^}]*"round_trip_ms":[0-9]' "${other[@]}" --json details ||
    report "the victim answers" "$problem"
stop victim KILL
await other '"event":"failed","node":"victim"'
expect "a failed member is missed" 0 "^lost: 1$" "${other[@]}" stats
expect "a failed member can be declared to have left" 0 "^declared_left: victim$" "${other[@]}" force-leave victim
expect "then it is not missed any more" 0 "^lost: 0$" "${other[@]}" stats
expect "and the details say that it has left" 0 '"name":"victim"[^}]*"state":"left"' "${other[@]}" --json details

# ---- configuration file ----

echo 'nmae = "a"' >"$dir/typo.toml"
refuses "an unknown key in the file" "--config.*'nmae'" "did you mean 'name'" --config "$dir/typo.toml"
echo 'protocol = 9' >"$dir/range.toml"
refuses "a value out of range in the file" "protocol" "1 to 5" --config "$dir/range.toml" --name a
conclude
