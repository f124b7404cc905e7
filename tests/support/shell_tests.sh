# Sourced by tests that are shell scripts: a folder for the output of programs, processes that do
# not outlive the script, waits for conditions, and a count of failed checks.
#
# Bounds on time apply only with MEMBERLIST_TEST_BOUNDS=1, which needs an idle machine.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154  # variables of the scripts that source this file
set -euo pipefail
unset RUNTIME_DIRECTORY XDG_RUNTIME_DIR   # or else agents open control sockets there
export MEMBERLIST_SOCKET_DIR=             # or in /run or /tmp, where commands would find others

dir=$(mktemp -d "${TMPDIR:-/tmp}/$(basename "$0" .sh).XXXXXX")
declare -A pid address   # of the running processes, by name
failures=0

clean_up() {
    local name
    for name in "${!pid[@]}"; do
        kill -KILL "${pid[$name]}" 2>/dev/null || true
        wait "${pid[$name]}" 2>/dev/null || true
    done
    rm -r "$dir"
}
trap clean_up EXIT

# skip WHY
skip() {
    printf '\n*** SKIPPED: %s ***\n\n' "$1"
    exit 77
}

# isolate "OPTIONS OF UNSHARE" ARGUMENTS...: restarts the script with these arguments in namespaces
# of its own, where only loopback is up. Fails without root or iproute2.
isolate() {
    local options
    read -ra options <<<"$1"
    if [[ "${isolated_process:-}" == "$$" ]]; then
        ip link set lo up
        return
    fi
    unshare "${options[@]}" ip link set lo up 2>/dev/null || return 1
    clean_up   # the restarted script has a folder of its own
    trap - EXIT
    isolated_process=$$ exec unshare "${options[@]}" "$0" "${@:2}"
}

# prefer_own_network ARGUMENTS...: isolates the script where that is permitted, so that no other
# test can take a port that one of its nodes has given up.
prefer_own_network() { isolate --net "$@" || true; }

# Fixed ports belong on $own_net.1, $own_net.2, ..., which no other process of the tests uses.
own_net=127.$((1 + $$ / 254 % 250)).$((1 + $$ % 254))

checks_bounds() { [[ "${MEMBERLIST_TEST_BOUNDS:-}" == 1 ]]; }

# patience SECONDS: prints that bound where bounds apply, and otherwise a timeout that only ends a
# test that hangs.
patience() { if checks_bounds; then echo "$1"; else echo 120; fi; }

# within SECONDS COMMAND...: repeats the command until it succeeds. Fails when `patience SECONDS`
# has run out.
within() {
    local end=$((${EPOCHREALTIME/[.,]/} + $(patience "$1") * 1000000)) pause=1
    until "${@:2}"; do
        ((${EPOCHREALTIME/[.,]/} < end)) || return 1
        sleep "${pause}e-2"
        pause=$((pause < 10 ? pause * 2 : pause))
    done
}

# attempt COMMAND...: for a check that must meet a deadline of the protocol, which a starved process
# can miss. Repeats it until it succeeds; where bounds apply, the first attempt counts.
attempt() { within 0 "$@"; }

# need_program PATH: skips the test if go-peer is missing, because there may be no Go; fails if
# another program is.
need_program() {
    [[ ! -x "$1" ]] || return 0
    [[ "$(basename "$1")" == go-peer ]] || { echo "no program '$1'; build first" >&2; exit 1; }
    skip "no go-peer. Install Go 1.18 or later and build again"
}

# need_go_package GO-PEER: skips the test unless that peer has topics, requests and tables.
need_go_package() {
    need_program "$1"
    [[ "$("$1" --version)" != *"without our package" ]] || skip "our Go package needs Go 1.24 or later"
}

# report WHAT PROBLEM: an empty PROBLEM is a success.
report() {
    if [[ -z "$2" ]]; then
        echo "ok      $1"
    else
        echo "FAILED  $1: $2"
        failures=$((failures + 1))
    fi
}

# expect WHAT CODE PATTERN COMMAND...: checks the exit code, and that the output matches PATTERN.
expect() {
    local problem
    behaves "${@:2}" || true
    report "$1" "$problem"
}

# expect_in_time WHAT CODE PATTERN COMMAND...: like expect, as an `attempt`.
expect_in_time() {
    local problem
    attempt behaves "${@:2}" || true
    report "$1" "$problem"
}

# behaves CODE PATTERN COMMAND...: sets `problem`, and succeeds if there is none.
behaves() {
    local wanted=$1 pattern=$2 code=0
    shift 2
    problem=""
    timeout 60 "$@" >"$dir/out" 2>"$dir/err" || code=$?
    if ((code != wanted)); then problem="exit code $code, not $wanted"
    elif ! grep -Eq -e "$pattern" "$dir/out" "$dir/err"; then problem="does not say '$pattern'"
    fi
    problem=${problem:+$problem; it said: $(head -c 600 "$dir/out" "$dir/err")}
    [[ -z "$problem" ]]
}

# refuses WHAT FIELD ALLOWED ARGUMENTS...: with these arguments, $program exits with code 2 after
# one line on standard error that matches the patterns FIELD and ALLOWED.
refuses() {
    local what=$1 field=$2 allowed=$3 code=0 problem="" line
    shift 3
    timeout 60 "$program" "$@" >"$dir/out" 2>"$dir/err" || code=$?
    line=$(<"$dir/err")
    if ((code != 2)); then problem="exit code $code"
    elif (($(wc -l <"$dir/err") != 1)); then problem="not one line"
    elif ! grep -Eqi -e "$field" "$dir/err"; then problem="does not name '$field'"
    elif ! grep -Eqi -e "$allowed" "$dir/err"; then problem="does not say '$allowed'"
    elif [[ -s "$dir/out" ]]; then problem="wrote to standard output"
    fi
    report "$what" "${problem:+$problem; it said: $line}"
}

# conclude: prints the number of failed checks; goes last.
conclude() {
    echo "$failures failed"
    ((failures == 0))
}

# start NAME PROGRAM ARGUMENTS...: starts a node and returns once it listens, at ${address[NAME]}.
# Its output is in $dir/NAME.out, its log in $dir/NAME.log. Background jobs of a script ignore
# SIGINT; env undoes that.
start() {
    local name=$1
    shift
    : >"$dir/$name.out"   # now, or else await could read the output of an earlier process
    env --default-signal=INT "$@" >"$dir/$name.out" 2>"$dir/$name.log" &
    pid[$name]=$!
    await "$name" '"event":"listening"'
    address[$name]=$(sed -n '/"event":"listening"/s/.*"address":"\([^"]*\)".*/\1/p' "$dir/$name.out")
}

# await NAME PATTERN [log]: waits until its output, or its log, matches.
await() {
    within 60 grep -Eqs -e "$2" "$dir/$1.${3:-out}" || give_up_on "$1" "$2"
}

# count_of NAME PATTERN: how many lines of its output match.
count_of() { grep -Ec -e "$2" "$dir/$1.out" || true; }

# has_said NAME PATTERN COUNT: at least so many lines of its output match.
has_said() { (($(count_of "$1" "$2") >= $3)); }

# await_further NAME PATTERN COUNT: waits until so many further lines of its output match.
await_further() {
    within 60 has_said "$1" "$2" $(($(count_of "$1" "$2") + $3)) || give_up_on "$1" "$2 $3 more times"
}

# give_up_on NAME WHAT
give_up_on() {
    report "$1 says $2" "it did not: $(tail -n 5 "$dir/$1.out" "$dir/$1.log" | cut -c -1000)"
    exit 1
}

# await_members NAME...: waits until each of these nodes has listed all others.
await_members() {
    local name other
    for name; do
        for other; do [[ "$other" == "$name" ]] || await "$name" "\"event\":\"join\",\"node\":\"$other\""; done
    done
}

# stop NAME SIGNAL: sends the signal, then does await_exit.
stop() {
    kill "-$2" "${pid[$1]}"
    await_exit "$1"
}

# await_exit NAME: sets `code` to its exit code, or to 124 if it does not exit.
await_exit() {
    code=124
    within 10 has_exited "$1" || return 0
    code=0
    wait "${pid[$1]}" || code=$?
    unset "pid[$1]"
}

has_exited() { ! kill -0 "${pid[$1]}" 2>/dev/null; }

# copy_scripts: $dir/project is a copy of the project's scripts, with a bootstrap that installs
# nothing. Stubs go into $dir/bin.
copy_scripts() {
    local project
    project=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    mkdir -p "$dir/bin" "$dir/project/interop"
    cp -r "$project/scripts" "$dir/project/scripts"
    cp -r "$project/interop/clusters" "$dir/project/interop/clusters"
    printf '#!/bin/sh\n' >"$dir/project/scripts/bootstrap"
}

# write_stub NAME CODE: puts a shell script called NAME into $dir/bin.
write_stub() {
    printf '#!/bin/sh\n%s\n' "$2" >"$dir/bin/$1"
    chmod +x "$dir/bin/$1"
}
