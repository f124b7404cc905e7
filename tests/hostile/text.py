"""Texts of many megabytes in small messages, which must not reach logs and events in full."""
import functools
import os

import live
import seeds
import wire

MIB = 1 << 20
PACKET_TEXT = 250_000  # bytes; a packet may expand to 256 KiB
STREAM_TEXT = 39_000_000  # bytes; a message on a stream may expand to 40 MiB
UNPRINTABLE = b"\1"  # becomes four to six bytes when it is escaped


def with_text(kind, field, size, character=UNPRINTABLE, **fields):
    """Returns a compressed message with a field of this size."""
    text = character * size
    head, _, tail = wire.message(kind, **{field: text, **fields}).partition(text)
    return wire.compressed(wire.LZW, wire.lzw(head, character, size, tail))


def long_names_in_packets(context, times=300):
    packet, times = with_text(wire.PING, "Node", PACKET_TEXT, SeqNo=1), live.volume(times, 10)
    for i in range(times):
        context.packet(packet)
        if i % 10 == 9:
            context.pace(0.1)
    return f"{times} packets of {len(packet)} bytes"


def long_name_on_stream(context):
    message = with_text(wire.PING, "Node", live.volume(STREAM_TEXT, 10), SeqNo=1)
    context.streams(*[message] * 3)
    return f"3 messages of {len(message)} bytes"


def long_accusers(context):
    """Suspects every member ten times."""
    for incarnation in range(1, 11):
        for name in context.cluster.names:
            packet = with_text(wire.SUSPECT, "From", PACKET_TEXT, Node=name, Incarnation=incarnation)
            context.packet(packet)
        context.pace(0.2)
    return f"30 packets of {len(packet)} bytes"


@functools.cache
def error():
    return with_text(wire.ERROR, "Error", live.volume(STREAM_TEXT, 10), b"x")


def long_error(stream):
    """A seed's answer."""
    seeds.say(error())(stream)


def prepare_error(context):
    error()
    seeds.renew_victim(context)


def topic_message():
    """A message on a topic with a payload of 20 MB."""
    size = live.volume(20_000_000, 10)
    whole = wire.user_stream(wire.topic("peer-1", "t", UNPRINTABLE * size))
    return wire.compressed(wire.LZW, wire.lzw(whole[:-size], UNPRINTABLE, size))


def long_payloads(context):
    message = topic_message()
    context.streams(*[message] * 5)
    return f"5 messages of {len(message)} bytes"


def unread_payloads(context):
    """The same while nobody reads the victim's standard output."""
    message = topic_message()
    context.victim.may_read.clear()
    try:
        context.streams(*[message] * 12)
        live.wait_until("it answers a ping", context.victim.answers_ping)
        return f"12 messages of {len(message)} bytes"
    finally:
        context.victim.may_read.set()


# --- a standard error that cannot be written ---

def replace_victim(context, stderr):
    context.cluster.replace_victim("--join", f"127.0.0.1:{context.cluster.peers[0].port}", stderr=stderr)
    context.victim = context.cluster.victim
    context.cluster.wait_until_whole()


def log_to_full_disk(context):
    with open("/dev/full", "wb") as full:
        replace_victim(context, full)


def log_to_nobody(context):
    """Its standard error is a pipe that is open but never read."""
    context.unread, written = os.pipe()
    replace_victim(context, written)
    os.close(written)


def log_to_closed_pipe(context):
    unread, written = os.pipe()
    replace_victim(context, written)
    os.close(written)
    os.close(unread)
