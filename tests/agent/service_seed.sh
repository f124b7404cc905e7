#!/usr/bin/env bash
# service_seed.sh BIN: an agent joins `_gossip._tcp.cluster.test`, whose SRV record a name server on
# loopback gives. Needs root: the agents run in namespaces with a network and a resolv.conf of their
# own.
source "$(dirname "$0")/../support/shell_tests.sh"

program=$1/memberlist-agent
need_program "$program"
isolate "--mount --net" "$@" || skip "no namespaces; this needs root and iproute2"

printf 'nameserver 127.0.0.1\nsearch elsewhere.test\noptions ndots:5\n' >"$dir/resolv.conf"
mount --bind "$dir/resolv.conf" /etc/resolv.conf
# Answers every question for SRV records with port 7001 of "seed.cluster.test", every other one with
# the address 127.0.0.1. Names in the search domain lead to 127.0.0.2, where nobody listens.
python3 - >"$dir/server.out" 2>"$dir/server.log" <<'PYTHON' & pid[server]=$!
import socket, struct
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
print("ready", flush=True)
while True:
    question, client = server.recvfrom(512)
    end = question.index(b"\0", 12) + 5
    kind = struct.unpack(">H", question[end - 4:end - 2])[0]
    target = b"\x04seed\x07cluster\x04test\0"
    host = "127.0.0.2" if b"elsewhere" in question else "127.0.0.1"
    data = {33: struct.pack(">HHH", 10, 1, 7001) + target, 1: socket.inet_aton(host)}.get(kind)
    answer = struct.pack(">HHHIH", 0xc00c, kind, 1, 60, len(data)) + data if data else b""
    server.sendto(question[:2] + struct.pack(">HHHHH", 0x8180, 1, bool(data), 0, 0) + question[12:end] + answer, client)
PYTHON
await server ready

start a "$program" --name a --bind 127.0.0.1:7001 --events json
start b "$program" --name b --bind 127.0.0.1:7002 --events json --join _gossip._tcp.cluster.test
await b '"event":"joined","seeds":1'
report "a service's name leads to the cluster" ""
stop b TERM
stop a TERM
conclude
