#!/usr/bin/env bash
# agent_output.sh PROGRAM
#
# The log as JSON. Then agents whose standard output or standard error is closed, full, or not read
# by anybody: they stay members, say what is wrong where they can, and leave like any other.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1
need_program "$program"

# start_with NAME REDIRECTIONS ARGUMENTS...: starts an agent that joins `peer` and sends messages to
# it. Messages from `peer` give it events to print, and streams give it lines to log.
start_with() {
    local name=$1 redirections=$2
    shift 2
    : >"$dir/$name.out"
    : >"$dir/$name.log"
    env --default-signal=INT bash -c "exec \"\$@\" $redirections" bash "$program" --name "$name" --events json \
        --bind 127.0.0.1:0 --join "${address[peer]}" --log-level trace --send-every 100ms "$@" &
    pid[$name]=$!
    await peer "\"event\":\"join\",\"node\":\"$name\""
}

# stays WHAT NAME: it keeps sending, and `peer` never sees it go.
stays() {
    await peer "\"event\":\"user\",\"payload\":\"from $2 to peer #(4[1-9]|[5-9][0-9]|[0-9]{3,}) "
    grep -q "\"event\":\"leave\",\"node\":\"$2\"" "$dir/peer.out" && problem="it left" || problem=""
    report "$1: it stays a member" "$problem"
}

# leaves WHAT NAME: after a signal, with exit code 0.
leaves() {
    stop "$2" TERM
    ((code == 0)) && problem="" || problem="exit code $code"
    report "$1: it leaves when it is told to" "$problem"
    await peer "\"event\":\"leave\",\"node\":\"$2\""
}

# logs_once NAME PATTERN
logs_once() {
    local count
    count=$(grep -c -e "$2" "$dir/$1.log" || true)
    ((count == 1)) && problem="" || problem="it said '$2' $count times: $(tail -n 3 "$dir/$1.log")"
    report "$1 says once: $2" "$problem"
}

# make_noise PACKETS: each packet makes `unread-errors` log 200 long lines, because it holds as many
# messages about a node without an address. The user message after them shows that it was read.
make_noise() {
    local sent before
    for ((sent = 0; sent < $1; ++sent)); do
        before=$(count_of unread-errors '"payload":"noise"')
        cat "$dir/noise" >"/dev/udp/${address[unread-errors]/://}"   # cat writes it as one packet
        within 60 has_said unread-errors '"payload":"noise"' $((before + 1)) || give_up_on unread-errors noise
    done
}
printf '%b' "\x04\x81\xa4Node\xda\x00\x80$(printf '\\x01%.0s' {1..128})" >"$dir/alive"   # 138 bytes
{
    printf '%b' "\x07\xc9$(printf '\\x00\\x8a%.0s' {1..200})\x00\x06"
    for _ in {1..200}; do cat "$dir/alive"; done
    printf '%b' "\x08noise"
} >"$dir/noise"

# A stream with a user message of 500,000 bytes. Ten exceed what the agent keeps for a reader that
# does not read.
{
    printf '%b' "\x08\x81\xaaUserMsgLen\xce\x00\x07\xa1\x20"
    head -c 500000 /dev/zero | tr '\0' x
} >"$dir/large"

start peer "$program" --name peer --events json --bind 127.0.0.1:0 --compression none --send-every 100ms

start logger "$program" --name "log ger" --events json --bind 127.0.0.1:0 --join "${address[peer]}" --log-level debug \
    --log-format json
await logger '"message":"joined 1 of the seeds"' log
kill -HUP "${pid[logger]}"   # to which the agent itself has something to say
await logger 'SIGHUP' log
stop logger TERM
is_record='(.time | test("^[0-9-]+T[0-9:.]+Z$")) and (.level | test("^[A-Z]+$")) and .node == "log ger" and (.message | length > 0)'
problem=$(jq -cR "try (fromjson | if $is_record then empty else . end) catch ." "$dir/logger.log")
report "--log-format json: each line is an object with time, level, node and message" "$problem"

start_with full-output ">/dev/full 2>'$dir/full-output.log'"
start_with full-errors ">'$dir/full-errors.out' 2>/dev/full"
start_with closed "<&- >&- 2>&-"

mkfifo "$dir/unread" "$dir/unread-errors" "$dir/left"
exec {unread}<>"$dir/unread" {unread_errors}<>"$dir/unread-errors"
start_with unread-output ">'$dir/unread' 2>'$dir/unread-output.log'" --payload-bytes 1048576
# Full from the beginning, so that the first line stalls.
dd if=/dev/zero of="$dir/unread-errors" bs=4096 count=64 oflag=nonblock conv=notrunc status=none 2>/dev/null || true
start_with unread-errors ">'$dir/unread-errors.out' 2>'$dir/unread-errors'"

head -n 1 "$dir/left" >"$dir/first-line" &
start_with left-alone ">'$dir/left' 2>'$dir/left-alone.log'"

stays "standard output is full" full-output
stays "standard error is full" full-errors
stays "all standard streams were closed" closed
stays "nobody reads standard output" unread-output
stays "nobody reads standard error" unread-errors
stays "the reader of standard output has gone" left-alone

logs_once full-output "cannot write events to standard output: No space left on device"
logs_once left-alone "cannot write events to standard output: Broken pipe"
await full-output '^full-output [0-9/]+ [0-9:]+ \[INFO\] memberlist: joined 1 of the seeds' log
report "a line of the log begins with the name of its node" ""

for stream in 0 1 2; do
    opened=$(readlink "/proc/${pid[closed]}/fd/$stream")
    [[ "$opened" == /dev/null ]] && problem="" || problem="it is $opened"
    report "a closed stream $stream is /dev/null" "$problem"
done

target=$(jq -r 'select(.event == "join" and .node == "unread-output") | .address' <(grep '"join"' "$dir/peer.out"))
for _ in {1..20}; do cat "$dir/large" >"/dev/tcp/${target/://}"; done
await unread-output 'standard output is full or there are too many events; events are dropped until it accepts more' log
# The events from before and from now arrive in their order, with one that counts what is missing.
cat <&"$unread" >"$dir/unread-output.out" &
pid[reader]=$!
await unread-output '^\{"time":"[^"]*","event":"dropped","count":[1-9][0-9]*\}$'
report "once somebody reads standard output, it says how many events were dropped" ""
cat "$dir/left" >"$dir/left-alone.out" &
pid[second-reader]=$!
await left-alone '"event":"user","payload":"from peer to left-alone #'
report "a new reader of standard output gets the events since the last one" ""

address[unread-errors]=$(sed -n '/"event":"listening"/s/.*"address":"\([^"]*\)".*/\1/p' "$dir/unread-errors.out")
make_noise 60
cat <&"$unread_errors" >>"$dir/unread-errors.log" &
pid[errors-reader]=$!
await unread-errors '[1-9][0-9]* lines were dropped here, because standard error was full' log
report "once somebody reads standard error, it says how many lines were dropped" ""
stop errors-reader TERM
make_noise 5   # so that the pipe is full again

leaves "standard output is full" full-output
leaves "standard error is full" full-errors
leaves "all standard streams were closed" closed
leaves "somebody reads standard output again" unread-output
leaves "nobody reads standard error" unread-errors
leaves "standard output has a new reader" left-alone
stop peer TERM
exec {unread}>&- {unread_errors}>&-
conclude
