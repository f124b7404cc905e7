"""The parts of guest.sh about Grafana's dskit, and its node for other scripts."""

import json
import time
from functools import partial
from typing import Any

from harness import ADDED, Figure, Run, SentBytes, count_warnings, side_by_side

SECONDS = 30  # of heartbeats
LEAD_SECONDS = 6  # for the last of them to arrive


class DskitNode:
    """The program in interop/dskit."""

    def __init__(self, run: Run, port: int, seed: int | None, flags: list[str]) -> None:
        self.port = port
        self.name = f"go-{port}"
        command = [run.program, f"-memberlist.nodename={self.name}", f"-memberlist.bind-port={port}"]
        command += ["-memberlist.bind-addr=127.0.0.1", *run.go_flags, *flags]
        if seed is not None:
            command.append(f"-memberlist.join=127.0.0.1:{seed}")
        self.log = run.start(self.name, command)
        run.wait_until(f"{self.name} runs", lambda: bool(self.events("ready")))

    def events(self, kind: str) -> list[Any]:
        lines = self.log.read_text(errors="replace").split("\n")[:-1]
        found = (json.loads(line) for line in lines if line.startswith("{"))
        return [event for event in found if event["event"] == kind]

    def heartbeats(self, kind: str, seconds: range) -> set[tuple[str, int]]:
        """`kind`: "wrote" or "saw"."""
        return {(e["instance"], e["heartbeat"]) for e in self.events(kind) if e["heartbeat"] in seconds}


def agent_logs(run: Run) -> dict[str, str]:
    names = [name for name in list(run.processes) if name.startswith("cpp-")]
    return {name: (run.folder / f"{name}.log").read_text(errors="replace") for name in names}


def wait_for_agents(run: Run, members: int) -> None:
    """Gossip may miss a node, which then learns of a join by push/pull."""
    run.wait_until(
        f"all agents list {members} members",
        lambda: all(f"members={members}" in log for log in agent_logs(run).values()),
    )


def check_agents(run: Run) -> None:
    """Without its guests, a cluster would miss nothing, and they would cost nothing."""
    for name, log in agent_logs(run).items():
        if run.processes[name].poll() is not None or " leave " in log:
            raise OSError(f"{name} was not a member all the time")


def measure_cluster(run: Run, load: list[str], _sent: SentBytes, port: int, has_agents: bool) -> list[int]:
    """Returns the heartbeats written, those that the other node missed, and the warnings."""
    first = DskitNode(run, port, None, load)
    second = DskitNode(run, port + 1, port, ["-heartbeat=2s"])
    for other in range(port + 2, port + 2 + ADDED):
        if has_agents:
            run.start_agent(f"cpp-{other}", other, [port], ["--transport", "dskit", *run.agent_flags])
        else:
            DskitNode(run, other, port, ["-instances=0"])
    if has_agents:
        wait_for_agents(run, 2 + ADDED)
    run.pause(LEAD_SECONDS)
    began = int(time.time())
    run.pause(SECONDS + LEAD_SECONDS)
    if has_agents:
        check_agents(run)
    seconds = range(began, began + SECONDS)
    written = missed = 0
    for writer, reader in ((first, second), (second, first)):
        own = writer.heartbeats("wrote", seconds)
        written += len(own)
        missed += len(own - reader.heartbeats("saw", seconds))
    return [written, missed, count_warnings(first.log) + count_warnings(second.log)]


def measure(load: list[str], run: Run) -> list[Figure]:
    go, cpp = side_by_side(partial(measure_cluster, run, load))
    if min(go[0], cpp[0]) == 0 or go[1] == go[0]:
        raise OSError("no heartbeats were written, or none arrived among Go nodes")
    return [
        Figure("heartbeats written", go[0], cpp[0]),
        Figure("heartbeats that the other node missed", go[1], cpp[1], 0),
        Figure("warnings", go[2], cpp[2], go[2]),
    ]


LARGE = ["-instances=60", "-tokens=512"]
PARTS = {
    "dskit": partial(measure, ["-heartbeat=2s"]),
    "dskit-60": partial(measure, LARGE),
    "dskit-60-at-once": partial(measure, [*LARGE, "-together"]),
}
