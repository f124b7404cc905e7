"""Push/pulls and stream messages that are valid, quickly sent, and costly for the node that receives them."""
import concurrent.futures
import functools
import time

import live
import wire

MIB = 1 << 20
ARGUMENTS = ["--profile", "lan"]  # 10 s per stream, enough for 30 MB on a busy machine
PIECE = 13_000  # bytes
PIECES_PER_SECOND = 23_000 / PIECE
SOURCES = [f"127.0.0.{host}" for host in range(2, 10)]
NEW_MEMBER = "member-" + wire.DIGITS
NOWHERE = 9  # the port of members that do not exist


def say_at_once(context, messages, timeout=live.PATIENCE, read_after=0):
    """Sends each message on a stream of its own, all at the same time and from several addresses.
    Returns how many were answered."""
    def one(numbered):
        number, message = numbered
        return bool(context.victim.say(message, timeout, SOURCES[number % len(SOURCES)], read_after))
    with concurrent.futures.ThreadPoolExecutor(len(messages)) as pool:
        return sum(pool.map(one, enumerate(messages)))


def joined(context) -> int:
    """Returns how many different members the victim has reported."""
    return sum(kind == "join" for kind, _ in list(context.victim.events))


def sends(make, times=1, expects_answer=True, joins=lambda: 0):
    """Returns the two parts of an attack: `make` encodes a message before the measurement, and it
    is then sent on `times` streams at once. With --counts, the victim must report as
    many new members as `joins` returns."""
    def prepare(context):
        context.message = make(context)

    def act(context):
        before = joined(context)
        answers = say_at_once(context, [context.message] * times)
        if expects_answer and answers < times:
            raise live.Failed(f"{answers} of {times} were answered")
        if live.counts_only and joins():
            live.wait_until(f"it reports {joins()} new members", lambda: joined(context) - before == joins())
        return f"{len(context.message)} bytes" + (f", {times} times" if times > 1 else "")
    return {"act": act, "prepare": prepare}


def push_pull_of(count, name, port=NOWHERE, **fields):
    return wire.push_pull(wire.pushed_series(count, name, port, **fields), claimed_nodes=count)


# --- one member, named again and again ---

# The metadata makes it as long as Limits::push_node_bytes_min demands.
MOVED_PEER = wire.pushed_series(1, "peer-1", NOWHERE, meta=b"moved again")


@functools.cache
def moved_peer(count, algorithm):
    """A push/pull that names peer-1 `count` times at another address."""
    head = wire.push_pull(claimed_nodes=count)
    compressed = wire.lzw(head, MOVED_PEER, count) if algorithm == wire.LZW else wire.lz4(head + MOVED_PEER * count)
    return wire.compressed(algorithm, compressed)


def million_conflicts(algorithm):
    return sends(lambda _: moved_peer(live.volume(1_000_000), algorithm))


def conflicts_in_pieces(algorithm, entries, seconds=5):
    """The same in small messages, one after the other at a low rate."""
    def act(context):
        message, end, sent = moved_peer(live.volume(entries), algorithm), time.monotonic() + seconds, 0
        while sent < 3 if live.counts_only else time.monotonic() < end:
            live.at_least_one(say_at_once(context, [message]))
            sent += 1
            context.pace(1 / PIECES_PER_SECOND)
        return f"{sent} messages of {len(message)} bytes"
    return {"act": act, "prepare": lambda _: moved_peer(live.volume(entries), algorithm)}


def updates(context):
    """Each entry changes the metadata of peer-1."""
    return push_pull_of(live.volume(400_000), "peer-1", context.cluster.peers[0].port, meta=wire.DIGITS.encode(),
                        incarnation=wire.NUMBER)


def suspicions_of_itself(context):
    """Each entry suspects the victim at a higher incarnation."""
    return push_pull_of(live.volume(500_000), "victim", context.victim.port, state=wire.STATE_SUSPECT, incarnation=wire.NUMBER)


def suspect_and_alive(context):
    """Suspects peer-1 and takes it back, at rising incarnations."""
    count, port = live.volume(200_000), context.cluster.peers[0].port
    size = len(wire.pushed_series(1, "peer-1", port, incarnation=wire.NUMBER))
    alive, suspect = (wire.pushed_series(count, "peer-1", port, state=state, incarnation=wire.NUMBER)
                      for state in (wire.STATE_ALIVE, wire.STATE_SUSPECT))
    pairs = b"".join(alive[i:i + size] + suspect[i:i + size] for i in range(0, len(alive), size))
    return wire.push_pull(pairs, claimed_nodes=2 * count)


# --- many members ---

def new_members(count):
    return sends(lambda _: push_pull_of(live.volume(count), NEW_MEMBER), joins=lambda: live.volume(count))


def million_members(context):
    """More than the table may hold."""
    for prefix in "abc":
        say_at_once(context, [push_pull_of(340_000, prefix + NEW_MEMBER)])


def flapping_members(_):
    """20,000 members that come and leave four times."""
    count = live.volume(20_000)
    lives = b"".join(wire.pushed_series(count, NEW_MEMBER, NOWHERE, state=state, incarnation=incarnation)
                     for incarnation in range(1, 5) for state in (wire.STATE_ALIVE, wire.STATE_LEFT))
    return wire.push_pull(lives, claimed_nodes=8 * count)


def departed_members(_):
    """100,000 members that leave at once."""
    count = live.volume(100_000)
    lives = b"".join(wire.pushed_series(count, NEW_MEMBER, NOWHERE, state=state) for state in (wire.STATE_ALIVE, wire.STATE_LEFT))
    return wire.push_pull(lives, claimed_nodes=2 * count)


def cause_gossip(context):
    """Introduces members with much metadata, which the victim passes on."""
    context.streams(push_pull_of(500, NEW_MEMBER, meta=bytes(500)))


def same_members_at_once():
    return sends(lambda _: push_pull_of(live.volume(20_000), NEW_MEMBER), times=24, joins=lambda: live.volume(20_000))


def learn_members(context):
    context.streams(push_pull_of(live.volume(100_000), NEW_MEMBER))
    # It learns them faster than we read its events, and drops some of those.
    live.wait_until("it lists many", lambda: len(context.victim.members) > live.volume(10_000))
    if not live.counts_only:
        live.wait_until("it has time again", lambda: context.victim.is_idle())


def fetch_large_table(context):
    """32 peers ask at once for the table of 100,000 members, and read the answers later."""
    if (answered := say_at_once(context, [wire.push_pull()] * 32, read_after=2)) < 32:
        raise live.Failed(f"{answered} of 32 were answered")


def busy_source(context):
    """One address sends 24 costly push/pulls at once. A peer at another one then asks for the
    table, and must not wait for all of them. With --counts, it must only be answered."""
    costly = moved_peer(live.volume(1_000_000), wire.LZW)
    started = time.monotonic()
    context.victim.say(costly, source=SOURCES[0])
    alone = time.monotonic() - started
    streams = [context.victim.connect(source=SOURCES[0]) for _ in range(24)]
    try:
        with concurrent.futures.ThreadPoolExecutor(len(streams)) as pool:
            list(pool.map(lambda stream: stream.sendall(costly), streams))
        context.pace(3 * alone)  # the victim reads them while it works on the first
        started = time.monotonic()
        answer = context.victim.say(wire.push_pull(), source=SOURCES[1])
        waited = time.monotonic() - started
    finally:
        for stream in streams:
            stream.close()
    if not answer or (not live.counts_only and waited > 0.5 + 3 * alone):
        raise live.Failed(f"{len(answer)} bytes of answer after {waited:.1f} s; one push/pull takes {alone:.1f} s")
    return f"answered after {waited:.2f} s; one of {len(costly)} bytes takes {alone:.2f} s"


def long_accusers(context):
    """Three nodes with names of 512 bytes suspect each of 50,000 members."""
    packets = 0
    for accuser in "abc":
        for first in range(1, live.volume(50_000) + 1, 250):
            names = (NEW_MEMBER.replace(wire.DIGITS, f"{i:08d}") for i in range(first, first + 250))
            parts = wire.compound([wire.accusation(wire.SUSPECT, name, accuser * 512, 1) for name in names])
            context.packet(wire.compressed(wire.LZ4, wire.lz4(parts)))
            packets += 1
    context.next_stats()
    return f"{packets} packets"


# --- what comes with members ---

def user_state(_):
    return wire.push_pull(claimed_state=20 * MIB) + b"\1" * (20 * MIB)


def user_message(_):
    """Each expands to 20 MiB."""
    size = 20 * MIB
    return wire.compressed(wire.LZW, wire.lzw(wire.message(wire.USER, UserMsgLen=size), b"x", size))


def unknown_field(_):
    """A member with a field that nobody knows: an array of 39 million nils."""
    count = 39_000_000
    head = wire.push_pull(claimed_nodes=1) + b"\x81" + wire.pack("other") + b"\xdd" + count.to_bytes(4, "big")
    return wire.compressed(wire.LZW, wire.lzw(head, b"\xc0", count))


def ciphertext(_):
    """20 MiB that claim to be encrypted."""
    size = 20 * MIB - 64
    return bytes([wire.ENCRYPT]) + size.to_bytes(4, "big") + b"\1" * size
