#!/usr/bin/env bash
# agent_with_go.sh GO-PEER COMMAND...: for scripts/platforms. Two agents, which COMMAND runs, and
# two Go nodes form an encrypted cluster. The agents need no file.
source "$(dirname "${BASH_SOURCE[0]}")/../support/shell_tests.sh"
prefer_own_network "$@"

go_peer=$1
shift
common=(--bind 127.0.0.1:0 --events json --encrypt "$(head -c 32 /dev/urandom | base64)" --topics-every 200ms)
start go-1 "$go_peer" --name go-1 "${common[@]}"
start cpp-1 "$@" --name cpp-1 "${common[@]}" --join "${address[go-1]}" --http "$own_net.1:8080"
start go-2 "$go_peer" --name go-2 "${common[@]}" --join "${address[cpp-1]}"
start cpp-2 "$@" --name cpp-2 "${common[@]}" --join "${address[go-2]}"
await_members go-1 cpp-1 go-2 cpp-2
await cpp-1 '"event":"topic","node":"go-2"'
await go-1 '"event":"topic","node":"cpp-2"'
report "all four see and hear each other" ""
expect "a command reaches the agent" 0 'go-2 .*alive' "$@" members --http "$own_net.1:8080"

stop go-2 KILL
await cpp-2 '"event":"failed","node":"go-2"'
report "an agent sees a Go node crash" ""
stop cpp-1 INT
report "an agent ends with code 0" "$([[ $code == 0 ]] || echo "exit code $code")"
await go-1 '"event":"leave","node":"cpp-1"'
report "a Go node sees it leave" ""
conclude
