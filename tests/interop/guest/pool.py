"""What the parts about Serf and Consul share: both programs keep their members in a Serf pool."""

import re
import signal
import time
from abc import ABC, abstractmethod
from collections import Counter
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from harness import (
    ADDED,
    MESSAGES,
    Figure,
    Run,
    SentBytes,
    compare_bytes,
    count_warnings,
    side_by_side,
)

# A --consul agent asks a server whether it is listed 5 s after its start, and then every minute.
# The first question comes while the cluster settles, and the second while it is idle.
SETTLE_SECONDS = 7
IDLE_SECONDS = 53
PUSH_PULL_SECONDS = 30
RPC_OFFSET = 2000  # from a Consul server's gossip port to the one for its clients' requests
# Among eight Go members, too, gossip misses a node with about one event in a hundred.
MISSED_BY_CHANCE = 3


def name_of(port: int) -> str:
    """Names have the same length in both clusters, because pings contain them."""
    return f"node-{port}"


class GoNode(ABC):
    """A Go agent. Only the two original members have a handler, which appends to `handled`."""

    def __init__(self, run: Run, port: int, seeds: list[int], has_handler: bool) -> None:
        self.run = run
        self.port = port
        self.handled = run.folder / f"{port}.handled"
        self.handled.touch()
        self.log = run.start(name_of(port), self.command(seeds, self.handled if has_handler else None))

    @staticmethod
    @abstractmethod
    def agent_flags(run: Run, port: int) -> list[str]:
        """Returns the options that make memberlist-agent a member of this program's cluster."""

    @abstractmethod
    def command(self, seeds: list[int], handled: Path | None) -> list[str]: ...

    @abstractmethod
    def is_ready(self) -> bool: ...

    @abstractmethod
    def fire(self, event: str) -> None: ...

    @abstractmethod
    def handler_runs(self) -> list[str]:
        """Returns "KIND NAME" for each event or member that the handler was given."""

    def logged(self, change: str) -> list[str]:
        """Returns the members for which Serf has logged this change, a regular expression."""
        return re.findall(rf"EventMember(?:{change}): (\S+)", self.log.read_text(errors="replace"))


@dataclass
class Traffic:
    """Totals at one moment. The lists have an item for each original member."""

    seconds: float
    packet_bytes: list[int]
    rpc_bytes: list[int]
    stream_bytes: list[int]
    all_stream_bytes: int  # that any member has answered with
    streams: int  # between any two members


@dataclass
class Outcome:
    settled: Traffic
    after_events: Traffic
    after_idle: Traffic
    after_leaves: Traffic
    late: int
    extra_runs: int
    failed: int
    warnings: int

    def event_bytes(self) -> int:
        return sum(self.after_events.packet_bytes) - sum(self.settled.packet_bytes)

    def idle_bytes(self, node: int) -> int:
        """Includes a Consul server's RPC: Go clients ask it there, and agents in packets."""
        start, end = self.after_events, self.after_idle
        return end.packet_bytes[node] + end.rpc_bytes[node] - start.packet_bytes[node] - start.rpc_bytes[node]

    def all_bytes(self) -> int:
        """After the joins, streams go to random members. So both nodes count with their even share."""
        joined, end = self.settled, self.after_leaves
        share = (end.all_stream_bytes - joined.all_stream_bytes) * 2 // (2 + ADDED)
        return sum(end.packet_bytes + end.rpc_bytes + joined.stream_bytes) + share

    def streams_between(self) -> int:
        return self.after_idle.streams - self.settled.streams

    def leave_streams(self) -> int:
        return self.after_leaves.streams - self.after_idle.streams


def wait_for_change(run: Run, nodes: list[GoNode], change: str, port: int) -> None:
    name = name_of(port)
    run.wait_until(f"{name} is logged with {change}", lambda: all(name in n.logged(change) for n in nodes))


def count_extra_runs(node: GoNode, ports: range) -> int:
    """Counts all but one run for each event, join and leave. Totals would depend on timing."""
    expected = [f"user event-{number}" for number in range(MESSAGES)]
    expected += [f"member-{change} {name_of(port)}" for change in ("join", "leave") for port in ports]
    return (Counter(node.handler_runs()) - Counter(expected)).total()


def measure_cluster(run: Run, kind: type[GoNode], sent: SentBytes, port: int, has_agents: bool) -> Outcome:
    ports = range(port, port + 2 + ADDED)
    seeds, added = list(ports[:2]), ports[2:]
    originals: list[GoNode] = []
    began = time.monotonic()
    for seed in seeds:
        originals.append(kind(run, seed, [node.port for node in originals], has_handler=True))
        run.wait_until(f"{name_of(seed)} is ready", originals[-1].is_ready)
    first, second = originals

    def traffic() -> Traffic:
        return Traffic(
            seconds=time.monotonic() - began,
            packet_bytes=[sent.of(seed)[0] for seed in seeds],
            rpc_bytes=[sent.of(seed + RPC_OFFSET)[1] for seed in seeds],
            stream_bytes=[sent.of(seed)[1] for seed in seeds],
            all_stream_bytes=sum(sent.of(any_port)[1] for any_port in ports),
            streams=sent.streams_to(ports),
        )

    def fire(number: int) -> str:
        first.fire(f"event-{number}")
        return f"user event-{number}"

    warnings_at_start = sum(count_warnings(node.log) for node in originals)
    for other in added:
        if has_agents:
            run.start_agent(name_of(other), other, seeds, kind.agent_flags(run, other))
        else:
            kind(run, other, seeds, has_handler=False)
        wait_for_change(run, originals, "Join", other)
    run.pause(SETTLE_SECONDS)
    settled = traffic()
    late = run.count_late(0.25, fire, lambda event: event in second.handler_runs())
    after_events = traffic()
    run.pause(IDLE_SECONDS)
    after_idle = traffic()
    for other in added:
        run.processes[name_of(other)].send_signal(signal.SIGINT)
        run.pause(1)
    for other in added:
        wait_for_change(run, originals, "Leave|Failed", other)
    run.pause(4)  # Serf holds member events back for up to 3 s, and probes may be under way
    return Outcome(
        settled=settled,
        after_events=after_events,
        after_idle=after_idle,
        after_leaves=traffic(),
        late=late,
        extra_runs=sum(count_extra_runs(node, ports) for node in originals),
        failed=sum(len(node.logged("Failed")) for node in originals),
        warnings=sum(count_warnings(node.log) for node in originals) - warnings_at_start,
    )


def compare(run: Run, kind: type[GoNode]) -> list[Figure]:
    go, cpp = side_by_side(partial(measure_cluster, run, kind))
    if go.late == MESSAGES:
        raise OSError("no event reached the handler in the Go cluster")
    # Push/pulls come at random times, so the limit on their number is the most that Go members
    # could make. The leaves take less than one interval.
    push_pulls_max = (2 + ADDED) * int(cpp.after_idle.seconds // PUSH_PULL_SECONDS)
    # An ack may lack the proof of a join now and then, but not for each agent.
    join_streams_max = go.settled.streams + ADDED - 1
    return [
        Figure(f"late or lost events, of {MESSAGES}", go.late, cpp.late, go.late + MISSED_BY_CHANCE),
        Figure("extra handler runs", go.extra_runs, cpp.extra_runs, go.extra_runs),
        Figure("members shown as failed", go.failed, cpp.failed, go.failed),
        Figure("warnings", go.warnings, cpp.warnings, go.warnings),
        compare_bytes("bytes that both nodes send during the events", go.event_bytes(), cpp.event_bytes()),
        compare_bytes("bytes that the idle first node sends", go.idle_bytes(0), cpp.idle_bytes(0)),
        compare_bytes("bytes that the idle second node sends", go.idle_bytes(1), cpp.idle_bytes(1)),
        compare_bytes("bytes that both nodes send in the whole run", go.all_bytes(), cpp.all_bytes()),
        Figure("streams during the joins", go.settled.streams, cpp.settled.streams, join_streams_max),
        Figure("streams until the leaves", go.streams_between(), cpp.streams_between(), push_pulls_max),
        Figure("streams during the leaves", go.leave_streams(), cpp.leave_streams(), 2 + ADDED),
        Figure("bytes answered on streams", *(sum(side.after_leaves.stream_bytes) for side in (go, cpp))),
    ]
