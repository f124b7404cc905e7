#!/usr/bin/env bash
# requests.sh GO-PEER COMMAND...: requests in both directions between a Go node and go_requests,
# which COMMAND runs. They and a second Go node form an encrypted cluster.
source "$(dirname "${BASH_SOURCE[0]}")/../../support/shell_tests.sh"

go_peer=$1
shift
need_go_package "$go_peer"

key=$(head -c 32 /dev/urandom | base64)
start go-1 "$go_peer" --name go-1 --bind 127.0.0.1:0 --events json --encrypt "$key"
start go-2 "$go_peer" --name go-2 --bind 127.0.0.1:0 --events json --encrypt "$key" --join "${address[go-1]}"
await go-1 '"event":"join","node":"go-2"'

problem=""
MEMBERLIST_ENCRYPT=$key "$@" "${address[go-1]}" 2>"$dir/cpp.log" || problem="exit code $?: $(tail -n 5 "$dir/cpp.log")"
report "requests work in both directions" "$problem"
for name in go-1 go-2; do
    await "$name" '"event":"leave","node":"cpp-1"'
    report "$name sees it come and go" ""
done
conclude
