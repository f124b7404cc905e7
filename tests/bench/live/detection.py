"""The row about the time until all nodes know of a killed process."""
import contextlib
import datetime
import itertools
import random
import time
from collections.abc import Iterator

from clusters import now
from nodes import Cluster, Failed, Node, wait_until
from plan import Bench, figure

COLUMNS = {"C++": ("C++",), "Go": ("Go",), "mixed": ("C++", "Go")}
START_PAUSE_SECONDS = 0.04
LATE_SECONDS_MAX = 15

Groups = dict[str, list[Cluster]]  # by column


def at_random_times(clusters: list[Cluster], turns: int, turn_seconds: float) -> Iterator[Cluster]:
    """Yields each cluster at a random moment of each turn, out of step with the nodes' timers."""
    start = time.monotonic()
    moments = {start + (turn + random.random()) * turn_seconds: cluster for turn in range(turns) for cluster in clusters}
    for previous, moment in itertools.pairwise([start, *sorted(moments)]):
        time.sleep(moment - previous)  # catching up would add to the load
        if time.monotonic() > moment + LATE_SECONDS_MAX:
            raise Failed("the machine is overloaded")
        yield moments[moment]


@contextlib.contextmanager
def started(bench: Bench, columns: list[str], count: int, size: int) -> Iterator[Groups]:
    with contextlib.ExitStack() as stack:
        groups = {column: [stack.enter_context(Cluster(bench, *COLUMNS[column], agent_arguments=["--detect-closed-ports", "true"]))
                           for _ in range(count)] for column in columns}
        clusters = [cluster for group in groups.values() for cluster in group]
        for cluster in at_random_times(clusters, size, len(clusters) * START_PAUSE_SECONDS):
            if seed := cluster.next_seed():
                wait_until("a seed is ready", seed.becomes_ready, 10)
            cluster.start()
        wait_until("all nodes join", lambda: all(node.becomes_ready() for cluster in clusters for node in cluster.nodes), 10)
        time.sleep(bench.plan.detection_idle_seconds)
        yield groups


def seconds_until_known(cluster: Cluster, kills: dict[str, datetime.datetime]) -> list[float]:
    times = {}

    def knows_all(node: Node) -> bool:
        node.check_running()
        events = node.event_times()
        failed = {name: moment for (event, name), moment in events.items() if event == "failed"}
        if running := failed.keys() - kills.keys():
            raise Failed(f"{running.pop()} was declared dead while it ran; the machine may be overloaded")
        if all(name in failed for name in kills if ("join", name) in events):
            times[node] = failed
        return node in times
    # A node that has missed the gossip may need its next push/pull.
    wait_until("all nodes know of all kills", lambda: all(node in times or knows_all(node) for node in cluster.nodes[:-len(kills)]), 120)
    return [(datetime.datetime.fromisoformat(max(seen.get(name, "") for seen in times.values())) - since).total_seconds()
            for name, since in kills.items()]


def measure_kills(groups: Groups, kills_per_cluster: int) -> dict[str, list[float]]:
    kills = {cluster: {} for group in groups.values() for cluster in group}
    for cluster in at_random_times(list(kills), kills_per_cluster, 1):
        victim = cluster.nodes[-1 - len(kills[cluster])]
        victim.check_running()
        kills[cluster][victim.name] = now()
        victim.process.kill()
    return {column: [delay for cluster in group for delay in seconds_until_known(cluster, kills[cluster])] for column, group in groups.items()}


def measure_detection(bench: Bench) -> dict[str, dict]:
    """Works in three stages, because two cores cannot carry the gossip of all clusters at once."""
    small, large, kills = bench.plan.detection
    # These come last, because a closed port counts only for a member that has answered before.
    with started(bench, ["C++", "mixed"], 1, large) as with_agents:
        with started(bench, list(COLUMNS), kills, small) as groups:
            delays = {"small": measure_kills(groups, 1)}
        with started(bench, ["Go"], 1, large) as groups:
            delays["large"] = measure_kills(groups, kills)
        delays["large"] |= measure_kills(with_agents, kills)
    figures = {column: {"detection": {}} for column in COLUMNS}
    for name, columns in delays.items():
        for column, values in columns.items():
            figures[column]["detection"] |= {name: figure("s", values), f"{name}, slowest": figure("s", [max(values)])}
    return figures
