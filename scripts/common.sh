# Sourced by the project's scripts. Turns on strict mode, changes to the root of the repository and
# defines the functions that they share.
# shellcheck shell=bash
# shellcheck disable=SC2034  # the variables are for the scripts that source this file
if ((BASH_VERSINFO[0] < 5)); then   # as in macOS
    echo "$(basename "$0"): needs bash 5 or later, not $BASH_VERSION" >&2
    exit 1
fi
set -euo pipefail
caller_directory=$PWD
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export MEMBERLIST_SOCKET_DIR=   # our agents put no control sockets into /run or /tmp
source scripts/go/find.sh
source scripts/jobs.sh

# help_from SCRIPT: prints the comment block under the script's first line, which is its help text.
help_from() { (cd "$caller_directory" && sed -n '2,/^$\|^[^#]/{ s/^# \{0,1\}//p }' "$1"); }

# run COMMAND...: prints the command, then runs it.
run() {
    printf '+ %s\n' "$*"
    "$@"
}

# loud TEXT: prints a warning that stands out.
loud() { printf '\n*** %s ***\n\n' "$*"; }

# fail TEXT: one line on standard error, then exit code 1.
fail() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

# The labels of the tests that `scripts/test --all` runs.
default_labels="unit|sim|loopback|mixed"

is_preset() { [[ "$1" =~ ^(dev|agent|demo|release|asan|tsan|clang)$ ]]; }

# recorded_releases: prints "VERSION COMMIT" for each release, oldest first.
recorded_releases() { grep -s '^[0-9]' packaging/releases.txt || true; }

# has_commit COMMIT: whether this copy has it. If a shallow clone lacks it, exits and says what to
# fetch.
has_commit() {
    ! git cat-file -e "$1^{commit}" 2>/dev/null || return 0
    [[ "$(git rev-parse --is-shallow-repository 2>/dev/null)" != true ]] ||
        fail "this shallow clone lacks commit $1; run: git fetch --unshallow"
    return 1
}

# become SCRIPT ARGUMENTS...: continues as another script of the project, in the caller's folder, so
# that relative paths among the arguments keep their meaning.
become() {
    local script=$PWD/$1
    shift
    cd "$caller_directory"
    exec "$script" "$@"
}

# pass_signals_on [CLEAN-UP...]: on HUP, INT or TERM, sends TERM to every process in `children`,
# waits until they have cleaned up, runs CLEAN-UP and exits. Children get TERM because background
# processes ignore INT. Start them in the background and wait for them: bash runs a trap only after
# the foreground command has ended.
children=()
pass_signals_on() {
    local signal
    for signal in 1:HUP 2:INT 15:TERM; do
        # shellcheck disable=SC2064  # the arguments are to be expanded now
        trap "trap '' HUP INT TERM; stop_children; ${*:-:}; exit $((128 + ${signal%:*}))" "${signal#*:}"
    done
}

stop_children() {
    local child
    for child in "${children[@]}"; do kill -TERM -- "$child" 2>/dev/null || true; done
    for child in "${children[@]}"; do wait "${child#-}" 2>/dev/null || true; done
}

# run_stoppable COMMAND...: like run, for a command that starts processes and does not stop them
# itself, as cmake does with ninja. The command gets a process group of its own, and after
# pass_signals_on an interrupt reaches the whole group. Not for commands that read from the
# terminal.
run_stoppable() {
    printf '+ %s\n' "$*"
    set -m
    "$@" &
    set +m
    children=("-$!")
    local code=0
    wait "$!" || code=$?
    children=()
    return "$code"
}

# use_sanitizer_options: those of the test presets in CMakePresets.json, unless the caller has set
# others.
use_sanitizer_options() {
    export ASAN_OPTIONS=${ASAN_OPTIONS-detect_stack_use_after_return=1}
    export UBSAN_OPTIONS=${UBSAN_OPTIONS-print_stacktrace=1}
    export TSAN_OPTIONS=${TSAN_OPTIONS-halt_on_error=1 suppressions=\"$PWD/tests/support/tsan.supp\"}
}
