"""The row about the time until all nodes know of a host that has fallen silent."""
import contextlib
import dataclasses
import random
import signal
import time

from clusters import now
from detection import seconds_until_known
from nodes import Cluster, wait_until
from plan import Bench, figure

COLUMNS = {"C++, fast": ("C++", "fast"), "Go": ("Go", "lan"), "Go, fast": ("Go", "fast")}


def measure_losses(bench: Bench, kind: str, count: int, size: int, losses: int) -> list[float]:
    """Stops `losses` processes in each of `count` clusters. Their ports stay open, so nothing is refused."""
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(Cluster(bench, kind)) for _ in range(count)]
        for cluster in clusters:
            for members in range(1, size + 1):
                cluster.grow(members)
        wait_until("all nodes list each other", lambda: all(node.members() == size for one in clusters for node in one.nodes), 180)
        time.sleep(bench.plan.detection_idle_seconds)
        stops = {cluster: {} for cluster in clusters}
        for cluster in clusters * losses:
            time.sleep(0.5 + random.random())
            victim = cluster.nodes[-1 - len(stops[cluster])]
            stops[cluster][victim.name] = now()
            victim.process.send_signal(signal.SIGSTOP)
        return [delay for cluster in clusters for delay in seconds_until_known(cluster, stops[cluster])]


def measure_lost_hosts(bench: Bench) -> dict[str, dict]:
    small, large, losses = bench.plan.lost_hosts
    figures = {}
    for column, (kind, profile) in COLUMNS.items():
        tuned = dataclasses.replace(bench, plan=dataclasses.replace(bench.plan, profile=profile))
        figures[column] = {"lost": {"small": figure("s", measure_losses(tuned, kind, losses, small, 1)),
                                    "large": figure("s", measure_losses(tuned, kind, 1, large, losses))}}
    return figures
