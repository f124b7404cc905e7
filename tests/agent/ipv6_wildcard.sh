#!/usr/bin/env bash
# ipv6_wildcard.sh BIN: the sockets of an agent at 0.0.0.0 accept IPv6 if it advertises IPv6, and
# only then. Needs root: the agents run in a network of their own.
source "$(dirname "$0")/../support/shell_tests.sh"

program=$1/memberlist-agent
need_program "$program"
isolate --net "$@" || skip "no namespaces; this needs root and iproute2"
ip address add fd00::1/128 dev lo nodad || skip "no IPv6"
echo 1 >/proc/sys/net/ipv6/bindv6only   # IPv4 must not depend on the system's default

agent=("$program" --allow-plaintext --events json --log-level info)
servers=(--serf --http 0.0.0.0:8080 --rpc 0.0.0.0:7373 --rpc-auth secret)

# check_servers HOST
check_servers() {
    expect "HTTP answers at $1" 0 "^alive: 1$" "$program" stats --http "$1:8080"
    expect "RPC answers at $1" 0 alive "$program" serf members --rpc "$1:7373" --rpc-auth secret
}

start a "${agent[@]}" --name a --advertise fd00::1 "${servers[@]}"
check_servers "[fd00::1]"
check_servers 127.0.0.1
stop a TERM
report "the agent closes all its listeners and exits" "${code#0}"

for transport in udp dskit; do
    start a "${agent[@]}" --name a --advertise fd00::1 --transport "$transport"
    for host in "[fd00::1]" 127.0.0.1; do
        start b "${agent[@]}" --name "b-$host" --bind "[::]:0" --advertise "$host" --join "$host:7946" \
            --transport "$transport"
        await b '"event":"join","node":"a"'
        expect_in_time "$transport: $host accepts a join and answers a ping" 0 "ack from" \
            "$1/memberlist-debug-ping" "$host:7946" --count 1 --transport "$transport"
        stop b TERM
    done
    stop a TERM
done

start a "${agent[@]}" --name a "${servers[@]}"
await a '"event":"join".*"address":"\[fd00::1\]:7946"'
report "a host without private IPv4 addresses advertises IPv6" ""
check_servers "[fd00::1]"
stop a TERM

start other "${agent[@]}" --name other --bind 127.0.0.1:0 --http "[::1]:8080"
start a "${agent[@]}" --name a --advertise fd00::1 "${servers[@]}"
await a "--http listens on IPv4 only" log
report "a port that is taken for IPv6 causes a warning" ""
check_servers 127.0.0.1
stop a TERM
stop other TERM

ip address add 10.0.0.1/32 dev lo
for advertised in 10.0.0.1 ""; do
    start a "${agent[@]}" --name a ${advertised:+--advertise "$advertised"} "${servers[@]}"
    report "no IPv6 socket if ${advertised:-a chosen IPv4 address} is advertised" "$(ss -6Hlntu)"
    stop a TERM
done

echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6
start a "${agent[@]}" --name a --advertise fd00::1 "${servers[@]}"
await a "bound to IPv4 only" log
report "a host without IPv6 causes a warning" ""
check_servers 127.0.0.1
conclude
