"""Rows about whole clusters: idle ones of different sizes, one that changes, and a large one."""
import datetime
import os
import signal
import time

import kernel
from nodes import Cluster, Failed, wait_until
from plan import figure

LOAD_MAX = 0.8  # share of all cores that idle nodes may need
MEMORY_RESERVE = 0.25  # share of the memory that was available before a large cluster started
# Each node's first push/pull comes within this time, however rare the later ones are.
FIRST_PUSH_PULL_SECONDS = 60
RARE_PUSH_PULLS_FROM = 300  # nodes


def measure_sizes(bench, kind):
    """Measures growing clusters of idle nodes, as far as the machine carries them."""
    sizes, load = {}, 0
    for size, seconds in bench.plan.sizes:
        if load * size > LOAD_MAX * os.cpu_count():
            return {kind: {"sizes": sizes, "stop": f"{size:,} nodes, which would need {load * size:.1f} cores"}}
        try:
            sizes[str(size)], load = measure_idle(bench, kind, size, seconds)
        except Failed as failure:
            if not sizes:
                raise
            return {kind: {"sizes": sizes, "stop": f"{size:,} nodes ({failure})"}}
    return {kind: {"sizes": sizes}}


def measure_idle(bench, kind, size, seconds):
    """Returns the figures of one cluster, and the load of a node as a share of a core."""
    with Cluster(bench, kind) as cluster:
        nodes = cluster.grow(size)
        cluster.wait_until_calm()
        time.sleep(FIRST_PUSH_PULL_SECONDS if size >= RARE_PUSH_PULLS_FROM else 0)
        cpu, sent, start = [node.cpu_seconds() for node in nodes], kernel.sent_bytes(), time.monotonic()
        time.sleep(seconds)
        seconds = time.monotonic() - start
        sent = (kernel.sent_bytes() - sent) / size / seconds
        shares = [(node.cpu_seconds() - before) / seconds for node, before in zip(nodes, cpu)]
        memory = [node.memory_mb() for node in nodes]
    return {"cpu": figure("µs", [share * 1e6 for share in shares]), "cpu per minute": figure("ms", [share * 60e3 for share in shares]),
            "bytes": figure("B", [sent]), "memory": figure("MB", memory)}, sum(shares) / size


def measure_changes(bench, column, kinds):
    """Measures how long it takes until all nodes know a change, and what they send meanwhile."""
    count = bench.plan.changes
    with Cluster(bench, *kinds) as cluster:
        nodes = list(cluster.grow(bench.plan.changing))
        cluster.wait_until_calm()
        sent, start = kernel.sent_bytes(), time.monotonic()
        changes = make_changes(cluster, leaving=nodes[-2 * count:-count], failing=nodes[-count:])
        time.sleep(max(0, start + bench.plan.changes_seconds - time.monotonic()))
        sent = (kernel.sent_bytes() - sent) / len(nodes) / (time.monotonic() - start)
        wait_until("all nodes know all changes", lambda: all(changes.keys() <= node.event_times().keys() for node in nodes[:-2 * count]), 60)
        times = [node.event_times() for node in nodes[:-2 * count]]
    delays = {"join": [], "leave": [], "failed": []}
    for (event, name), since in changes.items():
        last = datetime.datetime.fromisoformat(max(seen[event, name] for seen in times))
        delays[event].append((last - since).total_seconds())
    return {column: {event: figure("s", seconds) for event, seconds in delays.items()} | {"bytes": figure("B", [sent])}}


def make_changes(cluster, leaving, failing):
    """Makes one change after the other. Returns {(event, node): time}: what the other nodes should
    report."""
    changes, pause = {}, cluster.bench.plan.pause
    for _ in leaving:
        since = now()
        changes["join", cluster.start().name] = since
        time.sleep(pause)
        cluster.nodes[-1].clamp_if_listening()
    for event, nodes, number in (("leave", leaving, signal.SIGTERM), ("failed", failing, signal.SIGKILL)):
        for node in nodes:
            changes[event, node.name] = now()
            node.process.send_signal(number)
            time.sleep(pause)
    return changes


def now():
    return datetime.datetime.now(datetime.timezone.utc)


def measure_many(bench):
    """Measures a cluster that is large for one machine. It ends early if the nodes would use up
    the memory."""
    reserve = MEMORY_RESERVE * kernel.available_memory_mb()
    with Cluster(bench, "C++") as cluster:
        nodes = cluster.start_together(bench.plan.many)
        start = time.monotonic()
        while time.monotonic() < start + bench.plan.many_seconds and kernel.available_memory_mb() > reserve:
            for node in nodes:
                node.clamp_if_listening()
            time.sleep(0.1)
        for node in nodes:
            node.process.send_signal(signal.SIGSTOP)
        seconds = time.monotonic() - start
        listed = [node.members() for node in nodes]
        suspicions = sum(node.failed_probes() for node in nodes)
        memory = sum(node.memory_mb() for node in nodes) / 1000
    return {"C++": {"many": {"seconds": figure("s", [seconds]),
                             "memory": figure("GB", [memory]), "listed": figure("", [sum(listed) / len(nodes)]),
                             "suspicions": figure("", [suspicions]), "informed": figure("", [listed.count(len(nodes))])}}}
