# Sourced by the scenarios whose nodes are registries: `go-peer --registry`, and its port
# examples/ported_registry.cpp. Both read commands, and print a line of text when a hook has news.
#
# Go programs rely on the order of their hooks in two ways. go-1 stores every record of a state, so
# it keeps one that comes after its member's leave. The others store only those of members, so they
# lose one that comes before the join.

source interop/clusters/lib/swap.sh
scenario_cpp_program=example_ported_registry
look_every=0.1
declare -A published=()   # the value of each node's record

flags_of() { flags=(); }

# start_process NAME --name NAME --bind ADDRESS: replaces the one in nodes.sh.
start_process() {
    local process=$1 command=("$(program_of "$1")") stores=members
    address[$process]=$5
    [[ "$process" != go-1 ]] || stores=all
    case "$process" in
        go-*) command+=("${@:2}" --registry "$stores" --log-level debug) ;;
        *) command+=("$process" "$5") ;;
    esac
    printf '+ %s\n' "${command[*]}"
    ((!use_hosts)) || command=(ip netns exec "$network-$process" "${command[@]}")
    [[ ! -f "$dir/$process.events" ]] || cat "$dir/$process".{events,log} >>"$dir/$process.before"
    : >"$dir/$process.events"
    [[ -p "$dir/$process.input" ]] || mkfifo "$dir/$process.input"
    "${command[@]}" <>"$dir/$process.input" >"$dir/$process.events" 2>"$dir/$process.log" &
    pid[$process]=$!
    wait_until "$process lists itself" saw "$process" join "$process"
}

# read_events: replaces the one in events.sh. The lines have no times.
read_events() {
    awk -v OFS='\t' '
        FNR == 1 { seer = FILENAME; gsub(/.*\/|\.events$/, "", seer); members = 0 }
        { members += ($1 == "join") - ($1 == "left" || $1 == "failed")
          print 0, seer, $1, $2, members, $3 }' "$dir"/*.events >"$dir/rows"
}

# tell NAME COMMAND...: opens the pipe for reading, too, so that a dead node cannot block it.
tell() { printf '%s\n' "${@:2}" 1<>"$dir/$1.input"; }

# run_commands NAME [COMMAND...]: returns when the node has run them, and has listed its records.
run_commands() {
    local before
    before=$(lists_of "$1")
    tell "$@" list
    wait_until "$1 has run: ${*:2} list" has_more_lists "$1" "$before"
}
lists_of() { grep -c '^records' "$dir/$1.events" || true; }
has_more_lists() { (($(lists_of "$1") > $2)); }

# publish NAME VALUE
publish() {
    published[$1]=$2
    tell "$1" "set $2"
}

# got_record SEER NAME: a hook was given the latest record of NAME, whether it stored it or not.
got_record() { saw "$1" state "$2" "${published[$2]}" || saw "$1" broadcast "$2" "${published[$2]}"; }

records_of() { grep '^records' "$dir/$1.events" | tail -n 1 | tr ' ' '\n' | sed 1d | sort; }
right_records() {
    local name
    for name in $(running); do echo "$name=${published[$name]}"; done | sort
}
missing_at() { comm -13 <(records_of "$1") <(right_records); }
stale_at() { comm -23 <(records_of "$1") <(right_records); }

# join_through NAME SEED VALUE: starts a node with this record.
join_through() {
    start_node "$1"
    publish "$1" "$3"
    run_commands "$1" "join ${address[$2]}"
    missing_at "$1" >>"$dir/missing-after-joins"
    wait_until "$2 got the record of $1" got_record "$2" "$1"
    wait_until "every node lists all" everyone_lists_all
}

# exchange_states: stands for the periodic push/pulls, which would take minutes to reach all pairs.
exchange_states() {
    local name other joins
    for name in "${peers[@]}"; do
        joins=()
        for other in $(others_than "$name"); do joins+=("join ${address[$other]}"); done
        run_commands "$name" "${joins[@]}"
    done
}

join_and_write() {
    local name
    start_node go-1
    publish go-1 first
    run_commands go-1
    join_through go-2 go-1 first
    join_through "$member" go-1 first
    join_through go-3 "$member" first
    for name in go-1 "$member"; do tell "$name" "meta changed"; done
    for name in go-1 "$member"; do
        wait_until "all saw the metadata of $name" everyone_saw update "$name" $(others_than "$name")
    done
    wait_until "a broadcast of $member reached go-1" broadcast_arrives "$member" go-1
    wait_until "a broadcast of go-1 reached $member" broadcast_arrives go-1 "$member"
    run_commands "$member"
    exchange_states
}

# broadcast_arrives SENDER SEER: writes again until one does, because gossip can miss a member.
broadcast_arrives() {
    ! grep -q "^broadcast $1 second" "$dir/$2.events" || return 0
    publish "$1" "second-${EPOCHREALTIME#*.}"
    return 1
}

leave_and_count() {
    local name
    for name in "${peers[@]}"; do wait_until "$member got the record of $name" got_record "$member" "$name"; done
    run_commands "$member"
    missing_at "$member" >"$dir/missing"
    leavers+=("$member")
    publish "$member" last
    tell "$member" leave
    await_exit "$member" "the command leave"
    wait_until "all saw $member leave" everyone_saw left "$member" "${peers[@]}"
    for name in "${peers[@]}"; do
        run_commands "$name"
        missing_at "$name" >>"$dir/missing"
        stale_at "$name" >>"$dir/stale"
    done
    note "records merged before their member's join, at the member" "$(merged_after "" "$member")"
    note "records merged before their member's join, at its peers" "$(merged_after "" "${peers[@]}")"
    note "records merged after their member's leave" "$(merged_after left "${peers[@]}")"
    note "records missing right after a join" "$(wc -l <"$dir/missing-after-joins")"
    note "records missing at the end" "$(wc -l <"$dir/missing")"
    note "stale records at the end" "$(wc -l <"$dir/stale")"
}

# merged_after EVENT SEER...: how many records came in a state when this was the last event about
# their member; "" stands for none. After `failed`, they come among Go nodes, too.
merged_after() {
    local name
    for name in "${@:2}"; do
        find "$dir" \( -name "$name.before" -o -name "$name.events" \) -exec awk -v event="$1" '
            $1 ~ /^(join|left|failed)$/ { last[$2] = $1 }
            $1 == "state" && last[$2] == event' {} \;
    done | wc -l
}
