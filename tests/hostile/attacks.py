"""The attacks, in groups that share a cluster. Each attack states its maximum cost and the drops that must be counted.

The bounds are for builds without sanitizers, with room for a busy machine. They detect exponential cost, not slowness.
"""
import dataclasses
import math
import socket
import struct
import subprocess
import time
import typing

import bounds
import collisions
import floods
import forgeries
import keys
import lengths
import live
import members
import merges
import names
import replays
import seeds
import serf
import outsiders
import streams
import text
import topics
import wire

MIB = 1 << 20
ADDRESS_SPACE = 512  # MiB, for agents that must not need more
MEMBER_BYTES = 300  # that a node keeps for a member with a short name
UNREAD_MAX = 64 * 1024  # bytes in the victim's socket up to which an attacker below line rate sends


class Context:
    def __init__(self, cluster, programs, sealed):
        self.cluster, self.victim, self.programs, self.sealed = cluster, cluster.victim, programs, sealed
        self.sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.packets = 0
        self.has_drops = lambda: True  # whether the drops of the current attack have been counted

    def packet(self, data, to=None):
        """Sends a packet once most of the earlier ones were read. Packets that overflow the
        socket's buffer attack nobody and make honest peers lose theirs."""
        to = to or self.victim
        self.packets += 1
        if len(data) > 1000 or (live.counts_only and self.packets % 16 == 0):
            live.wait_until("packets are read", lambda: to.unread() < UNREAD_MAX)
        self.sock.sendto(data, to.address)

    def pace(self, seconds: float) -> None:
        """Gives the victim time to read. With --counts, waits until it has."""
        if live.counts_only:
            live.wait_until("packets are read", lambda: self.victim.unread() < UNREAD_MAX)
        else:
            time.sleep(seconds)

    def let_spread(self, seconds: float) -> None:
        """Gives the agents time to report what they should not have believed. With --counts, waits
        until each has handled and reported all that was sent to it."""
        if live.counts_only:
            for agent in self.cluster.agents:
                agent.next_stats()
        else:
            time.sleep(seconds)

    def hold_streams(self) -> None:
        """With --counts, waits for the attack's drops. Closing its streams earlier would make room."""
        if live.counts_only:
            live.wait_until("the drops are counted", self.has_drops)

    def streams(self, *messages):
        for message in messages:
            self.victim.say(message)

    def sealed_message(self, kind, *fields):
        return self.encode(kind, "--key", wire.KEY, *fields)

    def encode(self, kind, *fields):
        """Returns the bytes of a packet encoded by memberlist-debug-codec."""
        command = [self.programs / "memberlist-debug-codec", "encode", kind, *fields]
        return bytes.fromhex(subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip())

    def stat(self, name):
        return self.victim.stats.get(name, 0)

    def calm_down(self):
        """Waits until no node suspects another. Under ThreadSanitizer on a busy machine, steps that
        normally take a millisecond take seconds, and ten in a row would be no attack on others."""
        self.next_stats()
        live.wait_until("suspicions are refuted", self.cluster.is_calm)

    def next_stats(self):
        """Waits for statistics that include everything up to now."""
        self.victim.next_stats()


@dataclasses.dataclass
class Attack:
    name: str
    act: typing.Callable  # takes the context and may return a remark
    drops: dict = dataclasses.field(default_factory=dict)  # minimum by reason or reason|reason
    peak_mib: float = 24  # maximum of resident memory above the initial value
    kept_mib: float = 16  # resident memory above the initial value, after the attack
    descriptors: int = 8  # more than before, after the attack
    cpu: float = 3.0  # of the victim, in seconds
    may_fail: tuple = ()  # nodes that may be declared failed
    has_strangers: bool = False  # the attack adds members, which may come and fail
    # Longest time without an answer to a ping, in seconds. None: not measured.
    silence: float = None
    settles: float = live.PATIENCE  # seconds after the attack until which its costs may last
    log_mib: float = math.inf  # what the victim logs
    output_mib: float = math.inf  # what it writes to standard output
    # Runs before the measurement and may replace the victim.
    prepare: typing.Callable = lambda context: None
    # Runs after the measurement, before the victim must have its place again.
    finish: typing.Callable = lambda context: None
    own_cluster: bool = False


@dataclasses.dataclass
class Group:
    attacks: list
    sealed: bool = False
    arguments: list = dataclasses.field(default_factory=list)  # for the agents
    limits: list = dataclasses.field(default_factory=list)  # options of prlimit for the agents
    own_clusters: bool = False  # one for each attack
    # With --counts. The timeouts of "wan" are too long for load to matter. Groups that wait for a
    # timeout use a shorter one. None: the group has no such mode.
    counts_profile: str | None = "wan"


# --- bombs ---

def lzw_bombs(context):
    bomb = wire.lzw_bomb(256 * MIB)
    stream = wire.compressed(wire.LZW, bomb)
    packet = wire.compressed(wire.LZW, wire.lzw_bomb(8 * MIB))
    for _ in range(3):
        context.streams(stream)
        context.calm_down()
    for i in range(200):
        context.packet(packet)
        if i % 20 == 19:
            context.calm_down()
    return f"{len(stream)} bytes for 256 MiB on a stream, {len(packet)} for 8 MiB in a packet"


def lz4_bombs(context):
    stream = wire.compressed(wire.LZ4, wire.lz4_bomb(256 * MIB))
    context.streams(stream, stream, stream, wire.compressed(wire.LZ4, wire.lz4_bomb(1000, claimed=2**32 - 1)),
                    wire.compressed(wire.LZ4, wire.lz4_bomb(1000, claimed=40 * MIB)))
    packet = wire.compressed(wire.LZ4, wire.lz4_bomb(8 * MIB))
    for _ in range(200):
        context.packet(packet)
    return f"{len(stream)} bytes for 256 MiB on a stream, {len(packet)} for 8 MiB in a packet"


def nested_compression(context):
    message = wire.ping(1, "nobody")
    for _ in range(20):
        message = wire.compressed(wire.LZW, wire.lzw(message))
    for _ in range(20):
        context.packet(message)
    # Ten compressions of 200 KiB in one packet: each is allowed, but not all together.
    part = wire.compressed(wire.LZW, wire.lzw_bomb(200 * 1024))
    for _ in range(20):
        context.packet(wire.compound([part] * 10))
    bomb = wire.compressed(wire.LZW, wire.lzw_bomb(30 * MIB))
    context.streams(wire.compressed(wire.LZW, wire.lzw(bomb)))
    return f"{len(message)} bytes for 20 levels"


def empty_after_decompression(context):
    nothing = [wire.compressed(wire.LZW, wire.lzw(b"")), wire.compressed(wire.LZ4, struct.pack(">I", 0) + b"\0"),
               wire.compressed(wire.LZW, b""), wire.compressed(wire.LZ4, b"")]
    for _ in range(10):
        for message in nothing:
            context.packet(message)
    context.streams(*nothing)


def lying_seed(name, lie, error, drops):
    return Attack(name, seeds.join_fails(lie, error), drops, prepare=seeds.renew_victim)


def steady(name, act, prepare=Attack.prepare, members=0, **promises):
    """An attack that a node survives without a pause: it answers pings all the time, and releases
    the memory soon, except for the `members` that the attack adds."""
    defaults = {"silence": 0.1, "settles": 10, "peak_mib": 260, "kept_mib": 20 + members * MEMBER_BYTES / MIB,
                "has_strangers": members > 0, "cpu": 15, "log_mib": 2}
    return Attack(name, act, prepare=prepare, **{**defaults, **promises})


GROUPS = {
    "lengths": Group([
        Attack("header counts that promise the moon", lengths.header_counts, {"limit_exceeded": 9}),
        Attack("user-message lengths", lengths.user_lengths, {"limit_exceeded": 5}),
        Attack("length prefixes of 4 GiB in 50 bytes", lengths.four_gib_prefixes, {"truncated": 10}),
        Attack("short version vectors", lengths.short_versions, {"malformed_message": 5}),
        Attack("deep msgpack", lengths.deep_msgpack, {"limit_exceeded": 2}),
        Attack("255-part compounds", lengths.full_compounds,
               {"empty_message": 1000, "malformed_compound": 10, "limit_exceeded": 10}),
        Attack("labels", lengths.labels, {"malformed_label": 3, "label_mismatch": 2}),
    ]),
    "bombs": Group([
        Attack("LZW bombs", lzw_bombs, {"limit_exceeded": 200}),
        Attack("LZ4 bombs", lz4_bombs, {"limit_exceeded": 200}),
        Attack("nothing after decompression", empty_after_decompression, {"malformed_compression": 20, "empty_message": 20}),
        Attack("nested compression", nested_compression, {"nesting_too_deep": 10, "limit_exceeded": 10}),
    ], arguments=["--accept-lz4", "true"]),
    "streams": Group([
        Attack("slow-loris streams", streams.slow_loris, {"timed_out": 50}),
        Attack("2,000 idle connections", streams.idle_connections, {"limit_exceeded": 1000}),
        Attack("connection flood", streams.connection_flood, cpu=5),
        Attack("push/pull flood", streams.push_pull_flood, cpu=6),
    ], counts_profile="lan"),
    "floods": Group([
        Attack("garbage at line rate", floods.garbage_flood, {"unknown_message_type": 1000}, cpu=6),
        Attack("accusations at line rate", floods.accusation_flood, cpu=6),
    ]),
    "members": Group([
        Attack("replayed suspicion", members.replayed_suspicion),
        Attack("replayed alive", members.replayed_alive),
        Attack("replayed user message", members.replayed_user_message),
        Attack("forged leave of the victim", members.forged_leave_of_victim),
        Attack("forged leave of another", members.forged_leave_of_peer),
        Attack("incarnation 2^32-1 about itself", members.highest_about_itself, {"limit_exceeded": 3}),
        Attack("incarnation 2^32-1 about another", members.highest_about_other, {"limit_exceeded": 3}),
    ]),
    "keys": Group([
        Attack("empty plaintext", keys.empty_plaintext, {"decrypt_failed": 2}),
        Attack("without the key", keys.without_the_key,
               {"decrypt_failed": 2, "truncated": 2, "unsupported_encryption": 3, "not_encrypted": 2, "limit_exceeded": 1}),
        Attack("replayed packets", keys.replayed_sealed),
        lying_seed("a seed without the key", seeds.of_no_member, "encryption is configured but remote state is not encrypted",
                   {"not_encrypted": 1}),
        lying_seed("a seed with a message of 4 GiB", seeds.long_ciphertext,
                   "remote node state is larger than limit (4294967295)", {"limit_exceeded": 1}),
    ], sealed=True),
    "bounds": Group([
        Attack("one source takes all streams", bounds.one_source, {"limit_exceeded": 60}, cpu=6),
        Attack("outsiders", bounds.outsiders, {"refused_by_policy": 1000}),
        Attack("incarnations far ahead of itself", bounds.far_ahead_of_itself, {"limit_exceeded": 8}),
        Attack("incarnations far ahead of another", bounds.far_ahead_of_other, {"limit_exceeded": 8}),
    ], arguments=bounds.ARGUMENTS),
    # With 30 s per stream, the bound makes room and not the timeout, even on a slow machine.
    "places": Group([
        # malloc may keep freed memory (docs/platforms.md), so the bound is held_bytes plus some
        # room.
        Attack("messages that never end", streams.half_messages, {"limit_exceeded": 3}, peak_mib=110, kept_mib=110),
        Attack("push/pulls that only begin", bounds.begun_push_pulls, {"limit_exceeded": 120}),
        # The last one, because its members stay.
        Attack("answers of 6 MiB that nobody reads", streams.unread_answers, {"limit_exceeded": 1}, peak_mib=110, kept_mib=110,
               has_strangers=True, prepare=streams.learn_large_members),
    ], arguments=["--profile", "wan", "--compression", "none", "--limit", f"held_bytes={streams.HELD_BYTES}"]),
    "topics": Group([
        Attack("envelopes that lie", topics.lying_envelopes, {"malformed_message": 100}),
        Attack("messages of nobody", topics.unknown_senders, {"unknown_sender": 1500}),
        Attack("numbers far ahead", topics.numbers_far_ahead,
               {"future_broadcast": 100, "stale_broadcast": 75}),
        Attack("questions about numbers", topics.repeated_questions, {"limit_exceeded": 12_000}),
        Attack("a flood of topics", topics.topic_flood, peak_mib=256, kept_mib=256, cpu=10),
        # The last one, because its members stay.
        Attack("stale broadcasts of 10,000 invented members", topics.stale_broadcasts, {"stale_broadcast": 9_000},
               peak_mib=64, kept_mib=32, cpu=10, has_strangers=True, log_mib=0.5),
    ]),
    "seeds": Group([
        lying_seed("a seed with 2^31-1 nodes", seeds.many_nodes, "number of nodes in header (2147483647) exceeds limit",
                   {"limit_exceeded": 1}),
        lying_seed("a seed with 2 GiB of state", seeds.much_state, "user state length (2147483647) exceeds limit",
                   {"limit_exceeded": 1}),
        lying_seed("a seed with a value of 4 GiB", seeds.long_value, "message length (4294967308) exceeds limit",
                   {"limit_exceeded": 1}),
        lying_seed("a seed that answers with an LZW bomb", seeds.bomb, "decompressed message is larger than limit",
                   {"limit_exceeded": 1}),
        lying_seed("a seed that answers with garbage", seeds.say_without_end, "not a memberlist node (its answer began with byte 77)",
                   {"unknown_message_type": 1}),
        lying_seed("a seed that answers byte by byte", seeds.say_slowly, "got no answer in time", {"timed_out": 1}),
        lying_seed("a seed that never answers", seeds.no_answer, "got no answer in time", {}),
        Attack("liars beside an honest seed", seeds.liars_beside_an_honest_one,
               {"limit_exceeded": 1, "unknown_message_type": 1, "timed_out": 1}, prepare=seeds.renew_victim),
    ], counts_profile="lan"),
    "merges": Group([
        steady("one member a million times elsewhere", **merges.million_conflicts(wire.LZW)),
        steady("the same in pieces", **merges.conflicts_in_pieces(wire.LZW, 10_000)),
        steady("400,000 updates of one member", **merges.sends(merges.updates)),
        steady("500,000 suspicions of itself", **merges.sends(merges.suspicions_of_itself)),
        steady("one member suspect and alive 200,000 times", **merges.sends(merges.suspect_and_alive)),
        steady("bursts of 4,080 pings", floods.pings_in_bursts, merges.cause_gossip, has_strangers=True),
        steady("packets of 290 user messages", floods.full_of_messages, output_mib=90),
        steady("packets of 235 updates", floods.full_of_updates),
        steady("250 packets at once", floods.many_at_once, silence=0.25, output_mib=60),
        steady("one address with 24 costly push/pulls", merges.busy_source,
               lambda context: context.streams(merges.push_pull_of(5_000, merges.NEW_MEMBER)), has_strangers=True, cpu=25,
               settles=30),
    ], own_clusters=True, arguments=merges.ARGUMENTS),
    "lz4": Group([
        steady("one member a million times elsewhere, LZ4", **merges.million_conflicts(wire.LZ4)),
        steady("the same in pieces, LZ4", **merges.conflicts_in_pieces(wire.LZ4, 80_000)),
        steady("50,000 members suspected by long names", merges.long_accusers, merges.learn_members, has_strangers=True,
               peak_mib=40, kept_mib=30),
    ], own_clusters=True, arguments=merges.ARGUMENTS + ["--compression", "lz4"]),
    "crowds": Group([
        steady("100,000 new members", **merges.new_members(100_000), members=100_000),
        steady("350,000 new members", **merges.new_members(350_000), members=350_000),
        steady("16,384 colliding names", **collisions.push_pull(16_384), members=16_384),
        steady("32,768 colliding names", **collisions.push_pull(32_768), members=32_768),
        steady("20,000 members that flap", **merges.sends(merges.flapping_members), members=20_000),
        # The victim forgets them after 30 seconds.
        steady("100,000 members that leave again", **merges.sends(merges.departed_members), members=100_000, kept_mib=14,
               settles=60),
        steady("24 push/pulls of 20,000 members at once", **merges.same_members_at_once(), members=20_000),
        steady("32 peers fetch 100,000 members", merges.fetch_large_table, merges.learn_members, has_strangers=True),
    ], own_clusters=True, arguments=merges.ARGUMENTS),
    "million": Group([  # takes minutes
        steady("1,020,000 new members", merges.million_members, members=1_020_000, peak_mib=400, cpu=40),
    ], own_clusters=True, arguments=merges.ARGUMENTS, counts_profile=None),
    "payloads": Group([
        steady("20 MiB of user state, 8 times", **merges.sends(merges.user_state, 8)),
        steady("user messages of 20 MiB, 16 times", **merges.sends(merges.user_message, 16, expects_answer=False)),
        steady("400 MiB of unfinished messages", lambda context: streams.half_messages(context, 40, 10 * MIB),
               drops={"limit_exceeded": 1}, peak_mib=ADDRESS_SPACE),
        steady("an unknown field of 39 million nils", **merges.sends(merges.unknown_field, 4, expects_answer=False),
               drops={"limit_exceeded": 4}),
    ], own_clusters=True, arguments=merges.ARGUMENTS),
    "ciphertexts": Group([
        steady("20 MiB without the key, 4 times", **merges.sends(merges.ciphertext, 4), drops={"decrypt_failed": 4}),
    ], sealed=True, arguments=merges.ARGUMENTS),
    # In one cluster, so the members that one attack adds are still there in the next.
    "serf": Group([
        # No silence is measured, because the answers to those pings would use up the gossip that it
        # reads.
        Attack("a forged vote about its name", serf.forged_vote, has_strangers=True),
        Attack("a name that the peers were made to forget", serf.stolen_name, has_strangers=True, may_fail=("victim",)),
        steady("a question with lists within lists", serf.nested_question, has_strangers=True),
        steady("255 queries with 255 relays each in one packet", serf.queries_with_relays, has_strangers=True),
        steady("60 costly expressions in one query", serf.costly_expressions, has_strangers=True),
        steady("a state with 20 million values", **merges.sends(serf.lists_of_nils), has_strangers=True),
        steady("user events that wait to be coalesced", serf.events_to_coalesce, serf.leave_victim_alone,
               finish=serf.join_again, own_cluster=True, has_strangers=True, peak_mib=40, kept_mib=40),
        steady("65,000 new members, 5,000 of them with 250 tags", **merges.sends(serf.many_members), has_strangers=True,
               peak_mib=200, kept_mib=150),
        steady("a list of these members", serf.list_members, has_strangers=True, peak_mib=100, kept_mib=50, output_mib=70),
    ], arguments=serf.ARGUMENTS, counts_profile="lan"),
    "text": Group([
        steady("names of 250 KB in pings", text.long_names_in_packets),
        steady("a name of 39 MB in a ping on a stream", text.long_name_on_stream),
        steady("accusers of 250 KB", text.long_accusers),
        steady("topic messages of 20 MB", text.long_payloads),
        steady("the same while nobody reads the output", text.unread_payloads),
        steady("a seed with an error of 39 MB", seeds.join_fails(text.long_error, "larger than limit"), text.prepare_error),
    ], own_clusters=True, arguments=merges.ARGUMENTS),
    "logs": Group([
        steady("a log on a full disk", text.long_names_in_packets, text.log_to_full_disk),
        steady("a log that nobody reads", text.long_names_in_packets, text.log_to_nobody),
        steady("a log to a closed pipe", text.long_names_in_packets, text.log_to_closed_pipe),
    ], own_clusters=True),
    "versions": Group([
        steady("ghosts with odd versions", forgeries.odd_versions, has_strangers=True),
    ], arguments=forgeries.ARGUMENTS),
    # These check that nothing happens for a time.
    "healing": Group([
        steady("members that never were, and a dead one's address", forgeries.taken_addresses, has_strangers=True,
               may_fail=("peer-2",)),
        steady("a dead member's address in another cluster", forgeries.other_cluster, may_fail=("peer-2",)),
    ], own_clusters=True, counts_profile=None),
    "descriptors": Group([
        steady("more connections than descriptors", streams.few_descriptors, descriptors=40),
    ], arguments=["--profile", "wan"], limits=[f"--nofile={streams.FEW_DESCRIPTORS}"]),
    "names": Group([
        Attack("a name taken without the key", names.without_the_key, {"unsupported_encryption": 100}),
        Attack("a second node of one name leaves", names.second_leaves),
        Attack("a name taken with the key", names.with_the_key, {"refused_by_policy": 1}, may_fail=(names.STOLEN,)),
    ], sealed=True, counts_profile="local"),
    # Nodes that left are remembered for a minute, long enough for a slow machine.
    "replays": Group([
        Attack("a recorded join", replays.of_one_known),
    ], sealed=True, arguments=["--profile", "wan"]),
    "ghosts": Group([
        Attack("a recorded join of a node that was forgotten", replays.of_one_forgotten, may_fail=(replays.GUEST,)),
        Attack("a recorded join of a node that moved", replays.of_one_that_moved, may_fail=(replays.NOMAD,)),
    ], sealed=True, counts_profile="local"),
    "outsiders": Group([
        Attack("an outsider without a key", outsiders.refused(key=None), {"truncated": 20}),
        Attack("an outsider with another key", outsiders.refused(key=outsiders.OTHER_KEY), {"decrypt_failed": 20}),
        Attack("an outsider without a label", outsiders.refused(label=None), {"label_mismatch": 20}),
        Attack("an outsider with another label", outsiders.refused(label="green"), {"label_mismatch": 20}),
        Attack("an outsider from elsewhere", outsiders.refused(host=outsiders.NOT_ALLOWED), {"refused_by_policy": 20}),
        Attack("the same one, with nothing wrong, gets in", outsiders.gets_in),
    ], sealed=True, arguments=outsiders.ARGUMENTS),
}
