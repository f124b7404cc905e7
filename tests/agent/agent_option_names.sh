#!/usr/bin/env bash
# agent_option_names.sh BIN
#
# The agent's warnings and errors name the option that was given.
source "$(dirname "$0")/../support/shell_tests.sh"

program=$1/memberlist-agent
need_program "$program"
node=(--name a --bind 127.0.0.1:0 --events json)
long=$(printf 'x%.0s' {1..600})

echo "[\"$("$program" keygen)\"]" >"$dir/keyring"
chmod 644 "$dir/keyring"
start a "$program" "${node[@]}" --serf --keyring-file "$dir/keyring" --control "$dir/a.sock" --metrics-prefix consul
await a "--keyring-file $dir/keyring: every user.*chmod 600" log
kill -HUP "${pid[a]}"
await a "SIGHUP: --keyring-file" log
report "no warning names --keys-file" "$(grep -e --keys-file "$dir/a.log")"
expect "--metrics-prefix applies on the control socket" 0 '^consul_serf_member_join 1$' \
    curl -sS --unix-socket "$dir/a.sock" http://localhost/metrics

echo "{\"a\": \"$long\"}" >"$dir/tags"
refuses "long tags" "--tag: " "at most 512" "${node[@]}" --serf --tag "a=$long"
refuses "long tags in a file" "--tags-file" "512" "${node[@]}" --serf --tags-file "$dir/tags"
echo "${long:100}" >"$dir/meta"
refuses "long metadata in a file" "--meta-file $dir/meta: " "at most" "${node[@]}" --meta-file "$dir/meta" \
    --udp-buffer-size 512
refuses "networks without us" "--allow-network: " "127.0.0.1" "${node[@]}" --allow-network 10.0.0.0/8
refuses "a long interval" "--heal-interval: " "0 to 1h" "${node[@]}" --heal-interval 2h
refuses "a limit of zero" "--limit: " "1 to 65535" "${node[@]}" --limit accepted_streams=0
refuses "versions for Consul" "with --consul" "2,5,4" "${node[@]}" --consul --build 1.20.0 \
    --node-id-file "$dir/id" --delegate-versions 1,1,1
consul=(--consul --build 1.20.0 --node-id 8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11)
refuses "a port in use, in Consul" "--bind " "in use; beside a Consul agent" "${consul[@]}" --name b \
    --bind "${address[a]}"
refuses "a bad id for Consul" "--node-id: '7' must" "a UUID" "${node[@]}" --consul --build 1.20.0 --node-id 7
refuses "an id file that cannot be written" "--node-id-file: " "cannot write" "${node[@]}" --consul --build 1.20.0 \
    --node-id-file "$dir/absent/id"
refuses "a packet too small for the name" "--udp-buffer-size: " "at least" --name "${long:100}" --bind 127.0.0.1:0 \
    --udp-buffer-size 512
MEMBERLIST_ENCRYPT=short refuses "a bad key in the environment" "MEMBERLIST_ENCRYPT" "base64" "${node[@]}"
refuses "a prefix with a blank" "--metrics-prefix" "letters" "${node[@]}" --metrics-prefix "a b"
refuses "too few clients" "--http-clients" "8 to 4096" "${node[@]}" --http 127.0.0.1:0 --http-clients 1
conclude
