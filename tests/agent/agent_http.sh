#!/usr/bin/env bash
# agent_http.sh BIN
#
# Asks running agents over HTTP on TCP, as `memberlist-agent --http` allows.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent
need_program "$program"
declare -A url

# start_http NAME ARGUMENTS...: starts an agent with HTTP at ${url[NAME]}.
start_http() {
    local name=$1
    start "$name" "$program" --name "$name" --bind 127.0.0.1:0 --events json --http 127.0.0.1:0 "${@:2}"
    find_url "$name"
}
find_url() {
    await "$1" 'serving HTTP on' log
    url[$1]=http://$(sed -n 's/.*serving HTTP on \([^ ]*\).*/\1/p' "$dir/$1.log")
}
# answers WHAT STATUS ARGUMENTS...: with these arguments, curl gets an answer with this status.
answers() { expect "$1" 0 "^$2$" curl -sS -o /dev/null -w '%{http_code}' "${@:3}"; }

# ---- one agent ----

start_http a --control "$dir/a.sock" --http-host agent.example
expect "the members" 0 '^\{"members":\[\{"name":"a",' curl -sS "${url[a]}/v1/members"
expect "metrics for Prometheus" 0 '^memberlist_node_instances\{node_state="alive"\} 1$' curl -sS "${url[a]}/metrics"
answers "an agent without seeds is ready" 200 "${url[a]}/readyz"
answers "an unknown name of the host" 403 -H 'Host: evil.example' "${url[a]}/v1/members"
answers "a name from --http-host" 200 -H 'Host: agent.example' "${url[a]}/v1/members"

# The agent ignores ranges, so that they cost it nothing.
ranges=Range:bytes=$(printf '0-,%.0s' {1..2700})0-
answers "thousands of ranges on TCP" 200 -H "$ranges" "${url[a]}/v1/members"
answers "thousands of ranges on the control socket" 200 -H "$ranges" --unix-socket "$dir/a.sock" \
    http://localhost/v1/members
answers "a path that is very long" 404 "${url[a]}/$(printf 'x%.0s' {1..8000})"
answers "the agent survives that" 200 "${url[a]}/healthz"

# ---- events ----

curl -sSN "${url[a]}/v1/events?after=0" >"$dir/events.out" & pid[events]=$!
start_http b --join "${address[a]}"
await events '^data: .*"event":"join","node":"b"'
id=$(grep -B 1 '"event":"join","node":"b"' "$dir/events.out" | sed -n 's/^id: //p')
curl -sSN -H "Last-Event-ID: $((id - 1))" "${url[a]}/v1/events" >"$dir/again.out" & pid[again]=$!
await again '^data: .*"event":"join","node":"b"'
report "a client that comes back gets what it has missed" "$([[ $(head -n 1 "$dir/again.out") == "id: $id" ]] || cat "$dir/again.out")"
await b '"event":"joined"'
answers "an agent that has joined is ready" 200 "${url[b]}/readyz"
start_http lonely --join 127.0.0.1:1
answers "one that has not is not" 503 "${url[lonely]}/readyz"

# ---- leaving ----

# is_unready_while_leaving NAME OPTIONS...: sets `answer`, which must come before the leave is over.
# Its only peer is frozen and cannot confirm the leave, and profile wan gossips slowly.
is_unready_while_leaving() {
    local name=$1 peer=$1-peer
    start_http "$peer" --profile wan "${@:2}"
    start_http "$name" --profile wan --join "${address[$peer]}" "${@:2}"
    await "$name" '"event":"joined"'
    answers "$name is ready before it leaves" 200 "${url[$name]}/readyz"
    kill -STOP "${pid[$peer]}"
    kill -TERM "${pid[$name]}"
    within 60 is_not_ready "$name" || true
    stop "$peer" KILL
    kill -KILL "${pid[$name]}" 2>/dev/null || true
    await_exit "$name"
    [[ "$answer" == *"is leaving"*503 ]]
}
is_not_ready() { ! answer=$(curl -sS -m 60 -w ' %{http_code}' "${url[$1]}/readyz" 2>&1) || [[ "$answer" != *200 ]]; }

attempt is_unready_while_leaving plain-agent && problem="" || problem=$answer
report "plain-agent is not ready while it leaves" "$problem"
attempt is_unready_while_leaving serf-agent --serf && problem="" || problem=$answer
report "serf-agent is not ready while it leaves" "$problem"

# ---- who may read, and who may run commands ----

"$program" keygen >"$dir/token"
bearer=(-H "Authorization: Bearer $(<"$dir/token")")
start_http guarded --http-token-file "$dir/token"
message=(--json '{"topic": "news", "text": "hello"}')
answers "commands need the token" 401 "${message[@]}" "${url[guarded]}/v1/broadcast"
answers "the token allows them" 200 "${message[@]}" "${bearer[@]}" "${url[guarded]}/v1/broadcast"
answers "a page of another site may not run commands" 403 "${message[@]}" "${bearer[@]}" \
    -H 'Origin: http://evil.example' "${url[guarded]}/v1/broadcast"
answers "the token as a password reads" 200 --interface 127.0.0.6 -u ":$(<"$dir/token")" "${url[guarded]}/v1/members"
answers "without a token, another address gets the metrics" 200 --interface 127.0.0.6 "${url[a]}/metrics"
answers "but not the members" 403 --interface 127.0.0.6 "${url[a]}/v1/members"
answers "and this host runs no commands" 403 "${message[@]}" "${url[a]}/v1/broadcast"

# ---- the description ----

described() {
    expect "$1" 0 ' 0 failed$' "$(dirname "$0")/agent_http.py" --timeout "$(patience 20)" "$2" "$(<"$dir/token")" "${@:3}"
}
called_a=("$program" --name a --bind 127.0.0.1:0 --events json --http 127.0.0.1:0 --http-token-file "$dir/token")
start plain "${called_a[@]}"
find_url plain
described "the OpenAPI file describes an agent" "${url[plain]}"
start serf "${called_a[@]}" --serf
find_url serf
clients=()
for number in {1..20}; do
    curl -sS -o "$dir/tags.out" "${bearer[@]}" --json "{\"tag\": [\"t$number=1\"]}" "${url[serf]}/v1/tags/set" & clients+=($!)
done
wait "${clients[@]}"
report "tags that many clients set at once are all there" \
    "$(curl -sS "${bearer[@]}" "${url[serf]}/v1/tags" | jq '.tags | select(length != 20)')"
expect "Serf's metrics for Prometheus" 0 '^serf_member_join 1$' curl -sS "${url[serf]}/metrics"
described "and one with --serf" "${url[serf]}" --serf

# ---- options ----

refuses "an address without a port" "--http" "HOST:PORT" --name c --http 127.0.0.1
expect "an address in use" 2 "--http ${url[b]#http://}: .*in use" \
    "$program" --name c --bind 127.0.0.1:0 --http "${url[b]#http://}"
refuses "a name for the host without --http" "--http-host" "--http" --name c --http-host agent.example
echo short >"$dir/short"
refuses "a token that is too short" "--http-token-file" "16 to 1024" --name c --http 127.0.0.1:0 --http-token-file "$dir/short"
conclude
