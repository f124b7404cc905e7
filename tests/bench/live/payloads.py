"""The row about the processor time of an application's work: requests with JSON, push/pulls, and reading members and tables."""
import contextlib
import json
import random
import socket
import subprocess
import time
from collections.abc import Iterator
from typing import NamedTuple

import kernel
import streams
from nodes import NETWORKS, PORT, Failed, wait_until
from plan import Bench, figure
from processes import kill, start
from single import KEY, NODE_CORE, SENDER_CORE

ECHO_BYTES = {"100 B": 100, "1 kB": 1_000, "4 kB": 4_000, "64 kB": 64_000, "1 MB": 1_000_000}
STATE_BYTES = 1_000_000
OTHER_MEMBERS = range(999)
# These are the same in payloads.cpp and in rpc-peer.
LABEL = "bench"
VALUE_BYTES = 32


class Work(NamedTuple):
    name: str
    task: str
    payload: bytes
    handled_bytes: int  # by one operation


def orders(size: int) -> bytes:
    """Returns JSON of exactly this size: as many records as fit, and a cursor that takes the rest."""
    chance, records = random.Random(size), []
    frame = '{"orders":[%s],"cursor":"%s"}'
    room = size - len(frame)
    while True:
        record = {"id": chance.randrange(10**9), "status": chance.choice(("open", "paid", "shipped", "returned")),
                  "price": chance.randrange(10**5) / 100}
        if room > 200:
            record |= {"email": f"user{chance.randrange(10**5)}@example.org", "sku": chance.randbytes(4).hex(),
                       "created": time.strftime("%FT%TZ", time.gmtime(1.7e9 + chance.randrange(10**7))), "gift": chance.random() < 0.1}
        text = json.dumps(record, separators=(",", ":"))
        room -= len(text) + 1
        if room < 0:
            break
        records.append(text)
    listed = ",".join(records)
    rest = size - len(frame % (listed, ""))
    return (frame % (listed, chance.randbytes(rest).hex()[:rest])).encode()


def all_work() -> Iterator[Work]:
    for name, size in ECHO_BYTES.items():
        yield Work(name, "echo", orders(size), size)
    noise = random.Random(0).randbytes(STATE_BYTES)
    yield Work("push-pull", "push-pull", noise, STATE_BYTES)
    yield Work("members", "members", b"", sum(len(streams.metadata(i)) for i in OTHER_MEMBERS))
    for task in ("read", "write"):
        yield Work(task, task, noise[:8192].hex().encode(), VALUE_BYTES)


def commands(bench: Bench, task: str) -> dict[str, list]:
    go = [bench.programs / "rpc-peer", "payloads"]
    columns = {"C++": [bench.programs / "live_payloads", task], "Go": [*go, task]}
    if bench.release:
        version, program = bench.release
        columns[f"C++ {version}"] = [program, task]
    if task == "echo":
        columns |= {"TCP echo": [bench.programs / "live_tcp_echo", task], "Go package": [*go, "package-echo"],
                    "Go package, uncompressed": [*go, "uncompressed-echo"]}
    return columns


class Contestant:
    """The one or two processes that do some work with one program. The stack ends them."""

    def __init__(self, stack: contextlib.ExitStack, bench: Bench, work: Work, command: list) -> None:
        self.work, self.program, self.count = work, command[0], 1
        self.processes: list[subprocess.Popen[bytes]] = []
        host, file = f"127.{next(NETWORKS)}.0.1", bench.folder / "payload"
        file.write_bytes(work.payload)
        cores = {"responder": NODE_CORE} | ({"caller": SENDER_CORE} if work.task in ("echo", "push-pull") else {})
        for role, core in cores.items():
            process = start(["taskset", "-c", str(core), *command, role, KEY, file, host, str(PORT)], bench.errors,
                            bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            stack.callback(kill, stack.enter_context(process))
            self.processes.append(process)
            self.operate(0)  # waits until it is ready
        if work.task == "members":
            with socket.create_connection((host, PORT)) as stream:
                stream.sendall(streams.push_pull(bench, OTHER_MEMBERS, "--label", LABEL))
                wait_until(f"{self.program} lists all members", lambda: self.operate(1) == work.handled_bytes, 10)

    def operate(self, count: int) -> int:
        process = self.processes[-1]
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(b"%d\n" % count)
        if not (line := process.stdout.readline()):
            raise Failed(f"{self.work.name}: {self.program} has ended with status {process.wait()}")
        return int(line)

    def cpu_seconds(self) -> float:
        return sum(kernel.cpu_seconds(process.pid) for process in self.processes)

    def run_round(self) -> float:
        """Returns the processor time of one operation, in seconds."""
        before = self.cpu_seconds()
        if self.operate(self.count) != self.count * self.work.handled_bytes:
            raise Failed(f"{self.work.name}: {self.program} has a wrong result")
        return (self.cpu_seconds() - before) / self.count

    def warm_up(self, round_seconds: float) -> None:
        """Also finds how many operations take the processor time of a round."""
        while (seconds := self.run_round()) * self.count < round_seconds / 2:
            self.count *= 2
        self.count = max(1, round(round_seconds / seconds))


def measure_payloads(bench: Bench) -> dict[str, dict]:
    """Measures each work with new processes. A ratio compares a round with Go's in the same turn."""
    rounds, round_seconds = bench.plan.payloads
    figures: dict[str, dict] = {}
    for work in all_work():
        with contextlib.ExitStack() as stack:
            contestants = {column: Contestant(stack, bench, work, command) for column, command in commands(bench, work.task).items()}
            for contestant in contestants.values():
                contestant.warm_up(round_seconds)
            turns = [{column: contestant.run_round() for column, contestant in contestants.items()} for _ in range(rounds)]
        for column in contestants:
            figures.setdefault(column, {"payloads": {}})["payloads"][work.name] = {
                "cpu": figure("µs", [1e6 * turn[column] for turn in turns]),
                "ratio": figure("", [turn[column] / turn["Go"] for turn in turns])}
    return figures
