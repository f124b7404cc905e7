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


def write(node: Node, lines: str) -> None:
    node.process.stdin.write(lines.encode())
    node.process.stdin.flush()


def set_entries(node: Node, numbers: Iterable[int]) -> None:
    lines = (f"service-{number:05} {random.Random(number).randbytes(16).hex()}\n" for number in numbers)
    write(node, "".join(lines))


def wait_for_entries(nodes: list[Node], entries: int) -> float:
    """Returns the Unix time at which the last of the nodes had that many."""
    def report(node: Node) -> re.Match[bytes] | None:
        node.check_running()
        node.clamp_if_listening()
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
    quiet = {"change": figure("ms", change_ms), "newcomer": figure("ms", newcomer_ms), "bytes": figure("B", [rate])}
    return {"tables": quiet | measure_steady_writes(bench, kind)}


def write_numbered(node: Node, key: str, number: int) -> None:
    write(node, f"{key} {number:08}{random.randbytes(12).hex()}\n")


def arrivals(node: Node) -> dict[int, float]:
    """Returns the Unix time at which the node saw each number of the key `timed`. It may have skipped some."""
    node.check_running()
    found = re.findall(rb'"timed":"(\d{8})\w*","unix_us":(\d+)}', node.events.read_bytes())
    return {int(number): int(unix_us) / 1e6 for number, unix_us in found}


def wait_for_number(nodes: list[Node], number: int) -> None:
    wait_until(f"all nodes have write {number}", lambda: all(number in arrivals(node) for node in nodes), 30)


def write_steadily(nodes: list[Node], numbers: range, per_second: int) -> dict[int, float]:
    """Lets each node write each number, in random order. Returns the Unix times of the first node's writes."""
    written = {}
    due = time.monotonic()
    for number in numbers:
        for node in random.sample(nodes, len(nodes)):
            due += 1 / per_second / len(nodes)
            time.sleep(max(0, due - time.monotonic()))
            if node is nodes[0]:
                written[number] = time.time()
            write_numbered(node, "timed" if node is nodes[0] else "load", number)
    return written


def measure_steady_writes(bench: Bench, kind: str) -> dict[str, dict]:
    size, seconds = bench.plan.steady_writes
    figures = {}
    with Cluster(bench, kind, stdin=subprocess.PIPE, arguments=["--report-from", str(10**9)]) as cluster:
        nodes = cluster.grow(size)
        last = max(write_steadily(nodes, range(1 + seconds // 3), 1))  # until the joins are over
        wait_for_number(nodes, last)
        for per_second in (1, 10):
            before, began = kernel.sent_bytes(), time.monotonic()
            written = write_steadily(nodes, range(last + 1, last + 1 + seconds * per_second), per_second)
            figures[f"bytes at {per_second}"] = figure("B", [(kernel.sent_bytes() - before) / size / (time.monotonic() - began)])
            last = max(written)
            wait_for_number(nodes, last)
            seen = [arrivals(node) for node in nodes]
            delays = [max(min(at for later, at in times.items() if later >= number) for times in seen) - since
                      for number, since in written.items()]
            figures[f"change at {per_second}"] = figure("ms", [1000 * delay for delay in delays])
    return figures


def measure_tables(bench: Bench) -> dict[str, dict]:
    """Measures one cluster after the other, because the kernel counts their traffic together."""
    seconds = bench.plan.push_pull_seconds
    # Our push/pulls begin after one interval, and the next holds one of each node.
    # Chitchat's rounds are all alike.
    figures = {"C++": measure_cluster(bench, "tables", rest_from=seconds, rest_seconds=seconds)}
    if (bench.programs / TABLE_PROGRAMS["chitchat"]).exists():
        figures["chitchat"] = measure_cluster(bench, "chitchat", rest_from=0, rest_seconds=min(3, seconds))
    return figures
