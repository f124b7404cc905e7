"""The row about the processor time of joins and of reliable messages."""
import asyncio
import collections
import contextlib
import random
import socket
import time

import kernel
from calls import running, sample
from nodes import NETWORKS, PORT, PROGRAMS, Cluster, Failed, Node, wait_until
from peers import printed_packet
from plan import Bench, figure
from single import KEY, NODE_CORE, SENDER_CORE

JOIN_TRIES = 20
CHANGE_PAUSE_SECONDS = 0.002
MESSAGE_BYTES = 64 * 1024
BATCH_MESSAGES = 25


def encoded(bench: Bench, *arguments: object) -> bytes:
    return printed_packet(bench.programs / "memberlist-debug-codec", "encode", *map(str, arguments), "--compress", "--key", KEY)


def host(member: int) -> str:
    """No cluster uses these addresses."""
    return f"127.255.{member // 250}.{member % 250 + 1}"


def metadata(member: int) -> str:
    return f"role:storage;zone:europe-{member % 3};version:1.24.{member % 7};id:{random.Random(member).randbytes(10).hex()}"[:64]


def push_pull(bench: Bench, members: range, *flags: str) -> bytes:
    return encoded(bench, "push-pull", "--join", *flags,
                   *(f"--member=Name=member-{i:05},Addr={host(i)},Port={PORT},Incarnation=1,Meta={metadata(i)}" for i in members))


def change(bench: Bench, member: int) -> bytes:
    """Returns a packet in which a member leaves, or gets metadata of another length."""
    name = f"member-{member:05}"
    fields = ("dead", "--from", name) if member % 2 else ("alive", "--addr", host(member), "--port", PORT, "--meta", metadata(member) + ";draining")
    return encoded(bench, *fields, "--node", name, "--incarnation", 2)


async def join(seed: Node, source: str, request: bytes, reply_bytes_min: int) -> int:
    """Returns the number of tries. A short reply is an error message."""
    for tries in range(1, JOIN_TRIES + 1):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            reader, writer = await asyncio.open_connection(seed.host, PORT, local_addr=(source, 0))
            with contextlib.closing(writer):
                writer.write(request)
                size = int.from_bytes((await reader.readexactly(5))[1:], "big")
                if len(await reader.readexactly(size)) >= reply_bytes_min:
                    return tries
        await asyncio.sleep(1)
    raise Failed(f"{PROGRAMS[seed.kind]} has refused a join {JOIN_TRIES} times")


async def join_together(seed: Node, joins: dict[str, bytes], changes: list[bytes], reply_bytes_min: int) -> list[int]:
    tries = asyncio.gather(*(join(seed, source, request, reply_bytes_min) for source, request in joins.items()))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for packet in changes:
            await asyncio.sleep(CHANGE_PAUSE_SECONDS)
            sender.sendto(packet, (seed.host, PORT))
    return await tries


def seed_round(bench: Bench, kind: str, table: bytes, joins: dict[str, bytes], changes: list[bytes]) -> tuple[float, int]:
    """Returns a new seed's milliseconds per join, and how many joins it has served at the first try."""
    with Cluster(bench, kind, core=NODE_CORE, arguments=["--encrypt", KEY]) as cluster:
        seed, = cluster.grow(1)
        asyncio.run(join(seed, host(0), table, 0))
        wait_until("the seed lists all members", lambda: seed.members() > bench.plan.seed[0], 30)
        before = seed.cpu_seconds()
        tries = asyncio.run(join_together(seed, joins, changes, len(table) // 2))
        time.sleep(0.1)  # a seed merges after it has replied
        return 1000 * (seed.cpu_seconds() - before) / len(joins), tries.count(1)


def reliable_round(bench: Bench, kind: str) -> float:
    """Returns the milliseconds per message of both ends."""
    arguments = (KEY, MESSAGE_BYTES, f"127.{next(NETWORKS)}.0.1", PORT)
    with (running(bench, kind, NODE_CORE, "receive", *arguments) as receiver,
          running(bench, kind, SENDER_CORE, "send", *arguments, BATCH_MESSAGES) as sender):
        def send_batch() -> float:
            counts = sample(sender)
            sent = counts.succeeded + counts.failed
            wait_until(f"{sent} reliable messages arrive", lambda: sample(receiver).succeeded == sent, 10)
            return kernel.cpu_seconds(sender.pid) + kernel.cpu_seconds(receiver.pid)
        totals = [send_batch() for _ in range(bench.plan.reliable_batches + 1)]
    return 1000 * (totals[-1] - totals[0]) / bench.plan.reliable_batches / BATCH_MESSAGES


def measure_streams(bench: Bench) -> dict[str, dict]:
    """Measures each case with new processes, C++ and Go in turn."""
    members, joiners, rounds = bench.plan.seed
    table = push_pull(bench, range(members))
    joins = {host(i): push_pull(bench, range(i, i + 1)) for i in range(members, members + joiners)}
    changes = [change(bench, i) for i in random.Random(0).sample(range(members), joiners)]
    values = collections.defaultdict(list)
    for kind in [*PROGRAMS] * rounds:
        for name, packets in (("join", []), ("changing", changes)):
            milliseconds, served = seed_round(bench, kind, table, joins, packets)
            values[kind, name, "ms"].append(milliseconds)
            values[kind, f"{name}, first try", ""].append(served)
        values[kind, "reliable", "ms"].append(reliable_round(bench, kind))
    figures = {kind: {"streams": {}} for kind in PROGRAMS}
    for (kind, name, unit), measured in values.items():
        figures[kind]["streams"][name] = figure(unit, measured)
    return figures
