#!/usr/bin/env bash
# agent_secrets.sh BIN
#
# No message repeats a secret, and nothing is left open if OpenSSL has no provider.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent codec=$1/memberlist-debug-codec
need_program "$program"
export XDG_RUNTIME_DIR=$dir
key=AAECAwQFBgcICQoLDA0ODw==

# keeps_secret WHAT PATTERN COMMAND...: it is refused with PATTERN, and shows no secret.
keeps_secret() {
    expect "$1 is refused" 2 "${@:2}"
    report "$1 is not repeated" "$(grep -e "${key%==}" -e hunter2 "$dir/out" "$dir/err")"
}
keeps_secret "the value of a wrong option" "no option --password$" "$program" --password hunter2
keeps_secret "the same after an equals sign" "no option --password$" "$program" --password=hunter2
keeps_secret "a bad key after --key, an alias of --encrypt" "base64" "$program" --key 'hunter2!'
keeps_secret "an option and its value as one word" "no option --rpc-auth$" "$program" "--rpc-auth hunter2"
keeps_secret "a keyring in the place of its file" "cannot read the file" "$program" --serf --keyring-file "[\"$key\"]"
keeps_secret "the second word of a secret" "argument 6 was not" "$program" --serf --rpc 127.0.0.1:0 --rpc-auth my hunter2
keeps_secret "a key in the place of a file" "--keys-file.*not the key itself" "$program" --keys-file "$key"
keeps_secret "a key for another option" "--compression.*<a key>" "$program" --compression="$key"
echo "bind = \"$key\"" >"$dir/key.toml"
keeps_secret "a key for another option in a file" "'bind' in .*<a key>" "$program" --config "$dir/key.toml"
echo "{\"start_join\": [\"$key\"]}" >"$dir/key.json"
keeps_secret "a key in a list of Serf's JSON" "'start_join' in .*<a key>" "$program" --config "$dir/key.json"
keeps_secret "a second key for a command" "argument 4 was not" "$program" keys install "$key" hunter2
keeps_secret "a wrong option of the RPC client" "no option --auth" "$program" serf members --auth hunter2
keeps_secret "a wrong option of a debug tool" "no option --secret" "$codec" decode 00 --secret hunter2

printf 'openssl_conf = init\n[init]\nalg_section = all\n[all]\ndefault_properties = fips=yes\n' >"$dir/fips.cnf"
export OPENSSL_CONF=$dir/fips.cnf
expect "without AES-GCM, a node with a key does not start" 1 "OpenSSL cannot encrypt" \
    "$program" --bind 127.0.0.1:0 --encrypt "$key"
expect "nor does a debug tool" 2 "OpenSSL cannot encrypt" "$codec" decode 00 --key "$key"

checksums=127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).2:7946
start guest "$program" --name guest --bind "$checksums" --transport dskit --events json
expect "dskit's packets have their MD5, which is only a checksum" 0 "ack" \
    "${program%/*}/memberlist-debug-ping" "$checksums" --transport dskit -c 1 -W 60 --json
stop guest KILL

rpc=127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).1:7373
start a "$program" --serf --name a --bind 127.0.0.1:0 --events json --rpc "$rpc" --rpc-auth hunter2
for wrong in hunter3 hunter hunter22; do
    expect "without SHA-256, the RPC refuses the key $wrong" 1 "[Aa]uth" "$program" serf members --rpc "$rpc" --rpc-auth $wrong
done
expect "and accepts the right one" 0 "^a " "$program" serf members --rpc "$rpc" --rpc-auth hunter2
expect "without SHA-256, no key is chosen by its fingerprint" 1 "OpenSSL cannot compute SHA-256" \
    "$program" serf keys remove '?' --rpc "$rpc" --rpc-auth hunter2
stop a KILL
conclude
