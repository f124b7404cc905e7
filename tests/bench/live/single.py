"""Rows about a single node: what it does in a second, how fast it starts, and its longest step."""
import os
import pathlib
import re
import socket
import subprocess
import sys
import time

import kernel
from nodes import ENVIRONMENT, PORT, PROGRAMS, Cluster, Failed, command, wait_until
from plan import figure

sys.path.append(str(pathlib.Path(__file__).parents[2] / "support"))
from crowd import Crowd, wire  # noqa: E402

SENDER_CORE, NODE_CORE = min(os.sched_getaffinity(0)), max(os.sched_getaffinity(0))
SENDER = ("127.0.0.1", PORT + 1)
PACKETS = "live_packets"
KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
PAYLOAD = b"m" * 200


def send(bench, task, host, packet, *more):
    """Returns how many packets were sent, and how many were answered."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as connected:
        connected.bind(SENDER)
        connected.connect((host, PORT))
        output = subprocess.run(["taskset", "-c", str(SENDER_CORE), bench.programs / PACKETS, task, str(bench.plan.round_ms), packet.hex(),
                                 *map(str, more)], stdin=connected, check=True, capture_output=True).stdout
    sent, answered = map(int, output.split())
    return sent, answered


def measure_messages(bench):
    """Measures how many user messages a node handles when they come as fast as possible."""
    plain = wire.user(PAYLOAD)
    sealed = subprocess.run([bench.programs / "memberlist-debug-codec", "encode", "user", "--key", KEY, "--payload", PAYLOAD], check=True,
                            capture_output=True, text=True).stdout
    figures = {kind: {} for kind in PROGRAMS}
    for name, packet, arguments, members in (("plain", plain, [], 0), ("AES-256", bytes.fromhex(sealed), ["--encrypt", KEY], 0),
                                             ("1,000 members", plain, ["--compression", "none"], bench.plan.crowd)):
        for kind in PROGRAMS:
            figures[kind][name] = flood(bench, kind, packet, arguments, members)
    return figures


def flood(bench, kind, packet, arguments, members):
    """Returns the share of the messages that a node has received, and its processor time for each."""
    shares, times = [], []
    with Cluster(bench, kind, core=NODE_CORE, arguments=["--user-messages", "false", "--stats-every", "50ms", *arguments]) as cluster:
        node, = cluster.grow(1)
        if members:
            Crowd(members).introduce(PORT, PAYLOAD[:64], host=node.host)
        for _ in range(bench.plan.rounds):
            count, cpu = node.user_messages(), node.cpu_seconds()
            sent, _ = send(bench, "flood", node.host, packet)
            received = final_count(node, count) - count
            shares.append(100 * received / sent)
            times.append((node.cpu_seconds() - cpu) / received * 1e6)
    return {"received": figure("%", shares), "cpu": figure("µs", times)}


def final_count(node, before):
    """Waits until a node has counted all messages that it will receive."""
    wait_until(f"{PROGRAMS[node.kind]} receives messages", lambda: node.user_messages() > before, 10)
    count = 0
    while count != node.user_messages():
        count = node.user_messages()
        time.sleep(0.15)
    return count


def measure_start(bench):
    """Measures how long a program needs from its start until it has joined a running agent."""
    times = {kind: [] for kind in PROGRAMS}
    with Cluster(bench, "C++") as cluster:
        seed, = cluster.grow(1)
        for i in range(bench.plan.starts):
            for kind, host in zip(PROGRAMS, (cluster.address(2 * i + 1), cluster.address(2 * i + 2))):
                times[kind].append(milliseconds_to_join(command(bench, kind, host, host, seed)))
    return {kind: {"start": figure("ms", values)} for kind, values in times.items()}


def milliseconds_to_join(program):
    start = time.perf_counter()
    with subprocess.Popen(program, env=ENVIRONMENT, stdout=subprocess.PIPE) as process:
        try:
            for line in process.stdout:
                if b'"event":"joined"' in line:
                    return (time.perf_counter() - start) * 1000
            raise Failed("a node ended before it had joined")
        finally:
            process.kill()


def measure_steps(bench):
    """Measures the longest step of a node with many members: when they change, and in a push/pull."""
    values = []
    for _ in range(bench.plan.steps_runs):
        output = subprocess.run([bench.programs / "node_under_churn", str(bench.plan.steps_members)], capture_output=True, text=True).stdout
        values.append(max(float(longest) for longest in re.findall(r"steps, longest ([\d.]+) ms", output)))
    return {"C++": {"step": figure("ms", values)}}
