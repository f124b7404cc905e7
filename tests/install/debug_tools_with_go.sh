#!/usr/bin/env bash
# debug_tools_with_go.sh GO-PEER BIN SUFFIX COMMAND...: for scripts/platforms. COMMAND runs each
# debug tool of BIN, whose name ends in SUFFIX, against a Go node with a key.
source "$(dirname "${BASH_SOURCE[0]}")/../support/shell_tests.sh"

go_peer=$1 tool=$2/memberlist-debug suffix=$3
shift 3
head -c 32 /dev/urandom | base64 >"$dir/keys"
key=(--keys-file "$dir/keys")
start go-1 "$go_peer" --name go-1 --bind 127.0.0.1:0 --events json "${key[@]}"

expect "members lists it" 0 'go-1 .*alive' "$@" "$tool-members$suffix" "${address[go-1]}" "${key[@]}"
for way in --node=go-1 --tcp; do
    expect_in_time "ping $way gets an answer" 0 '1 (answered|received)' \
        "$@" "$tool-ping$suffix" "${address[go-1]}" "${key[@]}" "$way" --count=1
done
expect "codec passes its own test" 0 . "$@" "$tool-codec$suffix" selftest

"$@" "$tool-recv$suffix" --bind 127.0.0.1:0 "${key[@]}" --count 1 --write "$dir/capture" >"$dir/recv.out" 2>&1 &
pid[recv]=$!
await recv 'listening.*:[0-9]'
receiver=$(grep -m 1 -oE '127\.0\.0\.1:[0-9]+' "$dir/recv.out")
"$@" "$tool-ping$suffix" "$receiver" "${key[@]}" --count=1 >/dev/null 2>&1 || true
await_exit recv
report "recv ends with code 0" "$([[ $code == 0 ]] || cat "$dir/recv.out")"
expect "codec reads what recv has captured" 0 ping "$@" "$tool-codec$suffix" pcap "$dir/capture" "${key[@]}" \
    --port "${receiver#*:}"
conclude
