#!/usr/bin/env bash
# debug_members.sh BIN
#
# memberlist-debug-members in BIN lists clusters of Go and C++ nodes, and leaves no trace in them.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

bin=$1
program=$bin/memberlist-debug-members
key=AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=   # the bytes 0, 1, 2, ...
for needed in "$program" "$bin/memberlist-agent" "$bin/go-peer"; do need_program "$needed"; done

# With profile wan, a slow answer to a probe leaves no trace either.
start_node() { start "$1" "$bin/$2" --name "$1" --bind 127.0.0.1:0 --profile wan --events json "${@:3}"; }

# traces: everything that the nodes have said, except for messages at debug level.
traces() { cat "$dir"/*-node.out "$dir"/*-node.log; }

start_node go-node go-peer --meta "role=db"
start_node cpp-node memberlist-agent --join "${address[go-node]}" --meta $'\x01\xff'
await_members go-node cpp-node
await cpp-node '"event":"joined"'
await cpp-node 'joined 1 of the seeds' log
before=$(traces)
for seen_by in go-node cpp-node; do
    expect "$seen_by lists the Go node" 0 "^go-node +${address[go-node]} +alive +1 +2 \(1-5\) +\"role=db\"$" "$program" "${address[$seen_by]}"
    expect "$seen_by lists the C++ node" 0 "^cpp-node +${address[cpp-node]} +alive .*\"\\\\x01\\\\xff\"$" "$program" "${address[$seen_by]}"
    expect "$seen_by: the members are counted" 0 "^2 members: 2 alive$" "$program" "${address[$seen_by]}"
done
expect "JSON has the versions" 0 '^\{"name":"go-node",.*"protocol":\{"speaks":2,"min":1,"max":5\},.*"meta":"role=db"\}$' \
    "$program" --json "${address[go-node]}"
expect "JSON shows metadata that are no text in hexadecimal" 0 '"meta_hex":"01ff"' "$program" --json "${address[go-node]}"
# shellcheck disable=SC2016  # for the inner shell
expect "a terminal gets colors" 0 $'\x1b\\[32malive' script -qec "${program@Q} ${address[go-node]}" /dev/null
expect "unless NO_COLOR is set" 0 ' alive ' env NO_COLOR=1 script -qec "${program@Q} ${address[go-node]}" /dev/null
! grep -q $'\x1b' "$dir/out" || report "NO_COLOR" "there are colors"
report "looking leaves no trace" "$(diff <(echo "$before") <(traces) || true)"

stop cpp-node TERM
await go-node '"event":"leave","node":"cpp-node"'
expect "a member that left is still listed" 0 "^2 members: 1 alive, 1 left$" "$program" "${address[go-node]}"

start_node sealed-node go-peer --encrypt "$key" --label blue
expect "a cluster with key and label" 0 "^sealed-node " "$program" "${address[sealed-node]}" --key "$key" --label blue
expect "without the key" 1 "encrypted.*check --key" "$program" "${address[sealed-node]}" --label blue
expect "with another label" 1 "check --keys-file or --encrypt, and --label" "$program" "${address[sealed-node]}" --key "$key" --label red
kill -STOP "${pid[sealed-node]}"
expect "a node that never answers" 1 "drop large packets: check its MTU" "$program" "${address[sealed-node]}" --timeout 1s
kill -CONT "${pid[sealed-node]}"
closed=${address[go-node]}
stop go-node TERM
expect "nobody listens" 1 "$closed: Connection refused$" "$program" "$closed"
refuses "no target" "TARGET" "required"
refuses "a timeout of nothing" "--timeout" "from 1ms" "$closed" --timeout 0s
conclude
