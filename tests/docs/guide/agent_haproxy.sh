#!/usr/bin/env bash
# agent_haproxy.sh BIN
#
# Debian's HAProxy checks the health of agents in each of its usual ways, and passes requests on.
source "$(dirname "$0")/../../support/shell_tests.sh"

program=$1/memberlist-agent
need_program "$program"
PATH+=:/usr/sbin
command -v haproxy >/dev/null || skip "no haproxy; scripts/bootstrap guide installs Debian's"
isolate --net "$@" || skip "needs root and iproute2 for a network of its own"

"$program" keygen >"$dir/token"
bearer=(-H "Authorization: Bearer $(<"$dir/token")")
start ready "$program" --name ready --bind 127.0.0.1:0 --events json --http 127.0.0.1:8081 --http-token-file "$dir/token"
start lonely "$program" --name lonely --bind 127.0.0.1:0 --events json --http 127.0.0.1:8082 --join 127.0.0.1:1

# Without a method, HAProxy sends OPTIONS. None of these checks sends Host.
declare -A checks=([get]="GET /readyz" [head]="HEAD /readyz" [options]="/readyz" [bare]="")
{
    printf 'defaults\n mode http\n timeout connect 60s\n timeout client 60s\n timeout server 60s\n'
    printf 'frontend all\n bind 127.0.0.1:8080\n stats enable\n stats uri /haproxy\n default_backend get\n'
    for name in "${!checks[@]}"; do
        printf 'backend %s\n option httpchk %s\n' "$name" "${checks[$name]}"
        printf ' server %s 127.0.0.1:%s check inter 500ms\n' ready 8081 lonely 8082
    done
} >"$dir/haproxy.cfg"
haproxy -db -n 100 -f "$dir/haproxy.cfg" >"$dir/haproxy.out" 2>"$dir/haproxy.log" & pid[haproxy]=$!

# has_status BACKEND SERVER PATTERN: its state, and the result and status of its latest check.
has_status() {
    seen=$(curl -s 'http://127.0.0.1:8080/haproxy;csv' | grep "^$1,$2," | cut -d , -f 18,37,38) || return 1
    [[ "$seen" == "$3" ]]
}
finds() {
    within 10 has_status "$@" && problem="" || problem="it is '$seen'; $(<"$dir/haproxy.log")"
    report "option httpchk ${checks[$1]}: $2 is $3" "$problem"
}

for name in get head options; do finds "$name" ready UP,L7OK,200; done
for name in get head options; do finds "$name" lonely DOWN,L7STS,503; done
# A check without a path asks for the status page, which needs the token if there is one.
finds bare lonely UP,L7OK,200
finds bare ready DOWN,L7STS,401

url=http://127.0.0.1:8080
expect_in_time "requests reach the agent that is ready" 0 '"name":"ready"' curl -sS "${bearer[@]}" "$url/v1/members"
expect_in_time "a client that waits before it sends its body is invited" 0 '100 Continue' \
    curl -sSi "${bearer[@]}" -H 'Expect: 100-continue' --json '{"topic": "news", "text": "hello"}' "$url/v1/broadcast"
expect_in_time "unknown names are still refused" 0 'not a known name' curl -sS -H 'Host: evil.example' "$url/readyz"
conclude
