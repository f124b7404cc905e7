#!/usr/bin/env bash
# sharded_cache.sh BIN: runs both forms of the service as one cluster, stores a value, replaces the
# key, and lets one of them leave.
set -euo pipefail

bin=$1
dir=$(mktemp -d "${TMPDIR:-/tmp}/sharded-cache.XXXXXX")
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -r "$dir"' EXIT
fail() { echo "FAILED  $*"; cat "$dir"/*.log; exit 1; }
new_key() { head -c 32 /dev/urandom | base64 -w0; }

# Four unused ports below the range from which the kernel assigns ports.
is_used() { grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf '(%04X|%04X|%04X|%04X)' "$1" $(($1 + 1)) $(($1 + 2)) $(($1 + 3))) " /proc/net/{tcp,udp}{,6}; }
port=$((20000 + RANDOM % 2500 * 4))
while is_used $port; do port=$((port + 4)); done
new_key >"$dir/keys"
"$bin/example_serve" anna 127.0.0.1:$port $((port + 1)) "$dir/keys" 2>"$dir/anna.log" & anna=$!
"$bin/example_serve_async" bert 127.0.0.1:$((port + 2)) $((port + 3)) "$dir/keys" 127.0.0.1:$port 2>"$dir/bert.log" & bert=$!

# eventually PATTERN CURL-ARGUMENTS...
eventually() {
    local tries
    for ((tries = 0; tries < 600; ++tries)); do
        ! curl -sL --max-time 60 "${@:2}" 2>/dev/null | grep -q "$1" || return 0
        sleep 0.1
    done
    fail "no '$1' from ${*:2}"
}

alive='^memberlist_node_instances{node_state="alive"}'
for http in $((port + 1)) $((port + 3)); do eventually "$alive 2$" "localhost:$http/metrics"; done
for color in red green blue yellow; do curl -sf -X PUT "localhost:$((port + 1))/$color" -d "$color!" || fail "cannot store $color"; done
for color in red green blue yellow; do
    for http in $((port + 1)) $((port + 3)); do eventually "^$color!$" "localhost:$http/$color"; done
done
echo "ok      both members give every value"

# await_keys COUNT: waits until both have read the keys again this often.
await_keys() {
    local tries name
    for name in anna bert; do
        for ((tries = 0; tries < 600; ++tries)); do
            (($(grep -c ": read again$" "$dir/$name.log") < $1)) || continue 2
            sleep 0.1
        done
        fail "$name has not read the keys again"
    done
}

old=$(<"$dir/keys") new=$(new_key) count=0
for keys in "$old"$'\n'"$new" "$new"$'\n'"$old" "$new"; do
    echo "$keys" >"$dir/keys"
    kill -HUP $anna $bert
    await_keys $((++count))
done
curl -sf -X PUT "localhost:$((port + 1))/new" -d "new!" || fail "cannot store with the new key"
for http in $((port + 1)) $((port + 3)); do eventually "^new!$" "localhost:$http/new"; done
echo "ok      and still do with another key"

kill -TERM $bert
wait $bert || fail "bert ends with code $?"
eventually "$alive 1$" "localhost:$((port + 1))/metrics"
kill -TERM $anna
wait $anna || fail "anna ends with code $?"
echo "ok      each leaves at SIGTERM"
