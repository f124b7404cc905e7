#!/usr/bin/env -S python3 -B
"""peer.py BIN

The member `p` exchanges the bytes of docs/internals/topics.md and docs/internals/tables.md with the agent `a`.

The checks cover what a released member must hear and may say, but not when the agent says it."""
import contextlib
import pathlib
import socket
import socketserver
import struct
import sys
import tempfile
import threading

from agents import PATIENCE_SECONDS, Cluster, expect, output_of, wait_until
from hosts import serve

MESSAGE, REQUEST, STREAM_REQUEST, REPLY, FAILURE = 0, 4, 5, 6, 7
HEAD, DELTA, SNAPSHOT = 0, 1, 2
NEWS, PULL, SETTLED_ANSWER = b"\1\0", b"\3\0", b"\5\0"
TOPIC = b"$table/t"
OPENING = b"\x08\x82\xa4Keep\xc3\xaaUserMsgLen\0"
FRAME = b"\x08\x81\xaaUserMsgLen"
NOT_REPEATED = b"\x80" + bytes(7)
NO_DEADLINE = bytes(8)
HANDLED, WAITING, PIECE_ARRIVED = 0, 7, 8
PEER_RUN = 11
FORMAT_MARK = b"ML2"
WHOLE = NO_DEADLINE + bytes(8)  # no bytes before and after


def be(number, size=8):
    return number.to_bytes(size, "big")


def envelope(kind, number, payload, topic=TOPIC, sender=b"p"):
    return b"\x89MLT\1" + bytes([kind, len(topic), 0]) + be(len(sender), 2) + be(number) + topic + sender + payload


def entry(version, key, value):
    return be(version) + be(len(key), 2) + be(len(value), 4) + key + value


def tombstone(version, key):
    return be(version) + be(len(key), 2) + b"\xff" * 4 + key


def section(kind, version, records=b"", *, base=0, size=0, run=PEER_RUN, writer=b"p"):
    lengths = be(len(writer), 2) + be(len(records), 4)
    return bytes([kind]) + be(run) + be(version) + be(base) + be(size, 4) + lengths + writer + records


def digest(*runs_plus_versions):
    total = 0
    for number in runs_plus_versions:
        mixed = number % 2**64
        for shift, factor in [(30, 0xBF58476D1CE4E5B9), (27, 0x94D049BB133111EB), (31, 1)]:
            mixed = (mixed ^ (mixed >> shift)) * factor % 2**64
        total += mixed
    return be(total % 2**64)


def frame(payload):
    return FRAME + b"\xce" + be(len(payload), 4) + payload


def inverted(token):
    return bytes(byte ^ 0xFF for byte in token)


def next_frame(stream):
    if stream.read(len(FRAME)) != FRAME:
        raise ConnectionError("no frame follows")
    length = stream.read(1)[0]
    if length >= 0x80:
        length = int.from_bytes(stream.read({0xCC: 1, 0xCD: 2, 0xCE: 4, 0xD1: 2, 0xD2: 4}[length]), "big")
    return stream.read(length)


def user_messages(packet):
    compound, user, checksum = 7, 8, 12
    if packet[0] == user:
        yield packet[1:]
    elif packet[0] == checksum:
        yield from user_messages(packet[5:])
    elif packet[0] == compound:
        offset = 2 + 2 * packet[1]
        for (length,) in struct.iter_unpack(">H", packet[2:offset]):
            yield from user_messages(packet[offset:offset + length])
            offset += length


class Peer:
    """A holder of the table `t`. It reads no compression and answers no probe."""
    AGENT_OPTIONS = ("--compression", "none", "--probe-interval", "1h", "--probe-timeout", "10s")

    def __init__(self, cluster, agent):
        self.agent = agent
        self.agent_address = ("127.0.0.1", int(agent.address.split(":")[1]))
        self.envelopes = []
        self.records = []  # from the agent's connections: channel, number, age, envelope
        self.snapshot = b""  # answers the agent's pulls
        self.last_request = 0
        self.packets = cluster.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        port = self.listen(cluster)
        threading.Thread(target=self.read_packets, daemon=True).start()
        alive = output_of(cluster.programs / "memberlist-debug-codec", "encode", "alive", "--node", "p",
                          "--addr", "127.0.0.1", "--port", port, "--incarnation", "1")
        self.packets.sendto(bytes.fromhex(alive), self.agent_address)
        agent.wait_for("join", node="p")

    def listen(self, cluster):
        peer = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                with contextlib.suppress(OSError):
                    peer.read_connection(self.rfile, self.wfile)

        for _ in range(20):
            port = serve(cluster, Handler).split(":")[1]
            with contextlib.suppress(OSError):
                self.packets.bind(("127.0.0.1", int(port)))
                return port
        raise SystemExit("FAIL: no port is free for both TCP and UDP")

    def read_packets(self):
        with contextlib.suppress(OSError):
            while packet := self.packets.recv(65536):
                for message in user_messages(packet):
                    self.on_envelope(message)

    def read_connection(self, incoming, outgoing):
        if incoming.read(len(OPENING)) != OPENING:
            return
        token = 100
        outgoing.write(frame(be(PEER_RUN, 5) + FORMAT_MARK + be(token) + b"p"))
        while (batch := next_frame(incoming)).startswith(inverted(be(token))):
            rest, count = batch[24:], 0
            while rest:
                end = 36 + int.from_bytes(rest[16:20], "big")
                self.records.append((batch[16:24], rest[:8], rest[8:16], rest[36:end]))
                self.on_envelope(rest[36:end])
                rest, count = rest[end:], count + 1
            token += 1
            outgoing.write(frame(batch[8:16] + be(token) + bytes(count)))

    def on_envelope(self, data):
        self.envelopes.append(data)
        if data[5] in (REQUEST, STREAM_REQUEST):
            sections = self.snapshot if data[18:].startswith(TOPIC + b"a" + PULL) else b""
            self.send(envelope(REPLY, int.from_bytes(data[10:18], "big"), SETTLED_ANSWER + sections))

    def send(self, data):
        self.packets.sendto(b"\x08" + data, self.agent_address)

    def hear(self, what, part):
        """Waits for an envelope with these bytes, and returns what follows them."""
        wait_until(lambda: set() if any(part in data for data in self.envelopes) else {f"{what}: {part.hex()}"})
        return next(data for data in self.envelopes if part in data).partition(part)[2]

    def request(self, payload, topic=TOPIC, kind=REQUEST, answer=REPLY):
        self.last_request += 2
        self.send(envelope(kind, self.last_request, payload, topic))
        return self.hear("an answer", envelope(answer, self.last_request, b"", topic, b"a"))

    def announce(self, sections):
        self.send(envelope(MESSAGE, 0, NEWS + sections))

    def publish(self, version, key, value):
        record = entry(version, key, value)
        self.announce(section(SNAPSHOT, version, record, size=len(record)))

    def entries_at_agent(self):
        entries = self.agent.get("/v1/table/list?table=t&sync=false")["entries"]
        return {f"{one['key']}={one['value']}" for one in entries if one["member"] == "p"}

    def wait_for_entries(self, *wanted):
        wait_until(lambda: self.entries_at_agent() ^ set(wanted))


def check_table_bytes(peer):
    answer = peer.request(PULL + section(HEAD, 0, run=0, writer=b"a"))
    run = int.from_bytes(answer[3:11], "big")
    own = {"run": run, "writer": b"a"}
    head = section(HEAD, 3, size=20, **own)
    expect("the type of an answer", answer[:2] in (b"\4\0", SETTLED_ANSWER), True)
    expect("a snapshot", answer[2:], section(SNAPSHOT, 3, tombstone(3, b"gone") + entry(1, b"key", b"one"), size=20, **own))
    expect("a delta", peer.request(PULL + section(HEAD, 2, **own))[2:],
           section(DELTA, 3, tombstone(3, b"gone"), base=2, size=20, **own))
    expect("a head", peer.request(PULL + section(HEAD, 3, **own), kind=STREAM_REQUEST)[2:], head)
    expect("the agent's compare", peer.hear("a compare", TOPIC + b"a\2\1"), digest(run + 3) + head)

    peer.publish(1, b"x", b"1")
    peer.wait_for_entries("x=1")
    peer.announce(section(DELTA, 3, tombstone(2, b"x") + entry(3, b"y", b"2"), base=1, size=16))
    peer.wait_for_entries("y=2")
    our_head = section(HEAD, 3, size=16)
    halves = b"".join(digest(*(one + 3 for one in (run, PEER_RUN) if one % 2 == half)) for half in (0, 1))
    expect("equal digests", peer.request(b"\2\2" + halves + our_head)[2:], b"")
    expect("different digests", head in peer.request(b"\2\1" + be(1) + our_head), True)

    peer.snapshot = section(SNAPSHOT, 1, entry(1, b"z", b"3"), size=16, run=PEER_RUN + 1)
    peer.announce(section(HEAD, 1, size=16, run=PEER_RUN + 1))
    peer.hear("the pull of a new run", TOPIC + b"a" + PULL + section(HEAD, 3))
    peer.wait_for_entries("z=3")
    peer.agent.command("table", "set", "t", "key", "two")
    peer.hear("news", envelope(MESSAGE, 0, NEWS, sender=b"a"))
    peer.hear("the change", entry(4, b"key", b"two"))
    expect("a malformed request", peer.request(b"\2\0", answer=FAILURE)[:1], b"\4")
    expect("a table that is not open", peer.request(PULL, b"$table/u", answer=FAILURE)[:1] in (b"", b"\1"), True)


def check_connection_bytes(peer):
    runs = set()
    for numbers in ([1, 2], [2, 3]):
        with socket.create_connection(peer.agent_address, PATIENCE_SECONDS) as link, link.makefile("rb") as incoming:
            link.sendall(OPENING)
            run, token, name = struct.unpack("8s8s1s", next_frame(incoming))
            runs.add((run, name))
            for number in numbers:
                data = envelope(MESSAGE, 0, b"record %d" % number, b"notes")
                link.sendall(frame(inverted(token) + be(50 + number) + be(9) + be(number) + NOT_REPEATED + be(len(data), 4) + WHOLE + data))
                echoed, token, verdict = struct.unpack(">Q8sB", next_frame(incoming))
                expect("a confirmation", (echoed, verdict in (HANDLED, WAITING)), (50 + number, True))
    expect("both greetings have one run and the name", [name for _, name in runs], [b"a"])

    def delivered():
        return [line["payload"] for line in peer.agent.events() if line.get("topic") == "notes"]

    wait_until(lambda: {"record 3"} - set(delivered()))
    expect("once and in order", delivered(), ["record 1", "record 2", "record 3"])

    text = "too large for a packet " * 100
    for _ in range(2):
        expect("a confirmed message", peer.agent.command("send", "p", "notes", text).returncode, 0)
    wanted = (NOT_REPEATED, envelope(MESSAGE, 0, text.encode(), b"notes", b"a"))
    channels, numbers = zip(*dict.fromkeys(record[:2] for record in peer.records if record[2:] == wanted), strict=True)
    expect("one channel with rising numbers", (len(set(channels)), numbers[0] < numbers[1]), (1, True))


def check_addressees_and_pieces(peer):
    for addressee in (b"another", b"a"):
        data = envelope(MESSAGE, 0, b"to " + addressee, b"extended")
        parts = [b"\x08" + envelope(REPLY, len(data), NO_DEADLINE + addressee, b"$to"), b"\x08" + data]
        peer.packets.sendto(b"\7\2" + b"".join(be(len(part), 2) for part in parts) + b"".join(parts), peer.agent_address)
    peer.agent.wait_for("topic", topic="extended", payload="to a")

    data = envelope(MESSAGE, 0, b"in pieces", b"extended")
    with socket.create_connection(peer.agent_address, PATIENCE_SECONDS) as link, link.makefile("rb") as incoming:
        link.sendall(OPENING)
        run, token, _ = struct.unpack("8s8s1s", next_frame(incoming))
        expect("the mark of the format", run[-3:], FORMAT_MARK)
        for begin, end, verdicts in [(0, 30, {PIECE_ARRIVED}), (30, len(data), {HANDLED, WAITING})]:
            record = be(1) + NOT_REPEATED + be(end - begin, 4) + NO_DEADLINE + be(begin, 4) + be(len(data) - end, 4)
            link.sendall(frame(inverted(token) + be(60) + be(10) + record + data[begin:end]))
            _, token, verdict = struct.unpack(">Q8sB", next_frame(incoming))
            expect("the verdict on a piece", verdict in verdicts, True)
    peer.agent.wait_for("topic", topic="extended", payload="in pieces")
    expect("only what is meant for the agent",
           [line["payload"] for line in peer.agent.events() if line.get("topic") == "extended"], ["to a", "in pieces"])


def check_wire(cluster):
    agent = cluster.start("a", *Peer.AGENT_OPTIONS)
    for change in ["set t key one", "set t gone soon", "erase t gone"]:
        agent.command("table", *change.split())
    peer = Peer(cluster, agent)
    check_table_bytes(peer)
    check_connection_bytes(peer)
    check_addressees_and_pieces(peer)


def main():
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    with tempfile.TemporaryDirectory() as folder, Cluster(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(folder)) as cluster:
        check_wire(cluster)


if __name__ == "__main__":
    main()
