#!/usr/bin/env bash
# hello_requests.sh BIN: runs two members of the example, and restarts each in turn.
set -euo pipefail

bin=$1
dir=$(mktemp -d "${TMPDIR:-/tmp}/hello.XXXXXX")
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -r "$dir"' EXIT
fail() { echo "FAILED  $*"; cat "$dir"/*.out "$dir"/*.log; exit 1; }
declare -A pid address

# start NAME [SEED]: returns when the member is ready, and has greeted itself.
start() {
    local tries
    : >"$dir/$1.out"
    "$bin/example_hello_requests" "$1" 127.0.0.1:0 test "$dir/key" "${@:2}" >>"$dir/$1.out" 2>>"$dir/$1.log" &
    pid[$1]=$!
    for ((tries = 0; tries < 900; ++tries)); do
        if grep -q "^$1 says" "$dir/$1.out"; then
            address[$1]=$(sed -n "s/^$1 joined from //p" "$dir/$1.out")
            [[ -z "${address[$1]}" ]] || return 0
        fi
        sleep 0.1
    done
    fail "$1 is not ready"
}

# restart NAME OTHER
restart() {
    local tries
    kill -TERM "${pid[$1]}"
    wait "${pid[$1]}" || fail "$1 ends with code $?"
    start "$1" "${address[$2]}"
    for ((tries = 0; tries < 900; ++tries)); do
        ! grep -qE "^$2 (says|gives)" "$dir/$1.out" || break
        sleep 0.1
    done
    grep -qx "$2 says: hello, $1" "$dir/$1.out" || fail "$2 has not answered $1"
    echo "ok      $1 leaves at SIGTERM, returns, and gets a reply from $2"
}

head -c 32 /dev/urandom | base64 >"$dir/key"
start anna
start bert "${address[anna]}"
restart anna bert
restart bert anna
