#!/usr/bin/env bash
# key_options.sh BIN
#
# The agent, the doctor and the debug tools take keys from the same options.
source "$(dirname "$0")/../support/shell_tests.sh"

bin=$1
agent=$bin/memberlist-agent codec=$bin/memberlist-debug-codec
for needed in "$agent" "$bin"/memberlist-debug-{codec,members,ping,recv}; do need_program "$needed"; done
unset MEMBERLIST_ENCRYPT
key=AAECAwQFBgcICQoLDA0ODw== other=EBESExQVFhcYGRobHB0eHw==
umask 077
printf '# new\n%s\n%s\n' "$key" "$other" >"$dir/keys"
printf '["%s", "%s"]' "$key" "$other" >"$dir/keyring"

start a "$agent" --name a --bind 127.0.0.1:0 --events json --encrypt "$key"
encode=(encode nack --nonce 000102030405060708090a0b)
sealed=$("$codec" "${encode[@]}" --key "$key")

for option in "--encrypt=$key" "--key=$key" "--keys-file=$dir/keys" "--keyring-file=$dir/keyring"; do
    name=${option%%=*}
    expect "$name: encode" 0 "^$sealed$" "$codec" "${encode[@]}" "$option"
    expect "$name: decode" 0 "[Nn][Aa][Cc][Kk]" "$codec" decode "$sealed" "$option"
    expect "$name: members" 0 "^a " "$bin/memberlist-debug-members" "${address[a]}" --timeout 50s "$option"
    expect_in_time "$name: doctor" 0 "^Asked 1 member: no problems" "$agent" doctor "${address[a]}" --watch 1ms "$option"
    for tool in ping recv; do expect "$name: $tool" 0 "$name\b" "$bin/memberlist-debug-$tool" --help; done
done
expect "every key of a file decrypts" 0 "[Nn][Aa][Cc][Kk]" \
    "$codec" decode "$("$codec" encode nack --encrypt "$other")" --keys-file "$dir/keys"
expect_in_time "the doctor reads the variable" 0 "^Asked 1 member: no problems" \
    env MEMBERLIST_ENCRYPT="$key" "$agent" doctor "${address[a]}" --watch 1ms
expect "and names it if it holds no key" 2 "MEMBERLIST_ENCRYPT: " env MEMBERLIST_ENCRYPT=x "$agent" doctor "${address[a]}"

program=$codec
refuses "a key and a file" "--keys-file" "only one of" decode 00 --encrypt "$key" --keys-file "$dir/keys"
refuses "two files" "--keyring-file" "only one of" decode 00 --keyring-file "$dir/keyring" --keys-file "$dir/keys"
refuses "a keyring as a keys file" "--keys-file" "is for --keyring-file" decode 00 --keys-file "$dir/keyring"
refuses "a keys file as a keyring" "--keyring-file" "is for --keys-file" decode 00 --keyring-file <(echo "$key")
refuses "a key in place of a file" "--keys-file" "not the key itself" decode 00 --keys-file "$key"
report "and the error does not repeat it" "$(grep -F "$key" "$dir/err" || true)"
conclude
