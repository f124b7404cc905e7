"""The row about finding members in a large Serf pool: in a program, for watches of Consul, and in an agent."""

import contextlib
import http.server
import json
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import kernel
from nodes import NETWORKS, PORT, Failed, wait_until
from payloads import Contestant, Program, Work, take_turns
from plan import Bench, figure
from processes import ENVIRONMENT, kill, start
from single import KEY, NODE_CORE, SENDER_CORE
from stock_buffers import clamp

Command = list[str | Path]
Figures = dict[str, dict[str, object]]
# One in so many members has this role; see mixedRole in interop/rpc-peer/pool.go.
ROLE_PERIODS = {"cache": 100, "web": 10}
WATCHES = 20
INSTANCES = 3  # of each watched service
QUERY_WAIT_SECONDS = 25  # what a watch asks for
AGENT_PORT, RPC_PORT = PORT + 1, 7373


def start_pool(stack: contextlib.ExitStack, bench: Bench, task: str = "mixed-pool") -> tuple[Program, str]:
    """Returns the pool, and the host of its first member."""
    host = f"127.{next(NETWORKS)}.0.1"
    (bench.folder / "payload").write_text(str(bench.plan.guest_members))
    return Program(stack, bench, [bench.programs / "rpc-peer", "payloads", task], "responder", host, SENDER_CORE), host


class Finder(Contestant):
    """A guest that finds the members with a role, in a pool of its own."""

    def start(self) -> None:
        _, host = start_pool(self.stack, self.bench)
        (self.bench.folder / "payload").write_bytes(self.work.payload)
        self.programs.append(self.launch("caller", host, NODE_CORE))
        wait_until(f"{self.command[0]} finds all members", lambda: self.operate(1) == self.work.handled_bytes, 10)


class Agent(Contestant):
    """An agent in a pool of its own. `serf members` asks it, with the payload as its options."""

    def start(self) -> None:
        _, host = start_pool(self.stack, self.bench)
        self.rpc = f"{host}:{RPC_PORT}"
        self.process = start(["taskset", "-c", str(NODE_CORE), *self.command, f"--bind={host}:{AGENT_PORT}", f"--encrypt={KEY}",
                              f"--join={host}:{PORT}", *self.rpc_option()], self.bench.errors, dies_with_parent=True,
                             env=ENVIRONMENT, stdout=subprocess.DEVNULL)
        self.stack.callback(kill, self.process)
        wait_until(f"{self.command[0]} lists all members", lambda: self.operate(1) == self.work.handled_bytes, 20)
        clamp(self.process.pid)

    def rpc_option(self) -> list[str]:
        return ["--rpc" if "--serf" in self.command else "--rpc-addr", self.rpc]

    def operate(self, count: int) -> int:
        command = ["taskset", "-c", str(SENDER_CORE), self.bench.programs / "serf", "members", f"-rpc-addr={self.rpc}",
                   *self.work.payload.decode().split()]
        return sum(subprocess.run(command, check=False, capture_output=True).stdout.count(b" alive ") for _ in range(count))

    def cpu_seconds(self) -> float:
        return kernel.cpu_seconds(self.process.pid)


def compare(bench: Bench, kind: type[Contestant], work: Work, commands: dict[str, Command]) -> Figures:
    with contextlib.ExitStack() as stack:
        turns = take_turns(bench, {column: kind(stack, bench, work, command) for column, command in commands.items()})
    return {column: {"cpu": figure("ms", [1000 * turn[column] for turn in turns]),
                     "ratio": figure("", [turn[column] / turn["Go"] for turn in turns])} for column in commands}


class IdleConsul(http.server.BaseHTTPRequestHandler):
    """Consul's HTTP API for services that never change."""
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if "index=" in self.path:
            time.sleep(QUERY_WAIT_SECONDS)
        body = json.dumps([{"Node": {"Node": f"member-{i:05}", "Address": f"192.0.2.{i + 1}"}, "Checks": [],
                            "Service": {"ID": "db", "Port": 5432}} for i in range(INSTANCES)]).encode()
        headers = {"X-Consul-Index": 7, "X-Consul-KnownLeader": "true", "X-Consul-LastContact": 0, "Content-Length": len(body)}
        with contextlib.suppress(ConnectionError):  # the watch may have ended
            self.send_response(200)
            for name, value in headers.items():
                self.send_header(name, str(value))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def idle_consul(host: str) -> Iterator[str]:
    """Yields its address."""
    with http.server.ThreadingHTTPServer((host, 0), IdleConsul) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"{host}:{server.server_port}"
        finally:
            server.shutdown()


def measure_watches(bench: Bench) -> Figures:
    """Each watch has a thread, so the threads that appear with them show their processor time."""
    seconds = bench.plan.guest_seconds
    with contextlib.ExitStack() as stack:
        _, host = start_pool(stack, bench)
        (bench.folder / "payload").write_text(stack.enter_context(idle_consul(host)))
        client = Program(stack, bench, [bench.programs / "live_lookups", "watch"], "caller", host, NODE_CORE)
        pid = client.process.pid
        time.sleep(seconds / 10)  # for the node to release the memory of its join
        memory_before, other_threads = kernel.memory_mb(pid, "Rss"), kernel.cpu_seconds_by_thread(pid)
        if client.operate(WATCHES) != WATCHES * INSTANCES:
            raise Failed("the watches do not know all instances")
        before = kernel.cpu_seconds_by_thread(pid)
        memory = []
        for _ in range(seconds):
            time.sleep(1)
            memory.append(kernel.memory_mb(pid, "Rss") - memory_before)
        spent = {thread: total - before.get(thread, 0) for thread, total in kernel.cpu_seconds_by_thread(pid).items()}
    of_watches = [spent[thread] for thread in spent.keys() - other_threads.keys()]
    if len(of_watches) != WATCHES:
        raise Failed(f"{WATCHES} watches have {len(of_watches)} threads")
    return {"C++": {"memory": figure("MB", memory), "cpu": figure("ms", [60e3 * sum(of_watches) / seconds]),
                    "process": figure("ms", [60e3 * sum(spent.values()) / seconds])}}


def measure_lookups(bench: Bench) -> dict[str, dict[str, Figures]]:
    members = bench.plan.guest_members
    with_role = {role: -(-members // period) for role, period in ROLE_PERIODS.items()}
    finders: dict[str, Command] = {"C++": [bench.programs / "live_lookups", "find"], "Go": [bench.programs / "rpc-peer", "payloads", "find"]}
    agents: dict[str, Command] = {"C++": [bench.programs / "memberlist-agent", "--serf", "--name=guest", "--log-level=error"],
                                  "Go": [bench.programs / "serf", "agent", "-node=guest", "-log-level=err"]}
    rows = {f"find {role}": compare(bench, Finder, Work(role, "find", role.encode(), count), finders) for role, count in with_role.items()}
    rows["agent, tag"] = compare(bench, Agent, Work("tag", "agent", b"-tag role=cache", with_role["cache"]), agents)
    rows["agent, all"] = compare(bench, Agent, Work("all", "agent", b"", members + 1), agents)
    rows["watches"] = measure_watches(bench)
    return {column: {"lookups": {name: row[column] for name, row in rows.items() if column in row}} for column in finders}
