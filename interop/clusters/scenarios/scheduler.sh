# A Go scheduler's port loses no more jobs than its original, through a restart and a partition.
#
# go-1 is Serf's agent, through which the story gives its commands. The others run
# interop/scheduler, except for the member, which runs examples/scheduler.cpp. Each job keeps its
# worker's event loop busy for a second.

source interop/clusters/lib/swap.sh
source interop/clusters/lib/shared_loopback.sh
scenario_cpp_program=example_scheduler scenario_go_program=scheduler scenario_go_target=go_scheduler
scenario_tools=(go_serf) scenario_timeout=400
look_every=0.5
jobs_of_member=()

flags_of() { flags=(); }

# ask COMMAND ARGUMENT...: has Serf's agent do that.
ask() { in_host go-1 "$bin/serf" "$@"; }

# start_process NAME --name NAME --bind ADDRESS: replaces the one in nodes.sh. All share one seed.
start_process() {
    local process=$1 events=$dir/$1.events command
    address[$process]=$5
    if [[ "$process" == go-1 ]]; then
        command=("$bin/serf" agent -node "$process" -bind "$5")
    else
        command=("$(program_of "$process")" "$process" "$5" "$dir/$process.snapshot" "${address[go-1]}")
    fi
    printf '+ %s\n' "${command[*]}"
    [[ "$process" != "$member" ]] || command=(setpriv --regid "$member_group" --keep-groups "${command[@]}")
    [[ ! -f "$events" ]] || cat "$dir/$process".{events,log} >>"$dir/$process.before"
    : >"$events"
    ip netns exec "$network" "${command[@]}" >"$events" 2>"$dir/$process.log" &
    pid[$process]=$!
    wait_until "$process lists itself" saw "$process" join "$process"
}

# read_events: replaces the one in events.sh. The rows have no times. Those of the agent come from
# its log, because it coalesces the events for its handlers.
read_events() {
    awk -v OFS='\t' '
        FNR == 1 { seer = FILENAME; gsub(/.*\/|\.events$/, "", seer); members = 0; split("", listed) }
        sub(/.* serf: EventMember/, "") { $1 = tolower($1); sub(/:/, "") }
        { what = $1; sub(/^member-/, "", what); sub(/^leave$/, "left", what) }
        what !~ /^(join|left|failed)$/ { next }
        { members += (what == "join") - listed[$2]; listed[$2] = what == "join"
          print 0, seer, what, $2, members, "" }' "$dir"/*.events >"$dir/rows"
}

# runs_of JOB: how often any worker has run it, including the member before its restart.
runs_of() { cat "$dir"/*.{events,before} 2>/dev/null | grep -cx "ran $1" || true; }

# give_jobs JOB...: to the member.
give_jobs() {
    local job
    for job in "$@"; do ask event -coalesce=false "run:$member" "$job" >/dev/null; done
    jobs_of_member+=("$@")
}

# await_jobs JOB...: a job that has not run after a minute, and so after a push/pull, counts as
# lost.
await_jobs() { wait_until "these jobs have run, or are lost: $*" have_run_or_has_come $((EPOCHSECONDS + 60)) "$@"; }

have_run_or_has_come() {
    local job
    ! has_come "$1" || return 0
    for job in "${@:2}"; do (($(runs_of "$job") > 0)) || return 1; done
}

agent_sees_tag() { [[ -n "$(ask members -name "$member" -tag "$1")" ]]; }

# member_assigns JOB: the query is repeated, under a new name for the job, if gossip has missed the
# member.
member_assigns() {
    assigned=$1-$((++submissions))
    [[ "$(ask query -timeout 3s -node "$member" submit "$assigned")" == *"Response from '$member': "* ]]
}
submissions=0 assigned=""

# Twelve jobs at once keep the loop busy for longer than the others would wait for a silent member.
work() {
    give_jobs busy-{1..12}
    await_jobs busy-{1..12}
    give_jobs tagged
    wait_until "the agent sees the member's last job in its tags" agent_sees_tag last=tagged
    local turn
    for turn in 1 2 3; do
        wait_until "$member has assigned a job" member_assigns "turn-$turn"
        await_jobs "$assigned"
        note "lost jobs, assigned by the member in turn $turn" $(($(runs_of "$assigned") == 0))
    done
}

crash_and_restart() {
    wait_for 3   # until the member is idle, and Go has written its snapshot
    check_departures
    victims=("$member")
    kill_node "$member"
    give_jobs down-{1..3}
    wait_until "all saw $member fail" everyone_lists_all
    start_member "$member"
    give_jobs restarted-{1..3}
    await_jobs restarted-{1..3}
}

# The member still has jobs to do when it is cut off, so its new tags reach nobody.
split_and_heal() {
    give_jobs before-cut-{1..3}
    await_jobs before-cut-1
    victims=("${nodes[@]}")
    echo "+ cut off $member"
    firewall -A INPUT "${marked[@]}" -j DROP
    give_jobs cut-off-{1..3}
    wait_until "the others have lost $member" views_are "${peers[*]}" "${peers[*]}"
    wait_until "$member has lost the others" views_are "$member" "$member"
    wait_for 5   # until the member has gossiped its verdicts in vain; its peers would believe them
    mend "$member"
    wait_until "the sides have reunited by themselves" everyone_lists_all
    give_jobs healed-{1..3}
    await_jobs before-cut-{1..3} cut-off-{1..3} healed-{1..3}
}

leave_from_the_loop() {
    leavers+=("$member")
    ask event "stop:$member" >/dev/null
    await_exit "$member" "its event"
    wait_until "all saw $member leave" everyone_saw left "$member" "${peers[@]}"
}

# verdicts_on NAME: how often a node has declared it failed. Until the member restarts, any
# verdict of its own ends the story.
verdicts_on() {
    read_events
    awk -F'\t' -v name="$1" '$3 == "failed" && $4 == name' "$dir/rows" | wc -l
}

note_results() {
    local job name runs repeats=0
    for job in "${jobs_of_member[@]}"; do
        runs=$(runs_of "$job")
        note "lost jobs, $job" $((runs == 0))
        ((runs <= 1)) || ((++repeats))
    done
    note "jobs that ran twice" "$repeats"
    for name in "${peers[@]}"; do note "verdicts of failure, on $name" "$(verdicts_on "$name")"; done
    note "verdicts of failure, on the member" "$(verdicts_on "$member")"
}

story() {
    local name
    for name in "${peers[@]}" "$member"; do start_member "$name"; done
    work
    crash_and_restart
    split_and_heal
    leave_from_the_loop
    note_results
}

run_scenario() {
    tell_twice story
    check_nothing_differs
}
