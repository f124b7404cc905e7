"""The resident memory of a bare node of each library, and of the two Serf agents."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[2] / "support"))
from crowd import Crowd, wire
from processes import ENVIRONMENT, Failed, kill, start

SIZES = (0, 1_000, 10_000, 100_000)
AGENT_MEMBERS_MAX = 10_000  # our Serf node refuses members beyond about 46,000 of these
SECONDS = 20  # from learning of the members until the memory is read
# 64 bytes, which are tags to Serf.
META = b"\xff" + wire.pack({"role": "web", "dc": "eu-west-1", "rack": "0042", "version": "1.20.042", "build": "abcdef"})
SERF_VERSIONS = bytes([1, 5, 2, 2, 5, 5])


def commands(programs: Path, port: int) -> dict[str, list[str | Path]]:
    """In the order of the columns in report/single_operations.py. An agent answers `serf` at the next port."""
    bind, rpc = f"127.0.0.1:{port}", f"127.0.0.1:{port + 1}"
    return {"plain_node": [programs / "plain_node", "n0", str(port)],
            "plain-peer": [programs / "plain-peer", "--name=n0", f"--bind={bind}", "--compression=none"],
            "memberlist-agent": [programs / "memberlist-agent", "--serf", "--name=n0", f"--bind={bind}", f"--rpc={rpc}",
                                 "--compression=none", "--log-level=error"],
            "serf": [programs / "serf", "agent", "-node=n0", f"-bind={bind}", f"-rpc-addr={rpc}", "-disable-compression", "-log-level=err"]}


def is_agent(name: str) -> bool:
    return not name.startswith("plain")


class Node:
    """A process that has been told of the members. The stack ends it."""

    def __init__(self, stack: contextlib.ExitStack, programs: Path, name: str, port: int, members: int) -> None:
        self.programs, self.name, self.port = programs, name, port
        self.output = Path(stack.enter_context(tempfile.TemporaryDirectory()), "output")
        self.process = start(commands(programs, port)[name], output=self.output, dies_with_parent=True, env=ENVIRONMENT,
                             stdin=subprocess.DEVNULL)
        stack.callback(kill, self.process)
        time.sleep(1)
        if members:
            Crowd(members).introduce(port, META, SERF_VERSIONS if is_agent(name) else wire.VERSIONS)
        self.due = time.monotonic() + SECONDS

    def resident_mb(self) -> float:
        time.sleep(max(0, self.due - time.monotonic()))
        return int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6

    def other_members(self) -> int:
        if not is_agent(self.name):
            return int(json.loads(self.output.read_text().splitlines()[-1]).get("members", 1)) - 1
        info = subprocess.run([self.programs / "serf", "info", "-format=json", f"-rpc-addr=127.0.0.1:{self.port + 1}"],
                              check=True, capture_output=True)
        return int(json.loads(info.stdout)["serf"]["members"]) - 1


def measure_memory(programs: Path) -> dict[int, list[float]]:
    """Returns the MB of each program, by the number of other members. The largest size lacks the agents."""
    result = {}
    first_port = 30_000 + os.getpid() % 1_000
    for members in SIZES:
        with contextlib.ExitStack() as stack:
            names = [name for name in commands(programs, 0) if members <= AGENT_MEMBERS_MAX or not is_agent(name)]
            nodes = [Node(stack, programs, name, first_port + 2 * i, members) for i, name in enumerate(names)]
            result[members] = [node.resident_mb() for node in nodes]
            for node in nodes:  # only now, because a question takes memory
                if (known := node.other_members()) != members:
                    raise Failed(f"{node.name} knows {known} of {members} members")
    return result
