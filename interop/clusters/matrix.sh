#!/usr/bin/env bash
# matrix.sh BIN GO-PEER|"" MARKDOWN-FILE|"" JOBS NAME...
#
# For scripts/interop: runs these scenarios, JOBS at a time, with the programs in BIN and prints
# a table of the results, which it also writes to the file. Exit code 0 if all passed or were
# skipped, 1 if one failed, 77 if all were skipped. GO-PEER is the one built for --memberlist.
source "$(dirname "$0")/../../scripts/common.sh"
source interop/clusters/lib/build.sh
source interop/clusters/lib/memberlist.sh
source interop/clusters/lib/names.sh

# Scenarios go by their place in `names`, because a name may be given twice.
log_of() { echo "$logs/$(($1 + 1))-${names[$1]}.log"; }

# launch PLACE OUTPUT: in the background, so that this script can pass a signal on.
launch() {
    local command
    command_of "${names[$1]}"
    command+=(--bin "$bin" ${go_peer:+--go-peer "$go_peer"})
    {
        [[ -z "$go_peer" ]] || takes_memberlist || skip_for_own_memberlist
        printf '+ %s\n' "${command[*]}"
        exec "${command[@]}"
    } >"$2" 2>&1 &
    children[$1]=$!
    began[$1]=$SECONDS
}

print_heading() { printf '\n==== %s ====\n' "${names[$1]}"; }

# run_alone PLACE: shows its output as it comes. tee ends when the scenario does.
run_alone() {
    local teeing
    print_heading "$1"
    mkfifo "$logs/pipe"
    tee "$(log_of "$1")" <"$logs/pipe" &
    teeing=$!
    launch "$1" "$logs/pipe"
    wait "${children[$1]}" || true
    wait "$teeing" || true
    rm "$logs/pipe"
    add_row "$1"
}

# wait_for_fewer_than COUNT: prints the output of each scenario that ends, until fewer run.
wait_for_fewer_than() {
    local place
    while ((${#children[@]} >= $1)); do
        for place in "${!children[@]}"; do
            ! kill -0 "${children[$place]}" 2>/dev/null || continue
            print_heading "$place"
            cat "$(log_of "$place")"
            add_row "$place"
        done
        ((${#children[@]} < $1)) || sleep 0.5
    done
}

# places_of NAME...: the places of these names, in this order.
places_of() {
    local name place
    for name in "$@"; do
        for place in "${!names[@]}"; do [[ "${names[$place]}" != "$name" ]] || echo "$place"; done
    done
}

run_side_by_side() {
    local place
    for place in $(places_of "${solitary[@]}"); do run_alone "$place"; done
    for place in $(places_of "${longest[@]}") "${!names[@]}"; do
        [[ -z "${began[$place]:-}" ]] || continue
        wait_for_fewer_than "$jobs"
        echo "starting ${names[$place]}"
        launch "$place" "$(log_of "$place")"
    done
    wait_for_fewer_than 1
}

# add_row PLACE: of a scenario that has ended.
add_row() {
    local log result nodes version
    unset "children[$1]"
    log=$(log_of "$1")
    result=$(tail -n 1 "$log")
    case "$result" in
        PASS) passed=$((passed + 1)) ;;
        SKIPPED*) skipped=$((skipped + 1)) ;;
        FAIL*) failed=$((failed + 1)) ;;
        *) failed=$((failed + 1)) result="FAIL: ended without a verdict" ;;
    esac
    nodes=$(sed -n 's/^nodes: \(.*\);.*/\1/p' "$log" | tail -n 1)
    version=$(sed -n 's/^the Go nodes have \(.*\), .*, .*/\1/p' "$log" | tail -n 1)
    [[ -z "$go_peer" || -z "$version" ]] || result+=" ($version)"
    rows[$1]="${names[$1]}|${nodes:--}|$((SECONDS - began[$1]))|$result"
    sed -n 's/^\(false deaths.*\)/    \1/p' "$log" >>"$logs/remarks"
}

print_summary() {
    printf '\n%-24s%-16s%8s  %s\n' name nodes seconds result
    printf '%s\n' "${rows[@]}" | awk -F'|' '{ printf "%-24s%-16s%8s  %s\n", $1, $2, $3, $4 }'
    cat "$logs/remarks"
    [[ -z "$markdown" ]] || write_markdown >"$markdown"
    echo "$passed passed, $failed failed, $skipped skipped; their output is in $logs"
}

write_markdown() {
    printf '| name | nodes | seconds | result |\n|---|---|---|---|\n'
    printf '| %s |\n' "${rows[@]}" | sed 's/|\([^ |]\)/| \1/g; s/\([^ |]\)|/\1 |/g'
    [[ ! -s "$logs/remarks" ]] || { echo; sed 's/^ */- /' "$logs/remarks"; }
}

remove_logs() {
    rm -rf "$logs"
    echo "interrupted"
}

bin=$1 go_peer=$2 markdown=$3 jobs=$4 names=("${@:5}")
rows=() began=() passed=0 failed=0 skipped=0
logs=$(mktemp -d "${TMPDIR:-/tmp}/interop.XXXXXX")
: >"$logs/remarks"
pass_signals_on remove_logs
if ((jobs > 1)); then
    run_side_by_side
else
    for place in "${!names[@]}"; do run_alone "$place"; done
fi
print_summary
((failed == 0)) || exit 1
((passed > 0)) || exit 77
