"""Live agents on loopback: their output, their resource use, and sending to them."""
import collections
import json
import os
import pathlib
import queue
import random
import signal
import socket
import subprocess
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import processes
import wire
from processes import Failed

PAGE = os.sysconf("SC_PAGE_SIZE")
TICKS = os.sysconf("SC_CLK_TCK")
STATS_EVERY = 0.2
ENGINE_THREAD = "ml-"  # how its name begins in an agent
PATIENCE = 20  # seconds for what takes one or two, on a busy machine
HANG = 180  # seconds after which a wait ends with --counts
# The kernel gives these to nobody, so that a node can come back to its port.
PORTS = range(20000, 32000)

counts_only = False  # --counts


class PortTaken(Failed):
    """Another program took the port to which a node should come back."""


def patience(seconds: float) -> float:
    """Returns how long a wait may last. With --counts, a limit only ends a test that hangs."""
    return HANG if counts_only else seconds


def volume(full: int, divisor: int = 100) -> int:
    """Returns how much to send where the amount only serves to measure memory or time."""
    return max(1, full // divisor) if counts_only else full


def becomes_true(condition, limit=PATIENCE):
    return bool(processes.poll(condition, limit, 0.02))


def wait_until(what, condition, limit=PATIENCE):
    processes.wait_until(what, condition, patience(limit), pause=0.02)


def at_least_one(count):
    """Checks that something arrived. Otherwise the attack hit nothing."""
    if count < 1:
        raise Failed("the attack did not arrive")
    return count


def waited_for_core(pid):
    """Returns how long the thread that answers was ready to run but had no core, in seconds. In a Go
    node any thread may answer, so there it is the one that waited most."""
    waits = {}
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        try:
            name = (thread / "comm").read_text().strip()
            waits[name] = max(waits.get(name, 0), int((thread / "schedstat").read_text().split()[1]) / 1e9)
        except OSError:
            pass  # ended
    engine = [wait for name, wait in waits.items() if name.startswith(ENGINE_THREAD)]
    return max(engine or waits.values(), default=0)


class Agent:
    """A memberlist-agent or go-peer with its events and its kernel statistics.

    `limits` are options of prlimit, such as --nofile=100. `stderr` replaces the log file.
    """

    def __init__(self, program, folder, name, *arguments, log=None, host="127.0.0.1", port=0, limits=(),
                 stderr=None):
        self.name = name
        self.members = {}  # addresses by name, according to its events
        self.events = collections.Counter()  # (event, node)
        self.failures = []  # nodes reported as failed, in order
        self.join_errors = []  # reasons why no seed, or one of them, could be joined
        self.suspected = set()  # currently suspected nodes
        self.stats = {"drops": {}}
        self.written = 0  # bytes on standard output
        self.may_read = threading.Event()  # cleared: nobody reads its standard output
        self.may_read.set()
        self.port = None
        self.log = pathlib.Path(folder, (log or name) + ".log")
        self.process = processes.start(
            [*(["prlimit", *limits] if limits else []), program, "--name", name, "--bind", f"{host}:{port}",
             *([] if "--profile" in arguments else ["--profile", "local"]), "--events", "json", "--log-level", "warn",
             "--stats-every", f"{int(STATS_EVERY * 1000)}ms", *arguments],
            self.log, mode="wb", dies_with_parent=True, stdout=subprocess.PIPE, **({"stderr": stderr} if stderr else {}))
        self.reader = threading.Thread(target=self.read_events, daemon=True)
        self.reader.start()
        wait_until(f"{name} listens", lambda: self.port is not None or self.process.poll() is not None)
        if self.port is None:
            raise Failed(f"{name} did not start (exit code {self.process.returncode}): {self.log_end()}")

    def read_events(self):
        for line in self.process.stdout:
            self.may_read.wait()
            self.written += len(line)
            try:
                event = json.loads(line)
            except ValueError:
                break  # killed within a line; otherwise the wait fails
            kind, node = event["event"], event.get("node")
            if kind == "stats":
                self.stats = event
                continue
            self.events["leave" if kind == "failed" else kind, node] += 1
            if kind == "listening":
                self.port = int(event["address"].rsplit(":", 1)[1])
            elif kind in ("join_failed", "seed_failed"):
                self.join_errors.append(event["error"])
            elif kind == "suspect":
                self.suspected.add(node)
            elif kind == "refute":
                self.suspected.discard(node)
            elif kind == "join":
                self.members[node] = event["address"]
            elif kind in ("leave", "failed"):
                self.members.pop(node, None)
                self.suspected.discard(node)
                if not event.get("graceful", False):
                    self.failures.append(node)

    def sees(self, names, and_others=False):
        """Returns whether it lists these members, and no others unless allowed."""
        return set(names) <= set(self.members) if and_others else set(names) == set(self.members)

    def drops(self):
        return collections.Counter(self.stats.get("drops"))  # go-peer does not count them

    # --- kernel statistics ---

    def status_kib(self, field):
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith(field + ":"):
                return int(line.split()[1])
        raise Failed(f"{self.name} is gone: no {field}")

    def rss(self):
        return self.status_kib("VmRSS") * 1024

    def peak_rss(self):
        return self.status_kib("VmHWM") * 1024

    def forget_peak(self):
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def unread(self):
        """Returns the bytes of packets that wait in its socket, as the kernel counts them."""
        for _ in range(100):  # the kernel skips a line if another socket closes during the reading
            for line in pathlib.Path("/proc/net/udp").read_text().splitlines()[1:]:
                fields = line.split()
                if int(fields[1].rsplit(":", 1)[1], 16) == self.port:
                    return int(fields[4].split(":")[1], 16)
        raise Failed(f"{self.name} is gone: it has no socket for packets")

    def cpu(self):
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / TICKS

    def is_idle(self):
        """Returns whether it needs less than a fifth of a core. Waiting for one is not idle."""
        before = self.cpu() + waited_for_core(self.process.pid)
        time.sleep(0.25)
        return self.cpu() + waited_for_core(self.process.pid) - before < 0.05

    def log_bytes(self):
        return self.log.stat().st_size

    def log_end(self):
        """Returns its last 3,000 bytes."""
        with self.log.open("rb") as log:
            log.seek(max(0, self.log_bytes() - 3000))
            return log.read().decode(errors="replace")

    def wait_until_read(self) -> None:
        wait_until("packets are read", lambda: self.unread() == 0)

    def next_stats(self):
        """Waits for statistics that include everything up to now, because the next ones may be
        older."""
        if counts_only:
            self.wait_until_read()
        for _ in range(2):
            before = self.stats
            wait_until("new figures", lambda: self.stats is not before)

    def leave(self):
        self.process.send_signal(signal.SIGTERM)
        wait_until(f"{self.name} leaves", lambda: self.process.poll() is not None)
        self.stop()

    def stop(self):
        processes.kill(self.process)
        self.reader.join(5)
        self.process.stdout.close()

    # --- sending to it ---

    @property
    def address(self):
        return ("127.0.0.1", self.port)

    def connect(self, timeout=5.0, source="127.0.0.1"):
        return socket.create_connection(self.address, patience(timeout), (source, 0))

    def say(self, data, timeout=PATIENCE, source="127.0.0.1", read_after=0):
        """Writes `data` to a new stream, half closes it, and returns everything that it answers.
        Reads nothing for the first `read_after` seconds."""
        try:
            stream = self.connect(timeout, source)
        except ConnectionResetError:
            return b""  # it has no place for the stream
        with stream:
            answer = b""
            try:
                stream.sendall(data)
                stream.shutdown(socket.SHUT_WR)
                if not counts_only:
                    time.sleep(read_after)
                while part := stream.recv(65536):
                    answer += part
            except (ConnectionError, socket.timeout, OSError):
                pass  # closed before reading everything, which is allowed
            return answer

    def answers_ping(self):
        """Returns whether it acknowledges a ping by packet."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.settimeout(0.5)
            sock.sendto(wire.ping(4711, self.name), self.address)
            try:
                return sock.recv(2048)[:1] in (b"\x02", b"\x07", b"\x09", b"\x0c")
            except (socket.timeout, ConnectionError):
                return False


class Cluster:
    """`victim`, the attacked node, and two peers that report on it. Stops all of them at the end.

    In `arguments`, "{name}" stands for an agent's name and "{folder}" for `folder`.
    """

    names = ("victim", "peer-1", "peer-2")

    def __init__(self, program, folder, *arguments, limits=()):
        self.program, self.folder, self.arguments, self.limits = program, folder, arguments, limits
        self.agents = []
        try:
            for name in self.names:
                seeds = [word for agent in self.agents[:1] for word in ("--join", f"127.0.0.1:{agent.port}")]
                self.agents.append(self.start(name, *seeds))
            self.victim, self.peers = self.agents[0], self.agents[1:]
            self.wait_until_whole()
            # A join's result follows its members, and must not count as an attack's effect.
            wait_until("the joins are reported", lambda: all(peer.events["joined", None] or peer.join_errors for peer in self.peers))
        except BaseException:
            self.stop()
            raise

    def start(self, name, *arguments, port=None, **options):
        common = [argument.format(name=name, folder=self.folder) for argument in self.arguments]
        # Only its log tells that a port is taken. Without one, the kernel has to choose.
        ports = [0] if "stderr" in options else PORTS
        for attempt in range(5):
            try:
                return Agent(self.program, self.folder, name, *arguments, *common,
                             port=port or random.choice(ports), **{"limits": self.limits, **options})
            except Failed as failure:
                if "already in use" not in str(failure):
                    raise
                if port or attempt == 4:
                    raise PortTaken(str(failure)) from failure

    def replace_victim(self, *arguments, **options):
        """Starts a victim of the same name that has not joined the cluster yet."""
        self.victim.leave()
        wait_until("its peers see it leave", lambda: all(agent.sees(self.names[1:]) for agent in self.peers))
        self.victim = self.agents[0] = self.start("victim", *arguments, **options)

    def is_calm(self):
        return not any(agent.suspected for agent in self.agents)

    def is_whole(self, and_others=False):
        return all(agent.sees(self.names, and_others) for agent in self.agents)

    def wait_until_whole(self):
        wait_until("all see all", self.is_whole)

    def stop(self):
        for agent in self.agents:
            agent.stop()


class Flood:
    """Sends from `threads` threads until the time is over, and counts the packets. With --counts,
    each thread calls `send` a fixed number of times."""

    ROUNDS = 10

    def __init__(self, seconds, threads, send):
        self.sent = queue.SimpleQueue()
        end = time.monotonic() + seconds
        workers = [threading.Thread(target=self.run, args=(end, send)) for _ in range(threads)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join()
        self.total = sum(self.sent.get() for _ in workers)

    def run(self, end, send):
        if counts_only:
            return self.sent.put(sum(send() for _ in range(self.ROUNDS)))
        count = 0
        while time.monotonic() < end:
            count += send()
        self.sent.put(count)
