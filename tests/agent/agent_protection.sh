#!/usr/bin/env bash
# agent_protection.sh BIN
#
# An agent that has lost its secret does not start, and other users of its host find no key. Needs
# root: the agents run in a network of their own.
source "$(dirname "$0")/../support/shell_tests.sh"
source "$(dirname "$0")/../support/certificates.sh"

program=$1/memberlist-agent
need_program "$program"
isolate --net "$@" || skip "no namespaces; this needs root and iproute2"
ip address add 10.0.0.1/32 dev lo
unset MEMBERLIST_ALLOW_PLAINTEXT MEMBERLIST_ENCRYPT SERF_RPC_AUTH
key=AAECAwQFBgcICQoLDA0ODw== other_key=EBESExQVFhcYGRobHB0eHw==

# ---- no key, no start ----

advice="anyone who can reach this host could join; give .*--allow-plaintext"
refuses "the default address without a key" "there is no key" "$advice" --name a
for mode in --bind=10.0.0.1 --bind=:: --serf --serf-defaults --transport=dskit --label=blue --allow-network=10.0.0.0/8; do
    refuses "$mode without a key" "there is no key" "$advice" --name a "$mode"
done
refuses "a client of Consul without a key" "there is no key" "$advice" \
    --name a --consul --build 1.20.0 --node-id-file "$dir/id"
report "a refused agent writes no file" "$([[ ! -e "$dir/id" ]] || echo "there is a node id")"
MEMBERLIST_ENCRYPT="" refuses "an empty variable" "MEMBERLIST_ENCRYPT is empty" "$advice" --name a
MEMBERLIST_ALLOW_PLAINTEXT=0 refuses "a permission that says no" "there is no key" "$advice" --name a
MEMBERLIST_ALLOW_PLAINTEXT=maybe refuses "one that is unclear" "MEMBERLIST_ALLOW_PLAINTEXT" "1 or 0" --name a

# starts_with WHAT COMMAND...
starts_with() {
    start a "${@:2}" --name a --events json
    stop a TERM
    report "an agent starts with $1" "${code#0}"
}
echo "allow_plaintext = true" >"$dir/open.toml"
starts_with "a key" "$program" --encrypt "$key"
issue node IP:10.0.0.1
starts_with "TLS" "$program" --transport dskit "${tls[@]}"
starts_with "allowed sources" "$program" --allow-source 10.0.0.0/8
starts_with "loopback" "$program" --bind 127.0.0.2
starts_with "the interface lo" "$program" --iface lo
starts_with "the permission" "$program" --allow-plaintext
starts_with "the permission in a file" "$program" --config "$dir/open.toml"
starts_with "the permission in the environment" env MEMBERLIST_ALLOW_PLAINTEXT=1 "$program"

# ---- other users of the host ----

mode_is() { expect "$1" 0 "^$2$" stat -c %a "$dir/keys"; }
(umask 022 && "$program" keygen >"$dir/keys")
mode_is "keygen closes its file to others" 600
chmod 644 "$dir/keys" && "$program" keygen >>"$dir/keys"
mode_is "also if it appends" 600
chmod 640 "$dir/keys" && "$program" keygen >"$dir/keys"
mode_is "a group that was chosen keeps its rights" 640

# hides_secrets NAME
hides_secrets() {
    report "the process list has no secret of $1" \
        "$(tr '\0' '\n' <"/proc/${pid[$1]}/cmdline" | grep -F -e "$key" -e hunter2)"
}
start serf "$program" agent -node=a -bind=127.0.0.1 "-encrypt=$key" --rpc-auth hunter2 --events json --control "$dir/a.sock"
hides_secrets serf
kill -HUP "${pid[serf]}"
await serf "SIGHUP: there is nothing to read again" log
expect "the agent still has them" 0 "^a " "$program" serf members --rpc-auth hunter2
expect "without a keyring file, it refuses to rotate" 1 "--keyring-file" "$program" keys rotate --control "$dir/a.sock"
stop serf KILL

mkdir "$dir/mounted" && echo "[\"$key\"]" >"$dir/mounted/keyring"
# shellcheck disable=SC2016  # for the inner shell
start serf unshare --mount sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' "$dir/mounted" \
    "$program" --serf --name a --keyring-file "$dir/mounted/keyring" --events json --control "$dir/a.sock"
expect "it also refuses if that file is read-only" 1 "that it can write" "$program" keys rotate --control "$dir/a.sock"
stop serf KILL

"$1/memberlist-debug-recv" --bind 127.0.0.1:7948 --key "$key" >"$dir/recv.out" 2>&1 & pid[recv]=$!
await recv '127.0.0.1:7948'
hides_secrets recv
stop recv KILL

# ---- SIGHUP ----

echo "$key" >"$dir/keys"
printf '\300\250\062\n' >"$dir/meta"
start a "$program" --name a --keys-file "$dir/keys" --raw-meta-file "$dir/meta" --events json --control "$dir/a.sock"
await a '"meta_hex":"c0a8320a"'
expect "a command installs a key" 0 "" "$program" keys install "$other_key" --control "$dir/a.sock"
printf '\300\250\063\n' >"$dir/meta"
kill -HUP "${pid[a]}"
await a '"event":"keys","count":2'
await a 'has not changed, so the keys that commands have set stay' log
await a '"meta_hex":"c0a8330a"'
report "a reload keeps that key, and reads binary metadata again" ""
echo "$other_key" >"$dir/keys"
kill -HUP "${pid[a]}"
await a '"event":"keys","count":1'
report "new keys in the file replace all others" ""
conclude
