#!/usr/bin/env bash
# agent_cli.sh PROGRAM bad-input|life
#
# Tests the command line of memberlist-agent or go-peer, which behave alike (interop/README.md).
#   bad-input   a mistake gives exit code 2 and exactly one line that names the flag and its values
#   life        ports, signals, seeds that start late and exit codes; for memberlist-agent also
#               output that is not read
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1
need_program "$program"

# ---- bad input ----

is_agent() { [[ "$(basename "$program")" == memberlist-agent ]]; }

key_of() { head -c "$1" /dev/zero | base64 -w0; }

check_bad_input() {
    local length with_name=(--name a --bind 127.0.0.1:0)
    refuses "an unknown flag" "nonsense" "." "${with_name[@]}" --nonsense
    refuses "a stray argument" "stray" "." "${with_name[@]}" stray
    is_agent || refuses "no name" "name" "." --bind 127.0.0.1:0
    refuses "a name without a value" "name" "." --bind 127.0.0.1:0 --name
    refuses "an empty name" "name" "." --bind 127.0.0.1:0 --name ""
    for length in 0 1 15 17 23 25 31 33 64; do
        refuses "a key of $length bytes" "encrypt" "16.*24.*32" "${with_name[@]}" --encrypt "$(key_of $length)"
    done
    refuses "a key that is not base64" "encrypt" "base64" "${with_name[@]}" --encrypt "not/base64!"
    refuses "a bind address without a host" "bind" "HOST" --name a --bind :7946
    refuses "a bind address with a port too high" "bind" "HOST\[:PORT\].*65535" --name a --bind 127.0.0.1:65536
    refuses "an invalid advertised address" "advertise" "HOST\[:PORT\]" "${with_name[@]}" --advertise nowhere
    refuses "a web address as a seed" "join" "HOST" "${with_name[@]}" --join http://127.0.0.1:7946
    refuses "an unknown profile" "profile" "lan.*wan.*local" "${with_name[@]}" --profile moon
    refuses "an unknown compression" "compression" "lzw.*none" "${with_name[@]}" --compression zip
    refuses "a protocol version of 0" "protocol" "1.*5" "${with_name[@]}" --protocol 0
    refuses "a protocol version of 6" "protocol" "1.*5" "${with_name[@]}" --protocol 6
    refuses "two delegate versions" "delegate-versions" "MIN,MAX,CUR" "${with_name[@]}" --delegate-versions 1,2
    refuses "a current delegate version above MAX" "delegate-versions" "MIN.*MAX" "${with_name[@]}" \
        --delegate-versions 1,2,3
    refuses "a label of 256 bytes" "label" "255" "${with_name[@]}" --label "$(printf 'x%.0s' {1..256})"
    refuses "metadata of 513 bytes" "meta" "512" "${with_name[@]}" --meta "$(printf 'x%.0s' {1..513})"
    refuses "an unknown log level" "log-level" "error.*warn.*info.*debug.*trace" "${with_name[@]}" --log-level loud
    refuses "an unknown event format" "events" "text.*json" "${with_name[@]}" --events xml
    printf 'x%.0s' {1..513} >"$dir/long"
    refuses "a file with metadata of 513 bytes" "meta-file" "512" "${with_name[@]}" --meta-file "$dir/long"
    refuses "a missing metadata file" "meta-file" "$dir/absent" "${with_name[@]}" --meta-file "$dir/absent"
    echo short >"$dir/short"
    refuses "metadata from both flags" "meta-file" "excludes|together" "${with_name[@]}" --meta a --meta-file "$dir/short"
    refuses "a missing keys file" "keys-file" "$dir/absent" "${with_name[@]}" --keys-file "$dir/absent"
    : >"$dir/no-keys"
    refuses "a keys file without keys" "keys-file" "at least one" "${with_name[@]}" --keys-file "$dir/no-keys"
    printf '%s\n' "$(key_of 16)" "$(key_of 17)" >"$dir/bad-keys"
    refuses "a key of 17 bytes in a file" "keys-file.*line 2" "16.*24.*32" "${with_name[@]}" --keys-file "$dir/bad-keys"
    key_of 16 >"$dir/keys"
    refuses "keys from both flags" "keys-file" "excludes|together" "${with_name[@]}" --encrypt "$(key_of 16)" \
        --keys-file "$dir/keys"
    refuses "a --verify-incoming that is no boolean" "verify-incoming" "true.*false" "${with_name[@]}" --verify-incoming maybe
    refuses "a --verify-outgoing that is no boolean" "verify-outgoing" "true.*false" "${with_name[@]}" --verify-outgoing maybe
    refuses "a --user-messages that is no boolean" "user-messages" "true.*false" "${with_name[@]}" --user-messages maybe
    truncate -s $((16 * 1024 * 1024 + 1)) "$dir/large"
    refuses "a stream file above 16 MiB" "stream-file" "16777216" "${with_name[@]}" --stream-file "$dir/large"
    refuses "a refusal without a reason" "refuse-merge" "empty" "${with_name[@]}" --refuse-merge ""
    refuses "no broadcasts" "broadcast" "1 to 10000" "${with_name[@]}" --broadcast 0
    refuses "too many broadcasts" "broadcast" "1 to 10000" "${with_name[@]}" --broadcast 10001
    refuses "an interval without a unit" "stats-every" "500ms" "${with_name[@]}" --stats-every 10
    if is_agent; then check_bad_input_of_agent; fi
    start_node holder --bind 127.0.0.1:0
    refuses "a port in use" "${address[holder]}" "in use" --name a --bind "${address[holder]}"
    stop holder TERM
}

# What go-peer leaves to its libraries, and flags that it does not have.
check_bad_input_of_agent() {
    refuses "an --accept-lz4 that is no boolean" "accept-lz4" "true.*false" "${with_name[@]}" --accept-lz4 maybe
    refuses "an empty name after an equals sign" "--name" "512" --name= --bind 127.0.0.1:0
    refuses "a flag instead of a name" "--name" "--bind" --name --bind 127.0.0.1:0
    refuses "a flag instead of a seed" "--join" "--bind" --name a --join --bind=127.0.0.1:0
    refuses "a name of 513 bytes" "name" "512" --bind 127.0.0.1:0 --name "$(printf 'x%.0s' {1..513})"
    refuses "a multicast bind address" "bind" "HOST" --name a --bind 224.0.0.1:0
    refuses "an IPv6 multicast bind address" "bind" "HOST" --name a --bind "[ff02::1]:0"
    refuses "a broadcast address to advertise" "advertise" "HOST\[:PORT\]" "${with_name[@]}" \
        --advertise 255.255.255.255:1
    # 192.0.2.1 is reserved for documentation, so no host has it.
    MEMBERLIST_ALLOW_PLAINTEXT=1 refuses "a bind address of another host" "--bind 192.0.2.1:" "cannot bind" \
        --name a --bind 192.0.2.1:0
    mkfifo "$dir/fifo"
    refuses "a pipe instead of a keys file" "keys-file" "regular file" "${with_name[@]}" --keys-file "$dir/fifo"
    refuses "a pipe instead of a metadata file" "meta-file" "regular file" "${with_name[@]}" --meta-file "$dir/fifo"
    refuses "a pipe instead of a stream file" "stream-file" "regular file" "${with_name[@]}" --stream-file "$dir/fifo"
    refuses "a pipe instead of a configuration file" "config" "regular file" --config "$dir/fifo"
    refuses "metadata that do not fit into a packet" "metadata is 500 bytes" "at most" "${with_name[@]}" \
        --meta "$(printf 'x%.0s' {1..500})" --label "$(printf 'x%.0s' {1..200})" --udp-buffer-size 700
    truncate -s $((1024 * 1024 + 1)) "$dir/many-keys"
    refuses "a keys file above 1 MiB" "keys-file" "1048576" "${with_name[@]}" --keys-file "$dir/many-keys"
    refuses "an invalid network" "allow-network" "ADDRESS/BITS" "${with_name[@]}" --allow-network 10.0.0.0/33
    refuses "networks without our own address" "allowed_networks" "127.0.0.1" "${with_name[@]}" --allow-network 10.0.0.0/8
    refuses "an invalid source network" "allow-source" "ADDRESS/BITS" "${with_name[@]}" --allow-source here
    refuses "a limit without a number" "limit" "NAME=NUMBER" "${with_name[@]}" --limit accepted_streams
    refuses "an open RPC without a key" "--rpc-auth-file" "rpc_auth" "${with_name[@]}" --serf --rpc 0.0.0.0:7373
    refuses "an unknown limit" "limit" "one of members.*held_bytes" "${with_name[@]}" --limit streams=1
    refuses "a limit above its range, and above 32 bits" "limits.held_bytes" "1048576 to 68719476736" \
        "${with_name[@]}" --limit held_bytes=68719476737
    refuses "a limit that its field cannot hold" "limit" "0 or 1024 to 1073741824" "${with_name[@]}" --limit incarnation_jump=4294968320
    refuses "a limit below its range" "limits.push_pulls" "1 to 65535" "${with_name[@]}" --limit push_pulls=0
    refuses "a payload limit below the default" "payload-bytes" "256 to 1048576" "${with_name[@]}" --payload-bytes 255
    refuses "a payload limit too high" "payload-bytes" "256 to 1048576" "${with_name[@]}" --payload-bytes 1048577
    refuses "an incarnation of 0" "incarnation" "clock.*1 to 2147483647" "${with_name[@]}" --incarnation 0
    refuses "an incarnation too high" "incarnation" "clock.*1 to" "${with_name[@]}" --incarnation 2147483648
    refuses "more pings than a probe can send" "pings-per-probe" "1 to 10" "${with_name[@]}" --pings-per-probe 11
    refuses "a --tcp-pings that is no boolean" "tcp-pings" "true.*false" "${with_name[@]}" --tcp-pings=maybe
    refuses "a seed without a name" "join.*127.0.0.1:1" "require-node-names.*NAME/" "${with_name[@]}" \
        --require-node-names --join 127.0.0.1:1
    refuses "a seed with an empty name" "join" "NAME/HOST" "${with_name[@]}" --join /127.0.0.1:1
    refuses "a terminal escape in an argument" "x1b.2J" "HOST:PORT|expected" "${with_name[@]}" $'\x1b[2J'
}

# ---- life ----

# start_node NAME ARGUMENTS...
start_node() { start "$1" "$program" --name "$1" --events json "${@:2}"; }

check_port_and_signals() {
    local signal
    for signal in INT TERM; do
        start_node single --bind 127.0.0.1:0
        [[ ${address[single]} =~ ^127\.0\.0\.1:[1-9][0-9]+$ ]] && problem="" || problem="$(head -n 1 "$dir/single.out")"
        report "port 0 becomes a real port in the first event" "$problem"
        stop single $signal
        ((code == 0)) && problem="" || problem="exit code $code"
        report "SIG$signal stops it with exit code 0" "$problem"
    done
}

# has_no_pending_signal NAME
has_no_pending_signal() { ! grep -Eqs '^ShdPnd:\s+0*[1-9a-f]' "/proc/${pid[$1]}/status"; }

# start_leaver NAME PEER-ARGUMENTS...: starts `peer`, and NAME as its member. With profile wan, a
# leave takes at least a second longer than its first message.
start_leaver() {
    start_node peer --bind 127.0.0.1:0 "${@:2}"
    start_node "$1" --bind 127.0.0.1:0 --profile wan --join "${address[peer]}"
    await "$1" '"event":"joined","seeds":1'
}

# Sets `problem`. The second signal must come before the leave is over.
second_signal_ends_it() {
    start_leaver hasty --profile wan
    kill -INT "${pid[hasty]}"
    within 60 has_no_pending_signal hasty || report "hasty receives its signals" "one is still pending"
    local before=$EPOCHREALTIME
    kill -INT "${pid[hasty]}" || true
    await_exit hasty
    local took_ms=$(((${EPOCHREALTIME/./} - ${before/./}) / 1000))
    if ((code != 1)) || { checks_bounds && ((took_ms >= 1000)); }; then problem="exit code $code after $took_ms ms"
    else problem=$(grep "could not leave" "$dir/hasty.log" || true)
    fi
    stop peer TERM
    [[ -z "$problem" ]]
}

check_second_signal() {
    attempt second_signal_ends_it || true
    report "a second SIGINT ends it at once with exit code 1" "$problem"
}

# Sets `problem`. The process must be paused before the leave is over. It stays so until the time
# for the leave, five seconds, has run out by the clock of its peer.
paused_leave_fails() {
    start_leaver late --stats-every 500ms
    kill -TERM "${pid[late]}"
    await peer '"event":"leave","node":"late"'
    if kill -STOP "${pid[late]}"; then
        await_further peer '"event":"stats"' 11
        kill -CONT "${pid[late]}" || true
    fi
    await_exit late
    if ((code != 1)); then problem="exit code $code"
    elif ! grep -Eq "could not leave the cluster(:| in time)" "$dir/late.log"; then problem="it logged: $(tail -n 3 "$dir/late.log")"
    else problem=""
    fi
    stop peer TERM
    [[ -z "$problem" ]]
}

check_failed_leave() {
    attempt paused_leave_fails || true
    report "a leave that fails is logged and gives exit code 1" "$problem"
}

check_usual_port() {
    start_node seed --bind "$own_net.1"
    start_node guest --bind "$own_net.2" --advertise "$own_net.2" --join "$own_net.1"
    await guest '"event":"joined","seeds":1'
    await seed "\"event\":\"join\",\"node\":\"guest\",\"address\":\"$own_net.2:7946\""
    report "addresses without a port have port 7946" ""
    stop guest TERM
    stop seed TERM
}

check_meta_file() {
    printf 'before\n' >"$dir/meta"
    start_node single --bind 127.0.0.1:0 --meta-file "$dir/meta"
    await single '"event":"join","node":"single".*"meta":"before"'
    printf 'x%.0s' {1..513} >"$dir/meta"
    kill -HUP "${pid[single]}"
    await single "meta-file.*512" log
    printf 'after' >"$dir/meta"
    kill -HUP "${pid[single]}"
    await single '"event":"update","node":"single".*"meta":"after"'
    report "SIGHUP reads the metadata again, and a file that is too long changes nothing" ""
    stop single TERM
    ((code == 0)) && problem="" || problem="exit code $code"
    report "after that it stops with exit code 0" "$problem"
}

check_user_signals() {
    start_node single --bind 127.0.0.1:0
    kill -HUP "${pid[single]}"
    await single "SIGHUP: .*--meta-file" log
    report "SIGHUP without a file changes nothing, and it says so" ""
    if is_agent; then
        kill -USR1 "${pid[single]}"
        await single '"event":"member","node":"single",.*"state":"alive"'
        await single '"event":"stats"'
        report "SIGUSR1 prints its members and its counters" ""
    fi
    stop single TERM
    ((code == 0)) && problem="" || problem="exit code $code"
    report "after that it stops with exit code 0" "$problem"
}

check_keys_file() {
    key_of 16 >"$dir/keys"
    start_node single --bind 127.0.0.1:0 --keys-file "$dir/keys"
    printf '%s\n' "$(key_of 32)" "$(key_of 16)" >"$dir/keys"
    kill -HUP "${pid[single]}"
    await single '"event":"keys","count":2\}$'
    printf '%s\r\n\r\nnot a key\r\n' "$(key_of 16)" >"$dir/keys"
    kill -HUP "${pid[single]}"
    await single "keys-file.*line 3" log
    printf '\r\n %s\r\n\r\n' "$(key_of 32)" >"$dir/keys"
    kill -HUP "${pid[single]}"
    await single '"event":"keys","count":1\}$'
    report "SIGHUP reads the keys again, and an invalid file changes nothing" ""
    stop single TERM
    ((code == 0)) && problem="" || problem="exit code $code"
    report "after that it stops with exit code 0" "$problem"
}

# A pipe that nobody writes to, or a file that everybody may read, in the place of the keys.
check_unusual_keys_file() {
    key_of 16 >"$dir/keys"
    chmod 600 "$dir/keys"
    start_node single --bind 127.0.0.1:0 --keys-file "$dir/keys"
    grep -q "chmod" "$dir/single.log" && problem="$(head -n 1 "$dir/single.log")" || problem=""
    report "a keys file of our own is no reason to warn" "$problem"
    rm "$dir/keys"
    mkfifo "$dir/keys"
    kill -HUP "${pid[single]}"
    await single "keys-file.*regular file" log
    rm "$dir/keys"
    key_of 32 >"$dir/keys"
    chmod 666 "$dir/keys"
    kill -HUP "${pid[single]}"
    await single '"event":"keys","count":1\}$'
    await single "keys-file.*every user.*chmod 600" log
    report "a pipe does not stop it from reading the keys again, and open permissions cause a warning" ""
    stop single TERM
    ((code == 0)) && problem="" || problem="exit code $code"
    report "after that it stops with exit code 0" "$problem"
}

# cpu_ticks NAME: the CPU time of a process so far, in hundredths of a second.
cpu_ticks() { awk '{ print $14 + $15 }' "/proc/${pid[$1]}/stat"; }

# 200 idle connections to a process that may open 64 files.
check_few_descriptors() {
    local port i connection connections=() before used
    # shellcheck disable=SC2016  # the inner shell expands it
    start crowded bash -c 'ulimit -n 64 && exec "$0" "$@"' "$program" --name crowded --events json --bind 127.0.0.1:0 \
        --stats-every 500ms
    port=${address[crowded]##*:}
    for ((i = 0; i < 200; ++i)); do
        exec {connection}<>"/dev/tcp/127.0.0.1/$port"
        connections+=("$connection")
    done
    start_node guest --bind 127.0.0.1:0 --join "${address[crowded]}"
    await guest '"event":"joined","seeds":1'
    await crowded '"event":"join","node":"guest"'
    if grep -q "Error accepting" "$dir/crowded.log"; then problem="$(grep -m 1 "Error accepting" "$dir/crowded.log")"
    else problem=""
    fi
    report "with few file descriptors, idle connections do not keep a node from joining" "$problem"
    before=$(cpu_ticks crowded)
    await_further crowded '"event":"stats"' 5
    used=$(($(cpu_ticks crowded) - before))
    ((used < 100)) && problem="" || problem="it used $used hundredths of a second of CPU time while idle"
    report "it does not spin" "$problem"
    for connection in "${connections[@]}"; do exec {connection}>&-; done
    stop guest TERM
    stop crowded TERM
}

check_counted_messages() {
    start_node quiet --bind 127.0.0.1:0 --user-messages false --stats-every 100ms
    start_node sender --bind 127.0.0.1:0 --join "${address[quiet]}" --send-every 100ms
    await quiet '"event":"stats".*"user_messages":[1-9]'
    grep -q '"event":"user"' "$dir/quiet.out" && problem="it prints them" || problem=""
    report "with --user-messages false, user messages are only counted" "$problem"
    stop sender TERM
    stop quiet TERM
}

check_late_seed() {
    # Nobody else uses this address, so the port stays free until the seed comes back.
    start_node seed --bind "$own_net.3:0"
    local seed=${address[seed]}
    stop seed TERM
    start_node patient --bind 127.0.0.1:0 --join "$seed"
    await patient '"event":"join_failed","error":"[^"]'
    [[ -s "$dir/patient.log" ]] && problem="" || problem="nothing on standard error"
    report "without a reachable seed it says so and keeps running" "$problem"
    start_node seed --bind "$seed"
    await patient '"event":"joined","seeds":1'
    await patient '"event":"join","node":"seed"'
    report "it joins once the seed is there" ""
    stop patient TERM
    stop seed TERM
}

# ---- output that is not read: memberlist-agent ----

# start_writing NAME FILE ARGUMENTS...: like start, with standard output to FILE, which need not be
# readable.
start_writing() {
    local name=$1 file=$2
    shift 2
    env --default-signal=INT "$program" --name "$name" --events json --bind 127.0.0.1:0 "$@" \
        >"$file" 2>"$dir/$name.log" &
    pid[$name]=$!
}

# stopped_with NAME CODE PATTERN: checks `code` and standard error, and sets `problem`.
stopped_with() {
    if ((code != $2)); then problem="exit code $code; it logged: $(tail -n 3 "$dir/$1.log")"
    elif ! grep -q -e "$3" "$dir/$1.log"; then problem="standard error does not say '$3'"
    else problem=""
    fi
}

# Ctrl-C ends all programs of a pipeline. The agent cannot write its last events, and leaves
# nevertheless.
check_pipeline() {
    start_node peer --bind 127.0.0.1:0
    mkfifo "$dir/pipe"
    # shellcheck disable=SC2217  # it keeps the pipe open
    sleep infinity <"$dir/pipe" &
    pid[reader]=$!
    start_writing piped "$dir/pipe" --join "${address[peer]}"
    await peer '"event":"join","node":"piped"'
    stop reader KILL
    stop piped INT
    stopped_with piped 0 ""
    report "Ctrl-C in a pipeline: it leaves and exits with code 0" "$problem"
    await peer '"event":"leave","node":"piped"'
    stop peer TERM
}

# full_pipe FILE: makes a full pipe whose reader never reads.
full_pipe() {
    mkfifo "$1"
    exec {full}<>"$1"
    dd if=/dev/zero of="$1" bs=4096 count=64 oflag=nonblock conv=notrunc status=none 2>/dev/null || true
}

check_stalled_output() {
    start_node peer --bind 127.0.0.1:0
    full_pipe "$dir/full"
    start_writing stalled "$dir/full" --join "${address[peer]}" --send-every 100ms
    await peer '"event":"user","payload":"from stalled to peer #20 '
    stop stalled TERM
    stopped_with stalled 0 "standard output has stalled"
    report "a stalled reader of standard output delays neither the node nor its exit" "$problem"
    await peer '"event":"leave","node":"stalled"'
    stop peer TERM
    exec {full}>&-
}

check_own_seed() {
    start_node absent --bind "$own_net.4:0"
    local dead own
    dead=${address[absent]}
    stop absent TERM
    start_node holder --bind "$own_net.5:0"
    own=${address[holder]}
    stop holder TERM
    start_node alone --bind "$own" --join "$own" --join "$dead"
    await alone '"event":"join_failed","error":"[^"]'
    grep -q '"event":"joined"' "$dir/alone.out" && problem="it joined itself" || problem=""
    report "its own address does not count as a seed" "$problem"
    stop alone TERM
    start_node alone --bind "$own" --join "$own"
    await alone 'INFO.*its own only seed' log
    stop alone TERM
    report "without other seeds it says that it has found only itself, and reports no failure" \
        "$(grep -E 'join_failed|WARN|"joined"' "$dir/alone.out" "$dir/alone.log")"
}

check_forged_name() {
    : >"$dir/forger.out"
    "$program" --name 'a 1.2.3.4:5 members=9' --bind 127.0.0.1:0 >"$dir/forger.out" 2>"$dir/forger.log" &
    pid[forger]=$!
    await forger ' join "a 1\.2\.3\.4:5 members=9" 127\.0\.0\.1:[0-9]+ meta="" members=1$'
    report "a name with spaces is one field of a text event" ""
    stop forger TERM
}

case "${2:-}" in
    bad-input) check_bad_input ;;
    life)
        check_port_and_signals; check_usual_port; check_second_signal; check_meta_file; check_user_signals; check_keys_file
        check_counted_messages; check_late_seed
        if is_agent; then
            check_failed_leave; check_unusual_keys_file; check_few_descriptors
            check_pipeline; check_stalled_output; check_own_seed; check_forged_name
        fi
        ;;
    *) echo "usage: agent_cli.sh PROGRAM bad-input|life" >&2; exit 2 ;;
esac
conclude
