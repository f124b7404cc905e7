"""Packets at line rate."""
import random
import socket

import live
import wire


def flood_packets(context, packets, seconds=2.5):
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

    def burst():
        for packet in packets:
            sock.sendto(packet, context.victim.address)
        return len(packets)
    try:
        received = context.stat("packets_received")
        if live.counts_only:
            for packet in 4 * packets:
                context.packet(packet)
        sent = 4 * len(packets) if live.counts_only else live.Flood(seconds, 2, burst).total
        context.next_stats()
        return f"{sent} sent, {live.at_least_one(context.stat('packets_received') - received)} received"
    finally:
        sock.close()


def garbage_flood(context):
    rng = random.Random(7)
    return flood_packets(context, [rng.randbytes(rng.randrange(1, 1400)) for _ in range(500)])


def pings_in_bursts(context):
    """Packets with 255 pings each, sixteen at a time, which the victim may read in one step. It has
    gossip for every answer."""
    pings = wire.compound([wire.ping(i, "") for i in range(255)])
    packet = wire.compressed(wire.LZW, wire.lzw(pings))
    bursts = live.volume(50, 25)
    for _ in range(bursts):
        for _ in range(16):
            context.packet(packet)
        live.wait_until("packets are read", lambda: context.victim.unread() == 0)
    return f"{bursts * 16} packets of {len(packet)} bytes"


def packet_of_messages():
    """Returns a packet of 900 bytes with 290 user messages."""
    message = wire.user(b"\x01" * 256)
    parts = wire.compound([wire.compound([message] * 150), wire.compound([message] * 140)])
    return wire.compressed(wire.LZW, wire.lzw_of(parts))


def many_at_once(context):
    """A burst that waits in the victim's socket. Pings wait behind it."""
    packet, count = packet_of_messages(), live.volume(250, 25)
    for _ in range(count):
        context.sock.sendto(packet, context.victim.address)
    return f"{count} packets of {len(packet)} bytes"


def full_of_messages(context):
    """The same packet 60 times a second."""
    packet = packet_of_messages()
    count, per_second = live.volume(600), 60
    for _ in range(count):
        context.packet(packet)
        context.pace(1 / per_second)
    return f"{count} packets of {len(packet)} bytes"


def full_of_updates(context):
    """Sixteen packets at once, each with 235 updates of one member's metadata."""
    port = context.cluster.peers[0].port
    packets = []
    for first in range(2, 2 + live.volume(16, 8) * 235, 235):
        updates = [wire.message(wire.ALIVE, Node="peer-1", Addr=wire.LOOPBACK, Port=port, Incarnation=incarnation,
                                Meta=bytes([incarnation % 2]) * 1000, Vsn=wire.VERSIONS)
                   for incarnation in range(first, first + 235)]
        packets.append(wire.compressed(wire.LZW, wire.lzw_of(wire.compound(updates))))
    for packet in packets:
        context.packet(packet)
    return f"{len(packets)} packets of {len(packets[0])} bytes"


def accusation_flood(context):
    """Suspicions of unknown members, and outdated ones of all known members."""
    unknown = [wire.accusation(wire.SUSPECT, f"nobody-{i}", "peer-1", 1) for i in range(250)]
    known = [wire.accusation(wire.SUSPECT, name, "peer-1", 0) for name in ("peer-1", "peer-2")]
    return flood_packets(context, unknown + known * 10)
