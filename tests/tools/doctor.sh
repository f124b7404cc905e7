#!/usr/bin/env bash
# doctor.sh BIN members|network
#
# memberlist-agent doctor finds the one fault that a cluster of Go and C++ nodes has, and nothing
# else. `members`: faults of the members, on loopback. `network`: faults between hosts, which are
# network namespaces and need root.
source "$(dirname "$0")/../support/shell_tests.sh"
source "$(dirname "$0")/../support/certificates.sh"

bin=$1 part=$2
[[ "$part" != network ]] || export MEMBERLIST_ALLOW_PLAINTEXT=1
program=$bin/memberlist-agent
for needed in "$program" "$bin/go-peer"; do need_program "$needed"; done
key=AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=   # the bytes 0, 1, 2, ...
quick=(--watch 1s --timeout 1s)

# doctor ARGUMENTS...: where the doctor runs. The part `network` redefines it.
doctor() { timeout 60 "$program" doctor "$@"; }

# finds_nothing WHAT ARGUMENTS...: the doctor has no findings, twice in a row and without further
# attempts. On a busy machine, members may take their time to answer.
finds_nothing() {
    local what=$1 problem quick=(--watch 1s --timeout 10s)
    problem=$(examine 0 "" "" "${@:2}")
    [[ -n "$problem" ]] || problem=$(examine 0 "" "" "${@:2}")
    report "$what" "$problem"
}

# finds WHAT CODE KINDS PATTERN ARGUMENTS...: the doctor exits with CODE, its findings are of
# exactly these kinds, and a problem matches PATTERN. A busy machine, or the fault before this one,
# can cause false deaths, which the next push/pull corrects. So the doctor looks for 45 seconds.
finds() {
    local what=$1 problem end=$((SECONDS + 45))
    while problem=$(examine "${@:2}"); [[ -n "$problem" ]] && ((SECONDS < end)); do :; done
    report "$what" "$problem"
}

# examine CODE KINDS PATTERN ARGUMENTS...: prints what is wrong with the doctor's answer.
examine() {
    local wanted=$1 kinds=$2 pattern=$3 code=0 found
    doctor --json "${quick[@]}" "${@:4}" >"$dir/out" 2>"$dir/err" || code=$?
    found=$(jq -r '[.findings[].kind] | unique | join(" ")' "$dir/out")
    if [[ "$found" != "$kinds" ]]; then echo "found '$found', not '$kinds'"
    elif ((code != wanted)); then echo "exit code $code, not $wanted"
    elif [[ -z "$pattern" ]] || jq -r '.findings[].problem' "$dir/out" | grep -Eq -e "$pattern"; then return
    else echo "no problem matches '$pattern'"
    fi
    head -c 3000 "$dir/out" "$dir/err"
}

# flood ADDRESS: sends more packets than the buffer of a paused process holds.
flood() {
    python3 - "${1%:*}" "${1##*:}" <<'PYTHON'
import socket, sys
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
    for _ in range(20_000):
        sender.sendto(b"\x08" + bytes(1000), (sys.argv[1], int(sys.argv[2])))
PYTHON
}

# ---- faults of the members ----

# start_node NAME PROGRAM OPTION...
start_node() { start "$1" "$bin/$2" --name "$1" --bind 127.0.0.1:0 --events json "${@:3}"; }

traces() { cat "$dir"/{a,b,c}.{out,log}; }

check_healthy_cluster() {
    local before
    start_node a memberlist-agent
    start_node b go-peer --join "${address[a]}"
    start_node c memberlist-agent --join "${address[b]}"
    await_members a b c
    await b '"event":"joined"'
    await c '"event":"joined"'
    before=$(traces)
    finds_nothing "a healthy cluster has no findings" "${address[a]}"
    report "looking leaves no trace" "$(diff <(echo "$before") <(traces) || true)"
    expect "the summary says how many were asked" 0 "^Asked 3 members: no problems found\.$" \
        "$program" doctor "${quick[@]}" "${address[b]}"
    expect "a sample is reported as one" 0 "^Asked a sample of 2 out of 3 members" \
        "$program" doctor "${quick[@]}" --sample 2 "${address[b]}"
}

# accuse ADDRESS NODE FIRST LAST: tells the node at ADDRESS in the name of c that NODE is suspect,
# in its incarnations from FIRST to LAST, ten times a second.
accuse() {
    exec python3 - "${1%:*}" "${1##*:}" "${@:2}" <<'PYTHON'
import socket, sys, time
host, port, node, first, last = sys.argv[1:]
text = lambda value: bytes([0xa0 + len(value)]) + value.encode()
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
    for incarnation in range(int(first), int(last) + 1):
        number = b"\xce" + incarnation.to_bytes(4, "big")
        sender.sendto(b"\x03\x83" + text("From") + text("c") + text("Incarnation") + number + text("Node") + text(node),
                      (host, int(port)))
        time.sleep(0.1)
PYTHON
}

check_odd_members() {
    accuse "${address[a]}" b 1 600 & pid[accuser]=$!
    finds "a member that accuses a healthy one, which keeps refuting" 1 "accuser incarnation" \
        "^c suspected b [0-9]+ times" "${address[a]}"
    stop accuser KILL

    start_node alone go-peer
    finds "clusters that do not see each other" 2 "views-differ" "^alone does not see a, b and c" \
        "${address[a]}" "${address[alone]}"
    start twin "$program" --name c --bind 127.0.0.1:0 --events json --join "${address[a]}"
    await a '"event":"conflict"'
    finds "two nodes of one name" 2 "name-conflict" "^2 nodes use the name c, at " "${address[a]}" "${address[twin]}"
    stop twin KILL
    start_node d memberlist-agent --join "${address[a]}" --protocol 3
    await b '"event":"join","node":"d"'
    finds "members of different versions" 1 "versions" "d speaks protocol 3" "${address[b]}"
    stop d TERM
    # Since the doctor has looked at both clusters, gossip has announced d to all of one.
    report "looking at two clusters does not join them" \
        "$(grep '"node":"[abcd]"' "$dir/alone.out" || grep '"node":"alone"' "$dir"/[abcd].out || true)"
    stop alone KILL
}

check_busy_member() {
    kill -STOP "${pid[a]}"
    finds "a paused process" 2 "stuck" "^a .* accepts TCP connections, but never answers" "${address[b]}"
    flood "${address[a]}"
    kill -CONT "${pid[a]}"
    finds "a full buffer" 1 "buffer-drops" "^a .* has lost [0-9]+ packets" "${address[b]}"
    stop a TERM
}

# starve PID: lets the process run only for a moment in each two seconds, for at most a minute.
starve() {
    for _ in {1..30}; do
        kill -STOP "$1"
        sleep 2
        kill -CONT "$1"
        sleep 0.05
    done
}

# Neither member probes, so the starved one stays alive.
check_starved_member() {
    start_node steady memberlist-agent --probe-interval 1h
    start_node starved memberlist-agent --probe-interval 1h --join "${address[steady]}"
    await steady '"event":"join","node":"starved"'
    starve "${pid[starved]}" & pid[starver]=$!
    finds "a member whose answers come late" 1 "slow" "^starved .* is slow" "${address[steady]}"
    for name in starver starved steady; do stop "$name" KILL; done
}

# The doctor is paused again and again, for longer than it waits for an answer.
check_starved_doctor() {
    start_node prompt memberlist-agent
    doctor() {
        "$program" doctor "$@" &
        local paused=$! starver code=0
        starve "$paused" >/dev/null 2>&1 & starver=$!
        wait "$paused" || code=$?
        kill "$starver" 2>/dev/null || true
        return "$code"
    }
    finds "the doctor's own process stalls" 1 "doctor-stalled" "own process stalled" "${address[prompt]}"
    doctor() { timeout 60 "$program" doctor "$@"; }
    stop prompt KILL
}

check_replaced_members() {
    stop c KILL
    start new "$program" --name new --bind "${address[c]}" --events json --join "${address[b]}"
    await b '"event":"join","node":"new"'
    finds "a renamed member" 1 "other-name" "not answer to the name c, but to new" "${address[b]}"
}

check_forged_incarnation() {
    start_node victim go-peer
    (accuse "${address[victim]}" victim 4294960000 4294960000)
    finds "an incarnation that leaves no room for refutations" 1 "incarnation" "close to the highest" "${address[victim]}"
}

# The Go node's state is that of an Alertmanager without silences.
check_alertmanager() {
    start_node manager go-peer --state $'\n\x05\n\x03sil'
    start_node guest memberlist-agent --join "${address[manager]}"
    await guest "our name sorts before manager" log
    finds "a name that delays an Alertmanager" 1 "delays-alertmanager" "^The name of guest .*sorts before" \
        "${address[manager]}"
    stop guest TERM
    stop manager TERM
}

# ring_state IDS ADDRESS HEARTBEAT TOKEN [STATE]: prints the state of a dskit node with these
# instances. Without IDS, it has an active partition instead.
ring_state() {
    python3 - "${@:1:4}" "${5:-0}" <<'PYTHON'
import sys
names, address, heartbeat, token, state = sys.argv[1:]
varint = lambda n: bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)
field = lambda number, value: bytes([number << 3 | 2, len(value)]) + value
instance = field(1, address.encode()) + b"\x10" + varint(int(heartbeat)) + bytes([0x18, int(state)]) + field(6, varint(int(token)))
ring = b"".join(field(1, field(1, name.encode()) + field(2, instance)) for name in names.split()) or field(1, field(2, b"\x10\2"))
codec = b"ringDesc" if names else b"partitionRingDesc"
pair = field(1, b"ring") + field(2, bytes([len(ring), 60 << 2, len(ring) - 1]) + ring) + field(3, codec)
print("hex:" + (len(pair).to_bytes(4, "big") + pair).hex())
PYTHON
}

# Answers push/pulls over dskit's transport with a state that holds no rings, and ignores packets.
# With an argument, it lists itself at 127.0.0.2, where it announces a state of 1 GiB.
garbled_member='import socketserver, sys, threading
is_huge = len(sys.argv) > 1
class Member(socketserver.StreamRequestHandler):
    def handle(self):
        if self.server is not server:
            self.wfile.write(b"\6\x81\xacUserStateLen\xce\x40\0\0\0")
        elif self.rfile.read(1) == b"\2":
            self.wfile.write(b"\6\x82\xa5Nodes\1\xacUserStateLen\4\x84\xa4Name\xa7garbled\xa4Addr\xa4\x7f\0\0" + bytes([1 + is_huge]) +
                             b"\xa3Vsn\xa6\1\5\2\0\0\0\xa4Port\xcd" + port.to_bytes(2, "big") + b"junk")
        self.rfile.read()
server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Member)
port = server.server_address[1]
if is_huge:
    listed = socketserver.ThreadingTCPServer(("127.0.0.2", 0), Member)
    port = listed.server_address[1]
    threading.Thread(target=listed.serve_forever).start()
print("""{"event":"listening","address":"127.0.0.1:%d"}""" % server.server_address[1], flush=True)
server.serve_forever()'

check_rings() {
    local fresh=$((EPOCHSECONDS + 3600))  # for as long as the test may take
    start_node old go-peer --state "$(ring_state old 127.0.0.1:9095 1000 1)"
    finds "a heartbeat of long ago" 1 "stale-heartbeat" "instance old of ring ring was [0-9]+d ago" "${address[old]}"
    start_node lone go-peer --state "$(ring_state gone 192.0.2.1:9095 "$fresh" 1)"
    finds "an instance whose host is gone" 1 "alone instance-without-member" "instance gone" "${address[lone]}"
    start_node one go-peer --state "$(ring_state one 127.0.0.1:9095 "$fresh" 1)"
    start_node two go-peer --state "$(ring_state one 127.0.0.1:9095 "$fresh" 2)" --join "${address[one]}"
    finds "members with other tokens" 2 "rings-differ" "other tokens" "${address[one]}"
    start_node slow go-peer --state "$(ring_state slow 127.0.0.1:9095 "$fresh" 1 1)"
    finds "an instance that stays leaving" 1 "instance-state" "slow of ring ring is leaving" "${address[slow]}"
    start_node here go-peer --state "$(ring_state "here there" 192.0.2.1:9095 "$fresh" 1)"
    start there "$program" --name there --bind 127.0.0.2:0 --events json --join "${address[here]}"
    finds "two hosts with one address in the ring" 2 "instance-address" "here and there" "${address[here]}"
    start_node parted go-peer --state "$(ring_state "" "" 0 0)"
    finds "a partition that nobody owns" 2 "partition-without-owner" "partition 0" "${address[parted]}"
    start huge python3 -c "$garbled_member" huge
    finds "a state beyond the doctor's limit" 1 "doctor-limit" "garbled is too large" "${address[huge]}" --transport dskit
    for name in old lone one two slow here there parted huge; do stop "$name" KILL; done
    start garbled python3 -c "$garbled_member"
    finds "rings that cannot be read" 1 "no-way-back rings-unreadable" "garbled .* not that of dskit" \
        "${address[garbled]}" --transport dskit
    start_node ringless go-peer --state junk
    finds_nothing "without dskit's transport, a state need not hold rings" "${address[ringless]}"
    for name in garbled ringless; do stop "$name" KILL; done
}

check_tls() {
    issue named IP:127.0.0.1,DNS:gossip
    start_node named memberlist-agent --probe-interval 1h --push-pull-interval 1h --gossip-interval 1h --transport dskit "${tls[@]}"
    issue other IP:127.0.0.9
    finds_nothing "unless it is asked to, the doctor needs no way back" "${address[named]}" --transport dskit "${tls[@]}"
    finds "members refuse the doctor's certificate" 1 "no-way-back" "^named .* makes none to us" \
        "${address[named]}" --transport dskit "${tls[@]}" --way-back
    issue nameless IP:127.0.0.1
    start_node nameless memberlist-agent --transport dskit "${tls[@]}" --join "${address[named]}"
    finds "a member's certificate lacks the name" 2 "tls" "^nameless .* for another name" \
        "${address[named]}" --transport dskit "${tls[@]}" --tls-server-name gossip
    stop nameless KILL
    start renamed "$program" --name renamed --bind "${address[nameless]}" --events json --transport dskit "${tls[@]}"
    finds "pings over streams tell a member from another node at its address" 2 "other-name views-differ" "the name nameless" \
        "${address[named]}" --transport dskit "${tls[@]}"
    stop named KILL
    stop renamed KILL
}

check_targets() {
    start_node sealed go-peer --encrypt "$key" --label blue
    finds "no key" 2 "target" "does not share our key" --label blue "${address[sealed]}"
    finds "no label" 2 "target" "closes the connection" --key "$key" "${address[sealed]}"
    finds_nothing "with both, there is nothing to find" --key "$key" --label blue "${address[sealed]}"
    finds "nobody listens" 2 "target" "Connection refused" 127.0.0.1:1
    refuses "no target" "TARGET" "no running agent" doctor
    refuses "a port that does not exist" "TARGET" "from 1 to 65535, not \"127.0.0.1:99999\"" doctor 127.0.0.1:99999
    refuses "a sample of nothing" "--sample" "from 1" doctor --sample 0 "${address[b]}"
    expect "lost output is an error" 2 "cannot write" \
        bash -c "'$program' doctor --watch 1ms ${address[b]} >/dev/full"
}

# ---- faults between hosts ----

# shellcheck source=../../interop/clusters/lib/hosts.sh
source "$(dirname "$0")/../../interop/clusters/lib/hosts.sh"

start_on_host() {
    start "$1" ip netns exec "$network-$1" "$bin/$2" --name "$1" --bind "${host_ip[$1]}:7946" --events json "${@:3}"
}

start_hosts() {
    local name
    skip() { printf '\n*** SKIPPED: %s ***\n\n' "$1"; exit 77; }
    trap 'clean_up; remove_network' EXIT
    make_network
    for name in a b c desk; do add_host "$name"; done
    doctor() { in_host desk timeout 60 "$program" doctor "$@"; }
    start_on_host a memberlist-agent --http "${host_ip[a]}:8080"
    start_on_host b memberlist-agent --join "${address[a]}"
    start_on_host c go-peer --join "${address[a]}"
    await_members a b c
    finds_nothing "healthy hosts have no findings" "${address[a]}"
}

check_firewalls() {
    in_host b iptables -w -A INPUT -p udp -j DROP
    finds "UDP is blocked" 2 "udp-blocked" "^b .* answers over TCP, but not over UDP" "${address[a]}"
    mend b
    in_host b iptables -w -A INPUT -p tcp --syn -j DROP
    finds "TCP is blocked" 2 "tcp-blocked" "^b .* answers over UDP, but not over TCP" "${address[a]}"
    mend b
    in_host b iptables -w -A INPUT -p tcp --tcp-flags PSH PSH -j DROP   # what connections carry
    finds "TCP connects, but carries nothing" 2 "tcp-unanswered" "^b .* accepts TCP connections, but does not answer" \
        "${address[a]}"
    mend b
    drop_from b a -p udp
    finds "packets pass in one direction only" 2 "one-way" "^Packets from a do not reach b" "${address[a]}"
    mend b
    cut_off a b -p udp
    finds "no packets pass between two members" 2 "no-path" "^No packets pass between [ab] and [ab]\.$" "${address[a]}"
    mend a b
    in_host b iptables -w -A INPUT -i eth0 -j DROP
    finds "a host is cut off" 2 "unreachable" "^b .* answers neither over UDP nor over TCP" "${address[a]}"
    mend b
    drop_from b desk
    finds "only the doctor's host is cut off" 1 "unreachable-from-here" "^b .* but it answers a and c\.$" "${address[a]}"
    mend b
    in_host desk iptables -w -A INPUT -p udp -j DROP
    finds "the doctor's host blocks UDP" 2 "udp-blocked" "^No member answers over UDP" "${address[a]}"
    mend desk
}

check_packets() {
    ip -n "$network-b" link set eth0 mtu 900
    finds "large packets get lost" 2 "packet-size" "^Packets of 1400 bytes do not reach b" "${address[a]}"
    ip -n "$network-b" link set eth0 mtu 1500
    in_host b iptables -w -A INPUT -p udp -s "${host_ip[desk]}" -m statistic --mode nth --every 3 --packet 0 -j DROP
    finds "a member loses packets" 1 "loss" "get lost: [0-9]+ of [0-9]+ to b, and 0 of" "${address[a]}"
    mend b
    kill -STOP "${pid[a]}"
    in_host a bash -c "$(declare -f flood); flood ${address[a]}"
    kill -CONT "${pid[a]}"
    finds "an agent is asked about its buffer" 1 "buffer-drops" "^a .* has lost" --http-port 8080 "${address[c]}"
}

check_restarts() {
    stop b KILL
    finds "a member has crashed" 2 "unreachable" "^b .* is not running at this address" "${address[c]}"
    start_on_host b memberlist-agent --label red
    finds "a member has another label" 2 "label" "^b .* closes them without an answer" "${address[c]}"
    stop b KILL
    start_on_host b memberlist-agent --encrypt "$key"
    finds "a member has another key" 2 "key" "^b .* encrypts, unlike the doctor\.$" "${address[c]}"
    stop b KILL
    await a '"event":"failed","node":"b"'
    finds "the cluster knows of a failure" 1 "failed" "^b .* has failed, and still does not answer" "${address[a]}"
}

case "$part" in
    members)
        check_healthy_cluster
        check_odd_members
        check_busy_member
        check_replaced_members
        check_forged_incarnation
        check_starved_member
        check_starved_doctor
        check_alertmanager
        check_rings
        check_tls
        check_targets
        ;;
    network)
        start_hosts
        check_firewalls
        check_packets
        check_restarts
        ;;
    *) echo "usage: doctor.sh BIN members|network" >&2; exit 2 ;;
esac
conclude
