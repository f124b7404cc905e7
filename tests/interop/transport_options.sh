#!/usr/bin/env bash
# transport_options.sh BIN
#
# --transport and the options for TLS, among our own programs.
source "$(dirname "$0")/shell_tests.sh"
source "$(dirname "$0")/certificates.sh"
prefer_own_network "$@"

program=$1/memberlist-agent members=$1/memberlist-debug-members
need_program "$program"

issue node IP:127.0.0.2

refuses "an unknown transport" "--transport" "udp, dskit or alertmanager-tls" --transport quic
refuses "TLS without a transport" "--tls-cert" "needs --transport" "${tls[@]}"
refuses "Alertmanager without TLS" "--tls-ca" "TLS needs" --transport alertmanager-tls
refuses "an unset variable does not turn TLS off" "--tls-ca" "must not be empty" --transport dskit --tls-ca ""
refuses "Serf over TCP" "--transport" "--serf" --transport dskit --serf

start a "$program" --name a --bind 127.0.0.1:0 --events json --control "$dir/a.sock" --transport alertmanager-tls "${tls[@]}"
await a '"event":"listening"'
target=$("$program" members --json --control "$dir/a.sock" | jq -r '.members[0].address')
look=("$members" "$target" --transport alertmanager-tls "${tls[@]}")
expect "a certificate for another address" 1 "for another name or address" "${look[@]}"
issue node IP:127.0.0.1
kill -HUP "${pid[a]}"
await a 'reloaded the certificates' log
expect "SIGHUP replaces it" 0 "^a " "${look[@]}"
expect "doctor takes the agent's transport" 0 "no problems" "$program" doctor --control "$dir/a.sock" --timeout 60s --watch 1ms
expect "but our options come first" 2 "TLS with the node" \
    "$program" doctor --control "$dir/a.sock" --timeout 60s --tls-server-name other
expect "a guest sends nothing on topics" 1 "add --topics true" "$program" broadcast news hello --control "$dir/a.sock"
expect "rings need dskit" 2 "needs --transport dskit" "$members" "$target" --rings
conclude
