"""Agents of a Serf cluster on loopback: Go's, in two versions, and ours."""
import collections
import json
import os
import pathlib
import signal
import socket
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

import processes
from processes import Failed

T = TypeVar("T")


def checks_bounds() -> bool:
    """Whether bounds on time apply, which needs an idle machine."""
    return os.environ.get("MEMBERLIST_TEST_BOUNDS") == "1"


def patience(seconds: float) -> float:
    """That bound where bounds apply, and otherwise a timeout that only ends a test that hangs."""
    return seconds if checks_bounds() else max(seconds, 120)


def free_port():
    """A port that is free for both UDP and TCP, above those of old-peers.sh and below those that the kernel hands out itself."""
    for port in range(30100, 32768):
        # An abstract socket reserves the port among all these tests until this process ends.
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0memberlist-test-port-{port}")
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                with socket.socket(socket.AF_INET, kind) as probe:
                    probe.bind(("127.0.0.1", port))
        except OSError:
            claim.close()
            continue
        free_port.claims.append(claim)
        return port
    raise Failed("there is no free port")


free_port.claims = []


def wait_until(what, is_true, seconds=20):
    # Most conditions start a process.
    return processes.wait_until(what, is_true, patience(seconds), longest_pause=0.5)


def attempt(check: Callable[[], T]) -> T:
    """For a check that must meet a deadline of the protocol, which a starved process can miss.

    Repeats it until it raises no Failed; where bounds apply, only once. That repeat is for a query whose gossip
    misses a member by chance, as it does among Go nodes. The scenario `queries` bounds how often that happens."""
    end = time.monotonic() + patience(0)
    is_repeat = False
    while True:
        try:
            return check()
        except Failed:
            if is_repeat and time.monotonic() >= end:
                raise
        is_repeat = True
        time.sleep(0.5)


def run(command, timeout=60):
    """Returns the exit code and what the command printed."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=patience(timeout))
    return done.returncode, done.stdout + done.stderr


class Node:
    """One agent. `member` is its name, `files` what its files begin with."""

    def __init__(self, files, member, port=None, will_end=False):
        self.member, self.files, self.will_end = member, files, will_end
        self.port = port or free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.process = None

    def launch(self, command, **options):
        self.process = processes.start(command, f"{self.files}.log", f"{self.files}.out", **options)

    def await_answer(self, command):
        """A node that is going to end by itself may do so before it has answered."""
        wait_until(f"{self.member} answers",
                   lambda: self.ask(command)[0] == 0 or (self.will_end and self.process.poll() is not None))

    def kill(self):
        """Ends the process at once, as a crash would."""
        if self.process:
            processes.kill(self.process)

    def log(self):
        return "".join(pathlib.Path(f"{self.files}.{part}").read_text(errors="replace") for part in ("out", "log"))

    def status(self, name):
        return self.members().get(name, {}).get("status")


class GoNode(Node):
    """Serf's own agent. It writes the user events and queries that it reports to a file."""

    def __init__(self, program, *arguments, **options):
        super().__init__(*arguments, **options)
        self.program = program
        self.rpc = f"-rpc-addr=127.0.0.1:{free_port()}"

    def start(self, *options):
        seen = f'echo "$SERF_USER_EVENT$SERF_QUERY_NAME $(cat)" >>{self.files}.events'
        self.launch([self.program, "agent", f"-node={self.member}", f"-bind={self.address}", self.rpc, "-log-level=debug",
                     f"-event-handler=user={seen}", f"-event-handler=query={seen}; echo from {self.member}", *options])
        self.await_answer("info")
        return self

    def ask(self, command, *arguments):
        return run([self.program, command, self.rpc, *arguments])

    def must(self, command, *arguments):
        code, text = self.ask(command, *arguments)
        if code != 0:
            raise Failed(f"serf {command} {' '.join(arguments)} at {self.member}: {text.strip()}")
        return text

    def members(self):
        code, text = self.ask("members", "-format=json")
        return {member["name"]: member for member in json.loads(text)["members"]} if code == 0 else {}

    def events(self):
        path = pathlib.Path(f"{self.files}.events")
        return collections.Counter(path.read_text().splitlines() if path.exists() else [])

    def leave(self):
        self.must("leave")
        self.process.wait(patience(20))


class Datacenter(Node):
    """interop/datacenter, which takes members only as Consul's servers do."""

    ID = "5b7ff5ab-6b4c-4a3a-9d3d-0d3a7a1f0c01"  # its own

    def start(self, program, datacenter):
        # It ends with its standard input, so also if this script is killed.
        self.launch([program, "-name", self.member, "-bind", self.address, "-dc", datacenter], stdin=subprocess.PIPE)
        return self

    def has_seen(self, event, name):
        return any(json.loads(line) == {"event": event, "name": name}
                   for line in pathlib.Path(f"{self.files}.out").read_text().splitlines())


class CppNode(Node):
    """memberlist-agent --serf."""

    def __init__(self, program, *arguments, **options):
        super().__init__(*arguments, **options)
        self.program, self.control = program, f"{self.files}.sock"

    def start(self, *options):
        self.launch([self.program, "--serf", "--name", self.member, "--bind", self.address, "--control", self.control,
                     "--events", "json", *options])
        self.await_answer("stats")
        return self

    def ask(self, *command):
        return run([self.program, "--control", self.control, "--json", *command])

    def must(self, *command):
        code, text = self.ask(*command)
        if code != 0:
            raise Failed(f"{' '.join(command)} at {self.member}: {text.strip()}")
        return json.loads(text)

    def members(self):
        code, text = self.ask("members")
        return {member["name"]: member for member in json.loads(text)["members"]} if code == 0 else {}

    def watch_probe_rounds(self, rounds: int) -> None:
        """Returns when it has made so many further probes, which takes a second each on an idle machine."""
        last = self.must("stats")["probes"] + rounds
        wait_until(f"{self.member} makes {rounds} probes", lambda: self.must("stats")["probes"] >= last, rounds + 120)

    def records(self):
        return [json.loads(line) for line in pathlib.Path(f"{self.files}.out").read_text().splitlines() if line]

    def events(self):
        return collections.Counter(f"{record['name']} {record['payload']}" for record in self.records()
                                   if record["event"] in ("user", "query"))

    def leave(self):
        self.process.send_signal(signal.SIGTERM)
        if code := self.process.wait(patience(20)):
            raise Failed(f"{self.member} ended with {code} after SIGTERM")
