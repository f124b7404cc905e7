"""What the parts of guest.sh share: processes, waiting, counted bytes and figures."""

import contextlib
import json
import re
import socket
import subprocess
import sys
import threading
import urllib.request
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeVar

sys.path.append(str(Path(__file__).resolve().parents[3] / "tests/support"))
from processes import kill, poll, start

ADDED = 6
MESSAGES = 30  # silences or user events
LATE_SECONDS = 1.5
# Gossip can miss a member, which then learns the news from a push/pull. Among Alertmanagers, the
# first push/pull comes up to two minutes after the start.
NEWS_SECONDS = 240
# Alertmanager logs memberlist's own warnings at debug level.
WARNING = re.compile(r"level=(warn|error)|\[(WARN|ERR)")
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))

T = TypeVar("T")


@dataclass
class Figure:
    """One measurement with added Go members and with added C++ members."""

    name: str
    go: float
    cpp: float
    limit: float | None = None  # for `cpp`; None: only reported


@dataclass
class Run:
    """The settings and the processes of one run."""

    program: str  # the Go program
    agent: str
    agent_flags: list[str]
    state_seconds: int
    folder: Path
    go_flags: list[str] = field(default_factory=list)
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)
    stopped: threading.Event = field(default_factory=threading.Event)
    lock: threading.Lock = field(default_factory=threading.Lock)

    def start(self, name: str, command: list[str]) -> Path:
        """Starts a program and returns the file with its output."""
        path = self.folder / f"{name}.log"
        with self.lock:
            self.pause(0)
            self.processes[name] = start(command, path, mode="wb")
        return path

    def start_agent(self, name: str, port: int, seeds: list[int], flags: list[str]) -> None:
        command = [self.agent, "--name", name, "--bind", f"127.0.0.1:{port}"]
        command += ["--control", f"{self.folder}/{port}.sock"]
        for seed in seeds:
            command += ["--join", f"127.0.0.1:{seed}"]
        self.start(name, command + flags)

    def pause(self, seconds: float) -> None:
        if self.stopped.wait(max(0, seconds)):
            raise InterruptedError("interrupted")

    def wait_until(self, what: str, is_done: Callable[[], bool], seconds: float = 90) -> None:
        """A connection that fails counts as "not yet"."""

        def holds() -> bool:
            self.pause(0)
            with contextlib.suppress(OSError):
                return is_done()
            return False

        if not poll(holds, seconds, 0.2):
            raise TimeoutError(f"timed out waiting until {what}")

    def count_late(self, gap: float, send: Callable[[int], T], has_arrived: Callable[[T], bool]) -> int:
        """Sends numbered messages `gap` seconds apart, and counts the late or lost ones."""

        def is_late(number: int) -> bool:
            self.pause(number * gap)
            message = send(number)
            self.pause(LATE_SECONDS)
            return not has_arrived(message)

        with ThreadPoolExecutor(MESSAGES) as pool:
            return sum(pool.map(is_late, range(MESSAGES)))

    def stop(self) -> None:
        with self.lock:
            self.stopped.set()
        kill(*self.processes.values())


class SentBytes:
    """Counts the IP bytes on this namespace's loopback by protocol and source port, and streams."""

    def __init__(self) -> None:
        ipv4 = 0x0800
        self._counts: Counter[tuple[int, int]] = Counter()
        self._accepted: Counter[int] = Counter()
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self._socket.bind(("lo", ipv4))
        threading.Thread(target=self._count, daemon=True).start()

    def _count(self) -> None:
        while packet := self._socket.recv(64):
            header = (packet[0] & 15) * 4
            port = int.from_bytes(packet[header : header + 2], "big")
            self._counts[packet[9], port] += int.from_bytes(packet[2:4], "big")
            syn_ack = 0x12
            if packet[9] == socket.IPPROTO_TCP and packet[header + 13] & syn_ack == syn_ack:
                self._accepted[port] += 1

    def streams_to(self, ports: range) -> int:
        return sum(self._accepted[port] for port in ports)

    def of(self, port: int) -> tuple[int, int]:
        """Returns the bytes sent from `port` so far, over UDP and over TCP."""
        return self._counts[socket.IPPROTO_UDP, port], self._counts[socket.IPPROTO_TCP, port]


def side_by_side(measure_cluster: Callable[[SentBytes, int, bool], T]) -> tuple[T, T]:
    """Measures a cluster with added Go members and one with agents, each from its first port."""
    sent = SentBytes()
    pool = ThreadPoolExecutor(2)  # Run.stop() ends its threads
    with_go = pool.submit(measure_cluster, sent, 9100, False)
    with_cpp = pool.submit(measure_cluster, sent, 9200, True)
    return with_go.result(), with_cpp.result()


def read_metric(url: str, name: str) -> int:
    """Returns the value of a metric without labels."""
    with HTTP.open(url, timeout=10) as answer:
        found = re.search(rf"^{name} (\S+)$", answer.read().decode(), re.MULTILINE)
    return int(float(found[1])) if found else 0


def compare_bytes(name: str, go: int, cpp: int) -> Figure:
    if go == 0:
        raise OSError("the Go cluster sent no packets")
    return Figure(name, go, cpp, go * 11 // 10)


def count_warnings(log: Path) -> int:
    return sum(1 for line in log.read_text(errors="replace").splitlines() if WARNING.search(line))


def call_json(url: str, body: object = None, method: str | None = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
    with HTTP.open(request, timeout=10) as answer:
        return json.loads(answer.read() or "null")
