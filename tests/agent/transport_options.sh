#!/usr/bin/env bash
# transport_options.sh BIN
#
# --transport and the options for TLS, among our own programs.
source "$(dirname "$0")/../support/shell_tests.sh"
source "$(dirname "$0")/../support/certificates.sh"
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

start b "$program" --name b --bind 127.0.0.1:0 --events json --control "$dir/b.sock" --transport alertmanager-tls "${tls[@]}" --join "$target"
await b '"event":"joined"'
expect "compare takes the agent's transport" 0 "" "$program" compare a --control "$dir/b.sock"
kill -INT "${pid[b]}"
await a '"event":"leave"'

# The agent refuses this certificate when it dials us, so no packet gets an answer.
issue elsewhere IP:127.0.0.9
ping=("$1/memberlist-debug-ping" "$target" --count 3 --interval 1ms --transport alertmanager-tls "${tls[@]}")
expect "pings need no way back" 0 "^3 sent, 3 answered" "${ping[@]}" --timeout 60s
expect "an indirect ping without an answer is the last" 1 "^1 sent" "${ping[@]}" --indirect "$target" --timeout 100ms
expect "and comes with a warning" 1 "warning: .* will dial" "${ping[@]}" --indirect "$target" --timeout 100ms
expect "so does the doctor's test of the way back" 0 "warning: .* will dial" \
    "$program" doctor --control "$dir/a.sock" --timeout 60s --watch 1ms --way-back
conclude
