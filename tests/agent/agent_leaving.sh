#!/usr/bin/env bash
# agent_leaving.sh BIN plain|serf: --leave-on-terminate and --leave-on-interrupt decide whether a
# signal makes the agent leave. The command `leave` always does. Serf's events outlive a stop.
source "$(dirname "$0")/../support/shell_tests.sh"

program=$1/memberlist-agent
need_program "$program"
common=(--bind 127.0.0.1:0 --events json --profile local)
[[ "$2" == plain ]] || common+=(--serf)

# ends HOW OUTCOME OPTIONS...: starts an agent and a watcher, and stops the agent with the signal
# HOW, or with the command. Sets `problem` unless the watcher reports OUTCOME: left or failed.
ends() {
    local how=$1 wanted=$2 seen=failed
    start watcher "$program" --name watcher "${common[@]}"
    start agent "$program" --name agent "${common[@]}" --join "${address[watcher]}" \
        --control "$dir/agent.sock" "${@:3}"
    await_members watcher agent
    if [[ "$how" == command ]]; then
        "$program" leave --control "$dir/agent.sock" >/dev/null
        await_exit agent
    else
        stop agent "$how"
    fi
    problem=""
    ((code == 0)) || problem="exit code $code"
    await watcher '"event":"(leave|failed)","node":"agent"'
    ! has_said watcher '"event":"leave","node":"agent"' 1 || seen=left
    [[ "$seen" == "$wanted" ]] || problem="it $seen"
    stop watcher KILL 2>/dev/null
    [[ -z "$problem" ]]
}

# check WHAT HOW OUTCOME OPTIONS...: a starved agent can be taken for failed before it leaves.
check() {
    attempt ends "${@:2}" || true
    report "$1" "$problem"
}

check "SIGTERM leaves by default" TERM left --leave-on-interrupt false
check "SIGINT leaves by default" INT left --leave-on-terminate false
check "SIGTERM can stop without a leave" TERM failed --leave-on-terminate false
check "SIGINT can stop without a leave" INT failed --leave-on-interrupt false
check "the command always leaves" command left --leave-on-terminate false --leave-on-interrupt false

# Without rounds of gossip, these events are still unsent at the stop.
if [[ "$2" == serf ]]; then
    start watcher "$program" --name watcher "${common[@]}" --suspicion-mult 100
    start agent "$program" --name agent "${common[@]}" --join "${address[watcher]}" --control "$dir/agent.sock" \
        --leave-on-terminate false --gossip-interval 10m --broadcast-timeout 1m --suspicion-mult 100
    await_members watcher agent
    for job in {1..100}; do
        "$program" event --coalesce=false job "$(printf %400d "$job")" --control "$dir/agent.sock" >/dev/null
    done
    stop agent TERM
    problem=""
    within 60 has_said watcher '"event":"user"' 100 || problem="$(count_of watcher '"event":"user"') of 100 have arrived"
    report "a stop without a leave hands over the events that wait" "$problem"
fi
conclude
