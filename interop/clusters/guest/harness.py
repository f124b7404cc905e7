"""What the parts of guest.sh share: processes, waiting, counted bytes and figures."""

import socket
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path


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

    agent: str
    agent_flags: list[str]
    state_seconds: int
    folder: Path
    processes: list[subprocess.Popen[bytes]] = field(default_factory=list)
    stopped: threading.Event = field(default_factory=threading.Event)
    lock: threading.Lock = field(default_factory=threading.Lock)

    def start(self, name: str, command: list[str]) -> Path:
        """Starts a program and returns the file with its output."""
        path = self.folder / f"{name}.log"
        with self.lock, path.open("wb") as log:
            self.pause(0)
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))
        return path

    def pause(self, seconds: float) -> None:
        if self.stopped.wait(max(0, seconds)):
            raise InterruptedError("interrupted")

    def wait_until(self, what: str, is_done: Callable[[], bool], seconds: float = 90) -> None:
        """A connection that fails counts as "not yet"."""
        end = time.monotonic() + seconds
        while True:
            try:
                if is_done():
                    return
            except OSError:
                pass
            if time.monotonic() >= end:
                raise TimeoutError(f"timed out waiting until {what}")
            self.pause(0.2)

    def stop(self) -> None:
        with self.lock:
            self.stopped.set()
        for process in self.processes:
            process.kill()
            process.wait()


class SentBytes:
    """Counts the IP bytes on this namespace's loopback, by protocol and source port."""

    def __init__(self) -> None:
        ipv4 = 0x0800
        self._counts: Counter[tuple[int, int]] = Counter()
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
        self._socket.bind(("lo", ipv4))
        threading.Thread(target=self._count, daemon=True).start()

    def _count(self) -> None:
        while packet := self._socket.recv(64):
            header = (packet[0] & 15) * 4
            port = int.from_bytes(packet[header : header + 2], "big")
            self._counts[packet[9], port] += int.from_bytes(packet[2:4], "big")

    def of(self, port: int) -> tuple[int, int]:
        """Returns the bytes sent from `port` so far, over UDP and over TCP."""
        return self._counts[socket.IPPROTO_UDP, port], self._counts[socket.IPPROTO_TCP, port]
