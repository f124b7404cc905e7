"""The row about keeping up with a large Serf pool: loops over all members, and a join and many failures with a snapshot file."""

import contextlib
import time
from pathlib import Path
from typing import NamedTuple

import kernel
from lookups import Command, Figures, compare, start_pool
from nodes import Failed, wait_until
from payloads import Contestant, Program, Work
from plan import Bench, figure
from single import NODE_CORE

SUM_PER_MEMBER = len("web")  # a loop adds up the roles of the living members
FAILING_SHARE = 5  # one in so many members fails; the same in interop/rpc-peer/pool.go


class Step(NamedTuple):
    """What a join or the failures have cost, and how many of the pool's members they have brought to the channel and the file."""
    cpu_seconds: float
    events: int
    lines: int


def commands(bench: Bench, task: str) -> dict[str, Command]:
    return {"C++": [bench.programs / "live_lookups", task], "Go": [bench.programs / "rpc-peer", "payloads", task]}


class Looper(Contestant):
    """A guest that loops over the members of its own pool."""

    def start(self) -> None:
        self.pool, host = start_pool(self.stack, self.bench, "changing-pool")
        self.programs.append(self.launch("caller", host, NODE_CORE))


class ChangeLooper(Looper):
    """Before each loop, the pool adds a letter to one member's role. Only a loop that sees it counts."""
    changes = 0

    def operate(self, count: int) -> int:
        right = 0
        for _ in range(count):
            self.changes += self.pool.operate(1)
            right += super().operate(1) == SUM_PER_MEMBER * self.bench.plan.guest_members + self.changes
        return right


def settled_cpu_seconds(bench: Bench, guest: Program, living: int) -> float:
    """Waits until the guest has the news, and leaves it time for its events, its file and its garbage."""
    wait_until(f"{guest.name} has {living} living members", lambda: guest.operate(1) == living, 10)
    time.sleep(bench.plan.settle_seconds)
    return float(kernel.cpu_seconds(guest.process.pid))


def count_lines(snapshot: Path, kind: str) -> int:
    """Returns how many of the pool's members have a line of this kind."""
    return len({line.split()[1] for line in snapshot.read_text().splitlines() if line.startswith(f"{kind}: member-")})


def join_and_lose_members(bench: Bench, column: str, command: Command) -> dict[str, Step]:
    """Runs a new guest in a new pool."""
    members = bench.plan.guest_members
    failures = members // FAILING_SHARE
    snapshot = bench.folder / "snapshot"
    snapshot.unlink(missing_ok=True)
    with contextlib.ExitStack() as stack:
        pool, host = start_pool(stack, bench, "failing-pool")
        (bench.folder / "payload").write_text(str(snapshot))
        guest = Program(stack, bench, command, "caller", host, NODE_CORE)
        joined = settled_cpu_seconds(bench, guest, members + 1)
        pool.operate(1)
        failed = settled_cpu_seconds(bench, guest, members + 1 - failures)
        guest.finish()  # Go keeps its last lines in a buffer until then
        joins = guest.result() - 1  # without its own
        steps = {"join": Step(joined, joins, count_lines(snapshot, "alive")),
                 "failures": Step(failed - joined, guest.result(), count_lines(snapshot, "not-alive"))}
    for step, expected in zip(steps.values(), (members, failures), strict=True):
        # With a snapshot, Go's Serf drops the events and lines that overflow its inner queues.
        least = 1 if column == "Go" else expected
        if not (least <= step.events <= expected and least <= step.lines <= expected):
            raise Failed(f"{guest.name} has {step.events} events and {step.lines} lines for {expected} members")
    return steps


def measure_snapshots(bench: Bench) -> dict[str, Figures]:
    guests = commands(bench, "record")
    rounds, _ = bench.plan.payloads
    turns = [{column: join_and_lose_members(bench, column, command) for column, command in guests.items()} for _ in range(rounds)]
    return {step: {column: {"cpu": figure("ms", [1000 * turn[column][step].cpu_seconds for turn in turns]),
                            "ratio": figure("", [turn[column][step].cpu_seconds / turn["Go"][step].cpu_seconds for turn in turns]),
                            "events": figure("", [turn[column][step].events for turn in turns]),
                            "lines": figure("", [turn[column][step].lines for turn in turns])} for column in guests}
            for step in ("join", "failures")}


def measure_membership(bench: Bench) -> dict[str, dict[str, Figures]]:
    loop = Work("loop", "loop", b"", SUM_PER_MEMBER * bench.plan.guest_members)
    changed = Work("loop after a change", "changed-loop", b"", 1)
    rows = {work.name: compare(bench, kind, work, commands(bench, work.task)) for kind, work in ((Looper, loop), (ChangeLooper, changed))}
    rows |= measure_snapshots(bench)
    return {column: {"membership": {name: row[column] for name, row in rows.items()}} for column in ("C++", "Go")}
