"""Clusters of real nodes on loopback, each node with an address of its own."""
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import kernel
from processes import ENVIRONMENT, Failed, kill, start, wait_until
from stock_buffers import clamp

PROGRAMS = {"C++": "memberlist-agent", "Go": "go-peer"}
RUST_PROGRAMS = {"foca": "foca-peer", "al8n": "al8n-peer"}  # built only where there is Rust
TABLE_PROGRAMS = {"tables": "live_tables", "chitchat": "chitchat-peer"}
PLAIN_GO = "plain Go"  # stands for Go where memory is compared
EXECUTABLES = PROGRAMS | RUST_PROGRAMS | TABLE_PROGRAMS | {PLAIN_GO: "plain-peer"}
PORT = 7946
SEEDS = 8  # the first nodes; every other node joins one of them
BATCH = 25  # nodes that start at the same time
# So that no cluster gets packets meant for the one before it.
NETWORKS = itertools.cycle(range(1, 255))


def command(bench, kind, name, host, seed=None):
    return [bench.programs / EXECUTABLES[kind], "--name", name, "--bind", f"{host}:{PORT}", "--profile", bench.plan.profile,
            "--events", "json", "--log-level", "error", *(["--join", f"{seed.host}:{PORT}"] if seed else [])]


class Node:
    """A memberlist-agent or go-peer that writes its events to a file. The kernel stops it when this
    program ends, for whatever reason."""

    def __init__(self, bench, kind, name, host, seed=None, core=None, arguments=(), gate=None, agent_arguments=(),
                 stdin=subprocess.DEVNULL):
        self.bench, self.kind, self.name, self.host = bench, kind, name, host
        self.events = bench.folder / f"{host}.json"
        self.ready_event = b'"event":"joined"' if seed else b'"event":"listening"'
        self.is_ready = self.is_clamped = False
        prefix = ["taskset", "-c", str(core)] if core is not None else []
        if kind == "C++":
            arguments = [*arguments, *agent_arguments]
        if gate is not None:
            prefix += ["nice", "-n", "19", "sh", "-c", 'read -r _; exec "$@"', "sh"]
        self.events.write_bytes(b"")
        self.process = start([*prefix, *command(bench, kind, name, host, seed), *arguments], bench.errors, self.events,
                             dies_with_parent=True, env=ENVIRONMENT, stdin=gate or stdin)

    def check_running(self):
        if self.process.poll() is not None:
            raise Failed(f"{EXECUTABLES[self.kind]} {self.name} has ended")

    def becomes_ready(self):
        """Returns whether it has joined, or listens if it has no seed."""
        self.check_running()
        self.is_ready = self.is_ready or self.ready_event in self.events.read_bytes()
        self.clamp_if_listening()
        return self.is_ready

    def clamp_if_listening(self):
        """A node reports its first event after it has set up its sockets."""
        if not self.is_clamped and self.events.stat().st_size and self.process.poll() is None:
            clamp(self.process.pid)
            self.is_clamped = True

    def members(self):
        """Returns how many nodes it lists, itself included."""
        with self.events.open("rb") as events:
            events.seek(max(0, os.fstat(events.fileno()).st_size - 4096))
            counts = re.findall(rb'"members":(\d+)}\n', events.read())
        return int(counts[-1]) if counts else 0

    def event_times(self):
        """Returns {(event, node): time} for all events about nodes, in UTC."""
        whole_lines = self.events.read_bytes().rpartition(b"\n")[0]
        events = (json.loads(line) for line in whole_lines.splitlines())
        return {(event["event"], event["node"]): event["time"] for event in events if "node" in event}

    def failed_probes(self):
        return self.events.read_bytes().count(b'"accuser":"%s"' % self.name.encode())

    def user_messages(self):
        """Returns how many it has received. Needs --stats-every."""
        counts = re.findall(rb'"user_messages":(\d+)', self.events.read_bytes())
        return int(counts[-1]) if counts else 0

    def cpu_seconds(self):
        self.check_running()
        return kernel.cpu_seconds(self.process.pid)

    def memory_mb(self):
        self.check_running()
        return kernel.shared_memory_mb(self.process.pid)


class Cluster:
    """Its nodes are of the given kinds in turn. Use it in a `with` statement, which stops them at
    the end."""

    def __init__(self, bench, *kinds, **options):
        self.bench, self.options = bench, options
        self.kinds, self.network = itertools.cycle(kinds), next(NETWORKS)
        self.nodes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        kill(*(node.process for node in self.nodes))
        for node in self.nodes:
            node.events.unlink()

    def address(self, i):
        return f"127.{self.network}.{i // 250}.{i % 250 + 1}"

    def next_seed(self) -> Node | None:
        i = len(self.nodes)
        return self.nodes[i % min(i, SEEDS)] if i else None

    def start(self, gate=None):
        """Starts one more node and returns it without waiting. `gate` is a pipe, whose end the
        node waits for."""
        i = len(self.nodes)
        self.nodes.append(Node(self.bench, next(self.kinds), f"n{i}", self.address(i), self.next_seed(), gate=gate, **self.options))
        return self.nodes[-1]

    def grow(self, size, limit=60):
        """Starts nodes until there are `size`, in batches. A batch has to join before the next one
        starts, so that the machine keeps up; the limit is for each of them."""
        while len(self.nodes) < size:
            count = min(BATCH, size - len(self.nodes)) if self.nodes else 1
            batch = [self.start() for _ in range(count)]
            wait_until(f"{len(self.nodes)} nodes join", lambda: all(node.becomes_ready() for node in batch), limit)
        return self.nodes

    def start_together(self, size):
        """Starts nodes until there are `size`, all at the same moment. They yield the processor to
        the seeds, which would otherwise answer all joins with a thousandth of a core each."""
        self.grow(min(SEEDS, size - 1))
        reading, writing = os.pipe()
        with open(reading, "rb") as gate, open(writing, "wb"):
            while len(self.nodes) < size:
                self.start(gate)
        return self.nodes

    def wait_until_calm(self, limit=120):
        """Waits until all nodes list each other and have nothing left to gossip. Until then, each
        sends 15 packets a second; after that, about two."""
        size = len(self.nodes)
        wait_until(f"all {size} nodes list each other", lambda: all(node.members() == size for node in self.nodes), limit)
        wait_until(f"{size} nodes have nothing to gossip", lambda: self.packets_per_node() < 5, limit)

    def packets_per_node(self):
        """Returns how many packets each node sends in a second."""
        before = kernel.sent_packets()
        time.sleep(0.5)
        return 2 * (kernel.sent_packets() - before) / len(self.nodes)
