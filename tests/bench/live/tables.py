"""The row about replicated tables, with the crate chitchat as the baseline."""
import random
import re
import subprocess
import time
from collections.abc import Iterable

import kernel
from nodes import TABLE_PROGRAMS, Cluster, Node, wait_until
from plan import Bench, figure

GOSSIP_SECONDS = 0.2


def pause(intervals: int) -> None:
    """Waits for whole gossip intervals and a random part of one, so that nothing is in step with the nodes' timers."""
    time.sleep((intervals + random.random()) * GOSSIP_SECONDS)


def set_entries(node: Node, numbers: Iterable[int]) -> None:
    lines = (f"service-{number:05} {random.Random(number).randbytes(16).hex()}\n" for number in numbers)
    node.process.stdin.write("".join(lines).encode())
    node.process.stdin.flush()


def wait_for_entries(nodes: list[Node], entries: int) -> float:
    """Returns the Unix time at which the last of the nodes had that many."""
    def report(node: Node) -> re.Match[bytes] | None:
        node.check_running()
        return re.search(rb'"entries":%d,"unix_us":(\d+)}' % entries, node.events.read_bytes())
    wait_until(f"{TABLE_PROGRAMS[nodes[0].kind]} has {entries} entries", lambda: all(map(report, nodes)), 30)
    return max(int(report(node)[1]) for node in nodes) / 1e6


def measure_cluster(bench: Bench, kind: str, rest_from: float, rest_seconds: float) -> dict[str, dict]:
    size, entries, changes, newcomers = bench.plan.tables
    initial = entries - changes
    change_ms, newcomer_ms = [], []
    with Cluster(bench, kind, stdin=subprocess.PIPE, arguments=["--report-from", str(initial)]) as cluster:
        for count in range(size):
            nodes = cluster.grow(count + 1)
            pause(0)
        started = time.monotonic()
        for i, node in enumerate(nodes):
            set_entries(node, range(i, initial, size))
        wait_for_entries(nodes, initial)
        pause(5)
        for number in range(initial, entries):
            since = time.time()
            set_entries(nodes[number % size], [number])
            change_ms.append(1000 * (wait_for_entries(nodes, number + 1) - since))
            pause(0)
        time.sleep(max(1, started + rest_from - time.monotonic()))
        before = kernel.sent_bytes()
        time.sleep(rest_seconds)
        rate = (kernel.sent_bytes() - before) / size / rest_seconds
        for _ in range(newcomers):
            since = time.time()
            newcomer_ms.append(1000 * (wait_for_entries([cluster.start()], entries) - since))
            pause(1)
    return {"tables": {"change": figure("ms", change_ms), "newcomer": figure("ms", newcomer_ms), "bytes": figure("B", [rate])}}


def measure_tables(bench: Bench) -> dict[str, dict]:
    """Measures one cluster after the other, because the kernel counts their traffic together."""
    seconds = bench.plan.push_pull_seconds
    # Our push/pulls begin after one interval, and the next holds one of each node.
    # Chitchat's rounds are all alike.
    figures = {"C++": measure_cluster(bench, "tables", rest_from=seconds, rest_seconds=seconds)}
    if (bench.programs / TABLE_PROGRAMS["chitchat"]).exists():
        figures["chitchat"] = measure_cluster(bench, "chitchat", rest_from=0, rest_seconds=min(3, seconds))
    return figures
