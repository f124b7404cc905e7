#!/usr/bin/env bash
# default_route.sh BIN: an agent that listens on all interfaces advertises its address on the one
# with the default route, whichever was made first. Needs root: the agent runs in a network of its
# own.
source "$(dirname "$0")/../support/shell_tests.sh"

program=$1/memberlist-agent
need_program "$program"
isolate --net "$@" || skip "no namespaces; this needs root and iproute2"
export MEMBERLIST_ALLOW_PLAINTEXT=1

refuses "a host without a private address" "no private IP" "set the address to advertise with --advertise$" \
    --name a --bind 0.0.0.0:0

for host in 1 2 3; do
    ip link add "net$host" type veth peer name "peer$host"
    ip address add "10.$host.0.1/24" dev "net$host"
    ip link set "net$host" up
    ip link set "peer$host" up
done
for host in 2 3 1; do
    ip route replace default via "10.$host.0.254" dev "net$host"
    start "$host" "$program" --name "$host" --bind 0.0.0.0:0 --events json --log-level info
    await "$host" "\"event\":\"join\".*\"address\":\"10.$host.0.1:"
    report "the address on net$host, which has the default route" ""
    await "$host" "Advertising 10.$host.0.1, out of .*10.1.0.1 " log
    report "the log says which address was chosen out of which" ""
    stop "$host" TERM
done
