"""The row about the processor time of an application's work: requests with JSON, push/pulls, and reading members and tables."""
import contextlib
import json
import random
import re
import resource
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
from stock_buffers import clamp

ECHO_BYTES = {"100 B": 100, "1 kB": 1_000, "4 kB": 4_000, "64 kB": 64_000, "1 MB": 1_000_000}
# Ten sizes and nine other members have no common divisor, so each member gets each size.
SERVICE_BYTES = [round(4_000 * 75 ** (i / 9)) for i in range(10)]
REQUEST_TASKS = ("echo", "plain-echo", "async-echo", "service")
# These tasks can be measured alone, as the row payloads-PART.
PARTS = {"async-echo": "async", "read": "tables", "write": "tables"}
STATE_BYTES = 1_000_000
OTHER_MEMBERS = range(999)
# These are the same in payloads.cpp and in rpc-peer.
LABEL = "bench"
VALUE_BYTES = 32
SERVICE_MEMBERS = 10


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
    yield Work("64 kB, plain", "plain-echo", orders(64_000), 64_000)
    for name in ("100 B", "4 kB"):
        yield Work(f"{name}, async", "async-echo", orders(ECHO_BYTES[name]), ECHO_BYTES[name])
    yield Work("service", "service", b"\n".join(map(orders, SERVICE_BYTES)), 1)
    noise = random.Random(0).randbytes(STATE_BYTES)
    yield Work("push-pull", "push-pull", noise, STATE_BYTES)
    yield Work("members", "members", b"", sum(len(streams.metadata(i)) for i in OTHER_MEMBERS))
    for task in ("read", "write"):
        yield Work(task, task, noise[:8192].hex().encode(), VALUE_BYTES)


def commands(bench: Bench, task: str) -> dict[str, list | dict[str, list]]:
    """A column has one command, or one for each role."""
    cpp, go = [bench.programs / "live_payloads", task], [bench.programs / "rpc-peer", "payloads"]
    columns: dict[str, list | dict[str, list]] = {"C++": cpp, "Go": [*go, task]}
    if bench.release:
        version, program = bench.release
        columns[f"C++ {version}"] = [program, task]
    if task == "echo":
        package = [*go, "package-echo"]
        columns |= {"TCP echo": [bench.programs / "live_tcp_echo", task], "Go asks Go": package,
                    "Go asks C++": {"caller": package, "responder": cpp}, "C++ asks Go": {"caller": cpp, "responder": package}}
    return columns


class Program:
    """A process that is ready for operations. The stack ends it."""

    def __init__(self, stack: contextlib.ExitStack, bench: Bench, command: list, role: str, host: str, core: int) -> None:
        self.name = " ".join(map(str, command))
        self.process = start(["taskset", "-c", str(core), *command, role, KEY, bench.folder / "payload", host, str(PORT)], bench.errors,
                             bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        stack.callback(kill, stack.enter_context(self.process))
        self.operate(0)
        clamp(self.process.pid)

    def begin(self, count: int) -> None:
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(b"%d\n" % count)

    def result(self) -> int:
        if not (line := self.process.stdout.readline()):
            raise Failed(f"{self.name} has ended with status {self.process.wait()}")
        return int(line)

    def operate(self, count: int) -> int:
        self.begin(count)
        return self.result()

    def finish(self) -> float:
        """Lets it end in good order, and returns the processor time of its whole life."""
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        self.process.stdin.close()
        if status := self.process.wait():
            raise Failed(f"{self.name} has ended with status {status}")
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


class Contestant:
    """The processes that do some work with one program."""

    def __init__(self, stack: contextlib.ExitStack, bench: Bench, work: Work, command: list | dict[str, list]) -> None:
        self.commands = command if isinstance(command, dict) else {"caller": command, "responder": command}
        self.stack, self.bench, self.work, self.command = stack, bench, work, self.commands["caller"]
        self.count, self.timeouts = 1, 0
        self.programs: list[Program] = []
        (bench.folder / "payload").write_bytes(work.payload)
        self.start()

    def launch(self, role: str, host: str, core: int) -> Program:
        return Program(self.stack, self.bench, self.commands[role], role, host, core)

    def start(self) -> None:
        host = f"127.{next(NETWORKS)}.0.1"
        self.programs.append(self.launch("responder", host, NODE_CORE))
        if self.work.task in (*REQUEST_TASKS, "push-pull"):
            self.programs.append(self.launch("caller", host, SENDER_CORE))
        if self.work.task == "members":
            with socket.create_connection((host, PORT)) as stream:
                stream.sendall(streams.push_pull(self.bench, OTHER_MEMBERS, "--label", LABEL))
                wait_until(f"{self.command[0]} lists all members", lambda: self.operate(1) == self.work.handled_bytes, 10)

    def operate(self, count: int) -> int:
        return self.programs[-1].operate(count)

    def cpu_seconds(self) -> float:
        return sum(kernel.cpu_seconds(program.process.pid) for program in self.programs)

    def run_round(self) -> float:
        """Returns the processor time per successful operation, in seconds."""
        before = self.cpu_seconds()
        succeeded, rest = divmod(self.operate(self.count), self.work.handled_bytes)
        if rest or (succeeded != self.count and self.work.task not in REQUEST_TASKS):
            raise Failed(f"{self.work.name}: {self.command[0]} has a wrong result")
        self.timeouts += self.count - succeeded
        return (self.cpu_seconds() - before) / max(1, succeeded)

    def warm_up(self, round_seconds: float) -> None:
        """Also finds how many operations take the processor time of a round."""
        while (seconds := self.run_round()) * self.count < round_seconds / 2:
            self.count *= 2
        self.count = max(1, round(round_seconds / seconds))


class Service(Contestant):
    """Members that all ask each other. Each round begins with the restart of the next one."""

    def start(self) -> None:
        self.network, self.restarts, self.ended_cpu_seconds = next(NETWORKS), 0, 0.0
        self.count = SERVICE_MEMBERS * self.bench.plan.service_calls
        self.programs = [self.member(i, "caller" if i else "responder") for i in range(SERVICE_MEMBERS)]

    def member(self, i: int, role: str) -> Program:
        return self.launch(role, f"127.{self.network}.0.1{i}", (NODE_CORE, SENDER_CORE)[i % 2])

    def ask_each_other(self, count: int) -> int:
        for program in self.programs:
            program.begin(count // SERVICE_MEMBERS)
        return sum(program.result() for program in self.programs)

    def operate(self, count: int) -> int:
        i = self.restarts % SERVICE_MEMBERS
        self.restarts += 1
        self.ended_cpu_seconds += self.programs[i].finish()
        self.programs[i] = self.member(i, "caller")
        return self.ask_each_other(count)

    def cpu_seconds(self) -> float:
        return self.ended_cpu_seconds + super().cpu_seconds()

    def warm_up(self, round_seconds: float) -> None:
        """Keeps the count, so that all programs make as many calls per restart."""
        self.ask_each_other(self.count)


def take_turns(bench: Bench, contestants: dict[str, Contestant]) -> list[dict[str, float]]:
    rounds, round_seconds = bench.plan.payloads
    for contestant in contestants.values():
        contestant.warm_up(round_seconds)
        contestant.timeouts = 0
    return [{column: contestant.run_round() for column, contestant in contestants.items()} for _ in range(rounds)]


def figures_of(turns: list[dict[str, float]], column: str, contestant: Contestant) -> dict[str, object]:
    return {"cpu": figure("µs", [1e6 * turn[column] for turn in turns]), "ratio": figure("", [turn[column] / turn["Go"] for turn in turns]),
            "calls": len(turns) * contestant.count, "timeouts": contestant.timeouts}


def measure_payloads(bench: Bench, part: str = "") -> dict[str, dict]:
    """Measures each work with new processes. A ratio compares a round with Go's in the same turn."""
    figures: dict[str, dict] = {}
    wanted = [work for work in all_work() if re.search(bench.plan.payload_rows, work.name)]
    if not wanted:
        raise Failed(f"--rows matches none of {[work.name for work in all_work()]}")
    for work in (work for work in wanted if PARTS.get(work.task, "") == part):
        kind = Service if work.task == "service" else Contestant
        with contextlib.ExitStack() as stack:
            contestants = {column: kind(stack, bench, work, command) for column, command in commands(bench, work.task).items()}
            turns = take_turns(bench, contestants)
        for column, contestant in contestants.items():
            figures.setdefault(column, {"payloads": {}})["payloads"][work.name] = figures_of(turns, column, contestant)
    return figures
