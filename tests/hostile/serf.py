"""Attacks on agents with --serf, through Serf's own messages and through the members that Serf remembers."""
import socket
import struct
import subprocess
import threading
import time

import live
import merges
import wire

ARGUMENTS = ["--serf", "--profile", "lan", "--compression", "none", "--snapshot", "{folder}/{name}.snapshot",
             "--control", "{folder}/{name}.sock"]
VERSIONS = bytes([1, 5, 2, 2, 5, 5])
STATE, EVENT, QUERY, ANSWER, CONFLICT, RELAY = 2, 3, 4, 5, 6, 9  # src/serf/README.md
WANTS_ACK, NOT_GOSSIPED = 1, 2
ALIVE = 1
SECOND = 10**9
MANY, WITH_TAGS = 60_000, 5_000


def user(kind, **fields):
    return wire.user(bytes([kind]) + wire.pack(fields))


def query(number, name, payload=None, flags=NOT_GOSSIPED, relays=0, port=merges.NOWHERE, filters=None):
    return user(QUERY, Addr=wire.LOOPBACK, Filters=filters, Flags=flags, ID=number, LTime=5, Name=name, Payload=payload, Port=port,
                RelayFactor=relays, SourceNode="x", Timeout=SECOND)


def squeezed(message):
    return wire.compressed(wire.LZW, wire.lzw_of(message))


def nested_question(context):
    """Asks for the members to ping, with lists within lists instead of names."""
    for number, depth in enumerate((1_000, 9_000, 20_000, 60_000)):
        packet = squeezed(query(number, "memberlist-reachability", b"\x91" * depth + b"\xc0"))
        context.packet(packet)
        live.wait_until("it answers a ping", context.victim.answers_ping)
    return f"{len(packet)} bytes for {depth} levels"


class Spy:
    """A member that reads gossip until it finds a query of this name, and then has its number and time."""

    def __init__(self, context, name):
        self.name, self.number, self.time = name, None, None
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        context.streams(wire.push_pull(wire.pushed_node("spy", self.socket.getsockname()[1], VERSIONS), claimed_nodes=1))
        threading.Thread(target=self.read, daemon=True).start()
        context.let_spread(0.5)  # until it is a member

    def read(self):
        while self.time is None:
            packet = self.socket.recv(65536)
            end = packet.find(self.name)
            if end >= 0:
                self.number, self.time = (self.number_after(packet, field, end) for field in (b"\xa2ID", b"\xa5LTime"))

    @staticmethod
    def number_after(packet, field, end):
        at = packet.rfind(field, 0, end) + len(field)
        size = {0xCC: 1, 0xCD: 2, 0xCE: 4, 0xCF: 8}.get(packet[at], 0)
        return int.from_bytes(packet[at + 1:at + 1 + size], "big") if size else packet[at]


def ask(context, *command: str) -> subprocess.CompletedProcess:
    """Runs a command of the victim."""
    return subprocess.run([context.programs / "memberlist-agent", *command, "--control", f"{context.cluster.folder}/victim.sock"],
                          capture_output=True, text=True, timeout=live.patience(live.PATIENCE), check=False)


def await_vote(context, seconds: int) -> None:
    """Waits for the end of a vote, which takes 3.2 s. With --counts, waits for a longer query, which
    the victim ends after the vote however slowly it runs."""
    if not live.counts_only:
        return time.sleep(seconds)
    context.next_stats()
    if (asked := ask(context, "query", "after-the-vote", "--acks", "--timeout", f"{seconds}s")).returncode:
        raise live.Failed(f"no query: {asked.stderr}")


def forged_vote(context):
    """Claims the victim's name, and answers in the name of nobody when it asks who owns it."""
    spy = Spy(context, b"_serf_conflict")
    context.packet(wire.alive("victim", merges.NOWHERE, 2, VERSIONS))
    live.wait_until("the vote begins", lambda: spy.time is not None)
    verdict = bytes([CONFLICT]) + wire.pack({"Name": "victim", "Addr": wire.LOOPBACK, "Port": merges.NOWHERE, "Status": ALIVE})
    for voter in [f"nobody-{i}" for i in range(20)] + ["spy"] * 20:
        context.packet(user(ANSWER, Flags=0, From=voter, ID=spy.number, LTime=spy.time, Payload=verdict))
    await_vote(context, 4)
    if context.victim.process.poll() is not None:
        raise live.Failed("it gave up its name")


def stolen_name(context):
    """Makes the peers forget the victim, and claims its name for an address where nobody answers."""
    for peer in context.cluster.peers:  # only those that have answered the victim's pings may vote
        live.wait_until(f"{peer.name} answers", lambda: ask(context, "rtt", peer.name).returncode == 0, 3 * live.PATIENCE)
    for peer in context.cluster.peers:
        gone = user(0, LTime=1000, Node="victim", Prune=True)
        context.packet(wire.compound([gone, wire.accusation(wire.DEAD, "victim", "victim", 1000)]), peer)
    context.packet(wire.alive("victim", merges.NOWHERE + 1, 1, VERSIONS))
    await_vote(context, 6)
    if context.victim.process.poll() is not None:
        raise live.Failed("it gave up its name")
    live.wait_until("the next push/pull brings the victim back", context.cluster.is_whole, 90)


def queries_with_relays(context):
    """One packet with 255 queries, whose answers 255 members are to pass on."""
    context.streams(wire.push_pull(wire.pushed_series(300, merges.NEW_MEMBER, merges.NOWHERE, versions=VERSIONS), claimed_nodes=300))
    context.let_spread(0.5)
    context.next_stats()
    sent = context.stat("packets_sent")
    packet = squeezed(wire.compound([query(1_000 + i, "q", flags=WANTS_ACK | NOT_GOSSIPED, relays=255) for i in range(255)]))
    context.packet(packet)
    context.next_stats()
    if (sent := context.stat("packets_sent") - sent) > 2_000:
        raise live.Failed(f"{sent} packets for one")
    return f"{sent} packets for one of {len(packet)} bytes"


def costly_expressions(context):
    """Expressions whose Unicode classes take RE2 0.1 s each, 60 of them in one query."""
    costly = b"\x01" + wire.pack({"Expr": "(?i)" + 255 * r"\PL*", "Tag": "role"})
    packet = squeezed(query(2_000, "q", filters=60 * [costly]))
    context.packet(packet)
    return f"60 expressions in {len(packet)} bytes"


def lists_of_nils(_):
    """A push/pull whose state has five lists of four million nils, compressed."""
    count, keys = live.volume(3_990_000, 10), ("Events", "LeftMembers", "StatusLTimes", "Events", "LeftMembers")
    heads = [wire.pack(key) + b"\xdd" + struct.pack(">I", count) for key in keys]
    size = 2 + sum(len(head) + count for head in heads)
    codes = wire.LzwCodes()
    for byte in wire.push_pull(claimed_state=size) + bytes([STATE, 0x80 | len(keys)]):
        codes.emit(byte)
    for head in heads:
        for byte in head:
            codes.emit(byte)
        left, known = count, []
        while left > 0:  # each code stands for one nil more than the code before
            if codes.highest == 257 or not known:
                known = [0xC0]
            length = min(len(known), left)
            if length == len(known):
                known.append(codes.highest + 1)
            codes.emit(known[length - 1])
            left -= length
    return wire.compressed(wire.LZW, codes.end())


def leave_victim_alone(context) -> None:
    """Replaces the victim by one without peers, which has no periodic push/pull. A push/pull carries
    the 8 MiB of events that the victim remembers and takes up to four times as much memory for a
    moment, which is not the cost of coalescing."""
    context.cluster.replace_victim()
    context.victim = context.cluster.victim


def join_again(context) -> None:
    if (joined := ask(context, "join", f"127.0.0.1:{context.cluster.peers[0].port}")).returncode:
        raise live.Failed(f"it cannot join: {joined.stderr}")


def events_to_coalesce(context):
    """Each has another name, so an agent that waits for later ones has to keep all of them."""
    size, count = 9_000, live.volume(8_000, 4)
    for i in range(count):
        head, _, tail = user(EVENT, CC=True, LTime=10 + i // 20, Name=f"event-{i}", Payload=b"x" * size).partition(b"x" * size)
        context.sock.sendto(wire.compressed(wire.LZW, wire.lzw(head, b"x", size, tail)), context.victim.address)
        if i % 100 == 99:
            live.wait_until("packets are read", lambda: context.victim.unread() < 100_000)
    return f"{count} events of {size} bytes"


def tags(count):
    """Metadata with this many tags, each of which takes three bytes."""
    return b"\xff\xde" + struct.pack(">H", count) + b"".join(b"\xa1" + bytes([i]) + b"\xa0" for i in range(count))


def many_members(context):
    """Fills the victim's history of events first. Members with tags come before the others, because
    not all fit into the victim's table."""
    events_to_coalesce(context)
    many, with_tags = live.volume(MANY), live.volume(WITH_TAGS)
    plain = wire.pushed_series(many, merges.NEW_MEMBER, merges.NOWHERE, versions=VERSIONS)
    tagged = wire.pushed_series(with_tags, "tagged-" + wire.DIGITS, merges.NOWHERE, meta=tags(250), versions=VERSIONS)
    return wire.push_pull(tagged + plain, claimed_nodes=many + with_tags)


def list_members(context):
    """Somebody lists the members. Only two are printed, but the agent looks at all."""
    listed = ask(context, "members", "--matching", "peer-.*")
    if "peer-1" not in listed.stdout:
        raise live.Failed(f"no list of members: {listed.stderr}")
