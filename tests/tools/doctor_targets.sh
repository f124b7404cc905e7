#!/usr/bin/env bash
# doctor_targets.sh BIN
#
# Without an address, the doctor starts at the running agent. It recognizes other programs.
source "$(dirname "$0")/../support/shell_tests.sh"
prefer_own_network "$@"

program=$1/memberlist-agent
need_program "$program"
export MEMBERLIST_SOCKET_DIR=$dir/sockets
unset MEMBERLIST_ENCRYPT
key=AAECAwQFBgcICQoLDA0ODw== other=EBESExQVFhcYGRobHB0eHw==
doctor=("$program" doctor --watch 1ms)
healthy="^Asked 1 member: no problems found"

start_node() { start "$1" "$program" --name "$1" --bind 127.0.0.1:0 --events json "${@:2}"; }

# ---- the running agent ----

refuses "it says why it cannot use HTTP" "gives out no keys" "--control" doctor --http 127.0.0.1:1
refuses "without an agent, the doctor asks for an address" "no running agent" "pass TARGET" doctor
start_node a --serf --encrypt "$key" --label $'blue\xff' --http 127.0.0.1:0 --rpc "$own_net.1:7373"
socket=$dir/sockets/agent-${address[a]##*:}.sock
await a "serving HTTP on" log
http=$(sed -n 's/.*serving HTTP on \([0-9.:]*\).*/\1/p' "$dir/a.log")

expect_in_time "it takes the agent's address, key and label" 0 "$healthy" "${doctor[@]}"
expect_in_time "the agent's key comes before the variable" 0 "$healthy" env MEMBERLIST_ENCRYPT="$other" "${doctor[@]}"
expect_in_time "an option comes before the agent's key" 2 "does not share our key" "${doctor[@]}" --encrypt "$other"
expect_in_time "and before its label" 2 "closes the connection" "${doctor[@]}" --label red
expect_in_time "with an address, the agent is not asked" 2 "closes the connection" "${doctor[@]}" "${address[a]}"
expect_in_time "unless --control names it" 0 "$healthy" "${doctor[@]}" "${address[a]}" --control "$socket"
"$program" keys install "$other" >/dev/null
"$program" keys use "$other" >/dev/null
"$program" keys remove "$key" >/dev/null
expect_in_time "it gets the keys that the agent has now" 0 "$healthy" "${doctor[@]}"

post='import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1])
connection.request("POST", "/v1/cluster-access", "{}", {"Content-Type": "application/json"})
print(connection.getresponse().status)'
expect "clients of --http get no keys" 0 "^403$" python3 -c "$post" "$http"
chmod g+rw "$socket"
refuses "nor does anyone while other users may open the socket" "keeps its keys" "pass TARGET" doctor
chmod g-rw "$socket"

start_node b --udp-buffer-size 600
refuses "with two agents, it asks which" "several agents" "--control PATH" doctor
expect_in_time "an agent without key and label" 0 "$healthy" \
    "${doctor[@]}" --control "$dir/sockets/agent-${address[b]##*:}.sock"
start_node c --encrypt "$key" --verify-outgoing false --control "$dir/c.sock"
expect_in_time "an agent that has a key but sends plain text" 0 "$healthy" "${doctor[@]}" --control "$dir/c.sock"
start_node d --encrypt "$key" --verify-outgoing false --verify-incoming false --join "${address[b]}" --control "$dir/d.sock"
await_members b d
expect_in_time "an agent that has a key before its peers do" 0 "^Asked 2 members: no problems" \
    "${doctor[@]}" --control "$dir/d.sock"
expect_in_time "a node that does not use its key yet is not said to lack it" 2 "has our key, but sends plain text" \
    "${doctor[@]}" "${address[d]}" --encrypt "$key"
expect_in_time "nor does ping say so" 1 "has our key, but sends plain text" \
    "$1/memberlist-debug-ping" -c 1 --tcp "${address[d]}" --encrypt "$key"
expect_in_time "nor memberlist-debug-members" 1 "sends plain text" "$1/memberlist-debug-members" "${address[d]}" --encrypt "$key"
expect_in_time "a wrong key shows before it is used" 2 "sends plain text, and has another key" \
    "${doctor[@]}" "${address[d]}" --encrypt "$other"
expect "the details call that partial" 0 '"encryption":"partial"' "$program" details --json --control "$dir/c.sock"
refuses "a socket that does not exist" "cannot connect" "none.sock" doctor --control "$dir/none.sock"

# ---- nodes that answer only pings ----

# Answers pings over the protocol in its first argument. It answers all other streams with the error
# in its second argument, or hangs up if there is none.
picky_node='import socketserver, sys, threading
protocol, error = sys.argv[1], sys.argv[2].encode()
ACK = b"\2\x81\xa5SeqNo\1"
class Streams(socketserver.BaseRequestHandler):
    def handle(self):
        if self.request.recv(4096)[:1] == b"\0" and protocol == "tcp":
            self.request.sendall(ACK)
        elif error:
            self.request.sendall(b"\x0d\x81\xa5Error" + bytes([0xa0 + len(error)]) + error)
class Packets(socketserver.BaseRequestHandler):
    def handle(self):
        self.request[1].sendto(ACK, self.client_address)
streams = socketserver.ThreadingTCPServer((sys.argv[3], 0), Streams)
if protocol == "udp":
    threading.Thread(target=socketserver.UDPServer(streams.server_address, Packets).serve_forever).start()
print("""{"event":"listening","address":"%s:%d"}""" % streams.server_address, flush=True)
streams.serve_forever()'

# answers_pings WHAT PROTOCOL ERROR PATTERN
answers_pings() {
    start picky python3 -c "$picky_node" "$2" "$3" "$own_net.2"
    expect_in_time "$1" 2 "$4" "${doctor[@]}" --json --timeout 500ms "${address[picky]}"
    expect_in_time "$1, for memberlist-debug-members" 1 "answers pings" \
        "${program%/*}/memberlist-debug-members" --timeout 500ms "${address[picky]}"
    stop picky KILL
}
answers_pings "a ping over TCP rules out the label" tcp "" "answers pings, but not a request"
answers_pings "a ping over UDP rules out the label" udp "" "answers over UDP, but not over TCP"
answers_pings "a ping rules out the key" tcp "other cluster" "answers pings, .*other cluster"

# ---- other programs ----

: >"$dir/others.out"
python3 - >"$dir/others.out" 2>"$dir/others.log" <<'PYTHON' & pid[others]=$!
import http.server, socketserver, threading
class Banner(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"SSH-2.0-test\r\n")
        self.rfile.read()
class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(self.request.recv(4096))
class Lines(socketserver.StreamRequestHandler):
    def handle(self):
        if self.rfile.readline().endswith(b"\r\n"):
            self.wfile.write(b"-ERR unknown command\r\n")
servers = [socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler)
           for handler in (http.server.BaseHTTPRequestHandler, Banner, Echo, Lines)]
for server in servers:
    threading.Thread(target=server.serve_forever).start()
print(*(f"127.0.0.1:{server.server_address[1]}" for server in servers), "ready", flush=True)
PYTHON
await others ready
read -r python_http banner echo lines _ <"$dir/others.out"

# recognizes WHAT ADDRESS PATTERN
recognizes() {
    local command=("${doctor[@]}" --json --timeout 1s "$2") pattern="is not a memberlist node: it $3"
    expect_in_time "$1" 2 "$pattern" "${command[@]}"
    expect_in_time "$1, with key and label" 2 "$pattern" "${command[@]}" --encrypt "$key" --label blue
}
recognizes "the agent's HTTP port" "$http" "is an HTTP server"
recognizes "another HTTP server" "$python_http" "is an HTTP server"
recognizes "the agent's RPC port" "$own_net.1:7373" "is the RPC port"
recognizes "a server with a banner" "$banner" "speaks another protocol"
recognizes "a server that echoes" "$echo" "speaks another protocol"
recognizes "a server that waits for a line" "$lines" "speaks another protocol"
expect_in_time "a node without a key is still a node" 2 "sends plain text, whereas we have a key" \
    "${doctor[@]}" "${address[b]}" --encrypt "$key"
start_node labeled --transport dskit --label blue
expect_in_time "for a dskit node with a label, the advice names the transport, too" 2 "--label.*--transport" \
    "${doctor[@]}" --json "${address[labeled]}"
expect_in_time "so does that of memberlist-debug-members" 1 "--label.*--transport" \
    "$1/memberlist-debug-members" "${address[labeled]}"
conclude
