"""Rows that compare our agent with Go's node, with two Rust crates and with a bare echo."""
import contextlib
import itertools
import socket
import statistics
import subprocess
import time

import kernel
from nodes import PLAIN_GO, PORT, PROGRAMS, RUST_PROGRAMS, Cluster
from plan import figure
from processes import Failed, kill, start, wait_until
from single import KEY, NODE_CORE, PACKETS, PAYLOAD, SENDER, Crowd, send, wire

# Each with the number of pings on their way, and whether they are encrypted.
PINGS = {"lone ping": (1, False), "ping": (128, False), "ping, AES-256": (128, True)}


class Echo:
    """A program that does nothing but answer packets."""
    host = "127.0.0.1"

    def __init__(self, bench):
        answer = wire.message(wire.ACK, SeqNo=1, Payload=None)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as bound:
            bound.bind((self.host, PORT))
            self.process = start(["taskset", "-c", str(NODE_CORE), bench.programs / PACKETS, "echo", str(len(answer))],
                                 dies_with_parent=True, stdin=bound)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        kill(self.process)

    def cpu_seconds(self):
        return kernel.cpu_seconds(self.process.pid)


def built_kinds(bench):
    return [kind for kind, program in (PROGRAMS | RUST_PROGRAMS).items() if (bench.programs / program).exists()]


def printed_packet(*command):
    return bytes.fromhex(subprocess.run(command, check=True, capture_output=True, text=True).stdout)


def ping_for(bench, node, is_encrypted):
    if node.kind in RUST_PROGRAMS:
        return printed_packet(bench.programs / RUST_PROGRAMS[node.kind], "ping", "--name", node.name,
                              "--bind", f"{node.host}:{PORT}", "--from", f"{SENDER[0]}:{SENDER[1]}")
    return printed_packet(bench.programs / "memberlist-debug-codec", "encode", "ping", *(["--key", KEY] if is_encrypted else []),
                          "--seq-no", "1", "--node", node.name, "--source-addr", SENDER[0], "--source-port", str(SENDER[1]),
                          "--source-node", "bench")


def microseconds_per_answer(bench, target, packet, in_flight):
    # The program's start does not count.
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as first:
        first.bind(SENDER)
        first.settimeout(10)
        first.sendto(packet, (target.host, PORT))
        first.recv(2048)
    before = target.cpu_seconds()
    _, answered = send(bench, "ask", target.host, packet, in_flight)
    if not answered:
        raise Failed(f"no answers from {target.host}")
    return (target.cpu_seconds() - before) / answered * 1e6


def ping_round(bench, kind, in_flight, is_encrypted):
    """Starts a new node, because foca takes the sender for a member, and soon for a dead one."""
    if kind == "echo":
        with Echo(bench) as echo:
            return microseconds_per_answer(bench, echo, wire.ping(1, "n0"), in_flight)
    with Cluster(bench, kind, core=NODE_CORE, arguments=["--encrypt", KEY] if is_encrypted else []) as cluster:
        node, = cluster.grow(1)
        return microseconds_per_answer(bench, node, ping_for(bench, node, is_encrypted), in_flight)


def measure_pings(bench):
    """Measures the processor time of a ping and its answer, the programs taking turns."""
    figures = {kind: {} for kind in ("echo", *built_kinds(bench))}
    for name, (in_flight, is_encrypted) in PINGS.items():
        times = {kind: [] for kind in (PROGRAMS if is_encrypted else figures)}
        for _ in range(bench.plan.ping_rounds):
            for kind, values in times.items():
                values.append(ping_round(bench, kind, in_flight, is_encrypted))
        for kind, values in times.items():
            figures[kind][name] = figure("µs", values)
    return figures


def measure_rest(bench):
    """Measures an idle cluster of each kind, all at the same time."""
    size, seconds, windows = bench.plan.rest
    with contextlib.ExitStack() as stack:
        clusters = {kind: stack.enter_context(Cluster(bench, kind)).grow(size) for kind in (*built_kinds(bench), PLAIN_GO)}
        wait_until("all nodes list each other",
                   lambda: all(node.members() == size for nodes in clusters.values() for node in nodes), 120)
        time.sleep(seconds / 2)  # for the rest of the gossip
        totals = [totals_of(clusters)]
        for _ in range(windows):
            time.sleep(seconds)
            totals.append(totals_of(clusters))

        def rates(kind, column):
            return [(after[kind][column] - before[kind][column]) / (after[kind][0] - before[kind][0])
                    for before, after in itertools.pairwise(totals)]
        return {kind: {"rest": {"cpu": figure("ms", [60e3 * rate for rate in rates(kind, 1)]),
                                "wake-ups": figure("", rates(kind, 2)),
                                "memory": figure("MB", [node.memory_mb() for node in clusters[PLAIN_GO if kind == "Go" else kind]])}}
                for kind in built_kinds(bench)}


def totals_of(clusters):
    """Returns the time, and the processor time and wake-ups of the average node, for each kind."""
    return {kind: (time.monotonic(), statistics.mean(node.cpu_seconds() for node in nodes),
                   statistics.mean(kernel.wake_ups(node.process.pid) for node in nodes))
            for kind, nodes in clusters.items()}


def measure_table(bench):
    """Measures the private memory of a node that has learned of many members in a push/pull."""
    members, seconds = bench.plan.table
    with Cluster(bench, "C++", arguments=["--compression", "none"]) as cpp, Cluster(bench, PLAIN_GO, arguments=["--compression", "none"]) as go:
        nodes = [*cpp.grow(1), *go.grow(1)]
        for node in nodes:
            Crowd(members).introduce(PORT, PAYLOAD[:64], host=node.host)
        wait_until("the nodes list all members", lambda: all(node.members() == members + 1 for node in nodes), 60)
        time.sleep(seconds)
        if any(node.members() != members + 1 for node in nodes):
            raise Failed("a node has lost members")
        return {kind: {"table": figure("MB", [kernel.private_memory_mb(node.process.pid)])} for kind, node in zip(PROGRAMS, nodes)}
