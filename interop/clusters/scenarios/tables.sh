# Go and C++ nodes write to one table and agree on it, through crashes, restarts and a partition.
#
# All join through two seeds that never open the table. --loss applies only if it is given. One
# more writer, cpp-old, runs the last release, unless --release is `none`.

scenario_go=2 scenario_cpp=2 scenario_profile=local scenario_hosts=1 scenario_timeout=240
scenario_takes="loss large-bytes release"
[[ " ${given[*]} " == *" loss "* ]] || loss=0
[[ " ${given[*]} " == *" large-bytes "* ]] || large_bytes=3000   # more than a packet
without_table=" go-seed cpp-seed "

check_counts() {
    ((go_count >= 2 && cpp_count >= 2)) || fail "this scenario takes at least two nodes of each kind"
    ((large_bytes <= 65536)) || fail "--large-bytes takes at most 65536 here, the limit of a value"
}

old_writers=()
prepare_scenario() {
    need_go_package
    [[ "$release" != none ]] || return 0
    build_release "$release" "${preset/agent/dev}"   # not every release has the preset agent
    old_writers=(cpp-old)
}

program_of() {
    case $1 in
        go-*) echo "$go_peer" ;;
        cpp-old) echo "$release_bin/memberlist-agent" ;;
        *) echo "$bin/memberlist-agent" ;;
    esac
}

# $dir/NAME.json holds the entries that a node has written since its start.
flags_of() {
    echo '{}' >"$dir/$1.json"
    [[ "$without_table" != *" $1 "* ]] || return 0
    flags=(--table services)
    if [[ $(kind_of "$1") == go ]]; then flags+=(--table-file "$dir/$1.json"); else flags+=(--control "$dir/$1.sock"); fi
}

# write NAME set KEY VALUE, write NAME erase KEY
write() {
    jq --arg verb "$2" --arg key "$3" --arg value "${4:-}" \
        'if $verb == "set" then .[$key] = $value else del(.[$key]) end' "$dir/$1.json" >"$dir/next"
    mv "$dir/next" "$dir/$1.json"
    if [[ $(kind_of "$1") == go ]]; then
        kill -HUP "${pid[$1]}"
    else
        "$(program_of "$1")" --control "$dir/$1.sock" table "$2" services "${@:3}" >/dev/null
    fi || give_up "$1 could not $2 $3"
}

# write_round NUMBER NAME...: each changes a large and a small value, adds a key and erases one.
write_round() {
    local name large
    for name in "${@:2}"; do
        large=$(head -c "$large_bytes" /dev/urandom | base64 -w0)
        write "$name" set large "${large:0:large_bytes}"
        write "$name" set web "$name in round $1"
        write "$name" set "clé $1" added
        write "$name" erase "clé $(($1 - 1))"
    done
}

# entries_of NAME: what the node shows, by member and key. For Go, that is the sum of its watch.
entries_of() {
    if [[ $(kind_of "$1") == go ]]; then
        jq -cR 'fromjson? | select(.event == "entry") | {member: .node, key, value}' "$dir/$1.events"
    else
        "$(program_of "$1")" --control "$dir/$1.sock" --json table list services | jq -c '.entries[]'
    fi | jq -nS 'reduce inputs as $e ({}; .["\($e.member) \($e.key)"] = $e.value) | with_entries(select(.value))'
}

# agree NAME...: each shows exactly what these nodes have written.
agree() {
    local name
    (cd "$dir" && jq -nS '[inputs | with_entries(.key = "\(input_filename | rtrimstr(".json")) \(.key)")] | add' \
        "${@/%/.json}") >"$dir/expected"
    for name in "$@"; do
        entries_of "$name" >"$dir/$name.shown" && cmp -s "$dir/expected" "$dir/$name.shown" || return 1
    done
}

# wait_for_agreement WHAT NAME...: first on the members, so that the output shows each one's time.
wait_for_agreement() {
    wait_until "$(($# - 1)) nodes list only each other" views_are "${*:2}" "${*:2}"
    wait_until "$1" agree $(writers | grep -xF "$(printf '%s\n' "${@:2}")")
}

writers() { others_than $without_table; }
prepare_host() { ((loss == 0)) || { lose "$loss" "$1"; victims+=("$1"); }; }

crash_and_restart() {
    local name
    victims+=("$@")
    for name in "$@"; do kill_node "$name"; done
    wait_for_agreement "the entries of $* are hidden" $(running)
    write_round 3 $(writers)
    for name in "$@"; do
        start_node "$name" "$(other_kind "$name")-seed"
        write "$name" set restarted "after its failure"
    done
    wait_for_agreement "they are back with only their new entries" $(running)
    for name in "$@"; do
        kill_node "$name"
        start_node "$name" "$(other_kind "$name")-seed"
        write "$name" set again "before anyone noticed"
    done
    wait_for_agreement "a quick restart replaces their entries, too" $(running)
}

partition_and_heal() {
    local name left=() right=()
    for name in $(writers); do
        if [[ "$name" =~ [13579]$ ]]; then left+=("$name"); else right+=("$name"); fi
    done
    victims=("${nodes[@]}")
    cut_off "${left[*]} go-seed" "${right[*]} cpp-seed"
    write_round 4 $(writers)
    wait_for_agreement "one half shows only the entries of ${left[*]}" "${left[@]}" go-seed
    wait_for_agreement "the other shows only those of ${right[*]}" "${right[@]}" cpp-seed
    mend "${nodes[@]}"
    ((loss == 0)) || lose "$loss" "${nodes[@]}"
    wait_for_agreement "all have what was set and erased during the partition" $(running)
}

run_scenario() {
    local name
    start_member go-seed
    start_member cpp-seed go-seed
    for name in "${old_writers[@]}" $(seq -f go-%g "$go_count") $(seq -f cpp-%g "$cpp_count"); do
        start_member "$name" "$(other_kind "$name")-seed"
        write_round 1 "$name"
    done
    wait_for_agreement "all writers have all entries" $(running)
    write_round 2 $(writers)
    wait_for_agreement "all have the changes, and no erased key" $(running)
    crash_and_restart $(last_of_each_kind) "${old_writers[@]}"
    partition_and_heal
    for name in $(last_of_each_kind); do
        without_table+="$name "
        kill_node "$name"
        start_node "$name" "$(other_kind "$name")-seed"
    done
    wait_for_agreement "the entries of nodes that restart without the table are gone" $(running)
    ! grep -q '"topic":"[$]table/' "$dir"/*.events || give_up "a table's message reached an application"
    mend "${nodes[@]}"
    wait_until "every node lists all ${#nodes[@]}" everyone_lists_all
}
