#!/usr/bin/env python3
"""bench.py --bin BIN [--members N] [--events N]

Measures our agent and one of Go's, one after the other: the memory of an agent with N members, and what an event costs that a client
sends and another receives. Prints a table for docs/performance.md. Nothing else should run on the machine.
"""
import argparse
import contextlib
import os
import pathlib
import shutil
import socket
import statistics
import struct
import sys
import tempfile
import threading
import time

sys.path.append(str(pathlib.Path(__file__).parents[2] / "support"))
from crowd import Crowd, wire  # noqa: E402
from nodes import CppNode, GoNode, free_port, wait_until

TAGS = b"\xff\x82" + wire.pack("role") + wire.pack("web") + wire.pack("zone") + wire.pack("eu-west-1a")
SERF_VERSIONS = bytes([1, 5, 2, 2, 5, 5])
HANDSHAKE = b"\x82\xa7Command\xa9handshake\xa3Seq\x01\x81\xa7Version\x01"
RUNS = 5


def resident(pid):
    """In MB."""
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6


def processor_time(pid):
    """In seconds."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def read_all(client):
    with contextlib.suppress(OSError):  # closed
        while client.recv(1 << 16):
            pass


def send_events(address, count):
    """Returns how many events per second the agent accepted, while another client received them."""
    host, port = address.split(":")
    listener, sender = (socket.create_connection((host, int(port))) for _ in range(2))
    listener.sendall(HANDSHAKE + b"\x82\xa7Command\xa6stream\xa3Seq\x02\x81\xa4Type\xa4user")
    threading.Thread(target=read_all, args=(listener,), daemon=True).start()
    requests = b"".join(b"\x82\xa7Command\xa5event\xa3Seq\xce" + struct.pack(">I", i) +
                        b"\x83\xa8Coalesce\xc2\xa4Name\xa6deploy\xa7Payload\xc4\x04" + struct.pack(">I", i) for i in range(count))
    start = time.monotonic()
    threading.Thread(target=sender.sendall, args=(HANDSHAKE + requests,), daemon=True).start()
    answered = 0
    while answered <= count:
        answered += sender.recv(1 << 16).count(b"\xa5Error")
    seconds = time.monotonic() - start
    listener.close()
    sender.close()
    return count / seconds


def measure(start, options, folder):
    """Returns MB without and with the members, events per second, and microseconds of processor time per event."""
    node = start(folder)
    try:
        wait_until("the agent runs", node.members)
        time.sleep(2)
        alone = resident(node.process.pid)
        before, rates = processor_time(node.process.pid), []
        for _ in range(RUNS):
            rates.append(send_events(node.rpc.split("=")[1], options.events))
        each = (processor_time(node.process.pid) - before) / RUNS / options.events * 1e6
    finally:
        node.kill()
    node = start(folder)
    try:
        crowd = Crowd(options.members)
        crowd.introduce(node.port, TAGS, SERF_VERSIONS)
        wait_until("all members are known", lambda: len(node.members()) > options.members, 60)
        time.sleep(30)
        return alone, resident(node.process.pid), statistics.median(rates), each
    finally:
        node.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--members", type=int, default=1000)
    parser.add_argument("--events", type=int, default=20000)
    options = parser.parse_args()
    folder = tempfile.mkdtemp(prefix="serf-bench.")

    def ours(folder):
        node, rpc = CppNode(f"{options.bin}/memberlist-agent", f"{folder}/ours", "ours"), f"127.0.0.1:{free_port()}"
        node.rpc = f"-rpc-addr={rpc}"
        return node.start("--compression", "none", "--rpc", rpc)

    def theirs(folder):
        node = GoNode(f"{options.bin}/serf", f"{folder}/theirs", "theirs")
        node.launch([node.program, "agent", f"-node={node.member}", f"-bind={node.address}", node.rpc, "-disable-compression"])
        return node

    print(f"| agent | memory alone | with {options.members:,} members | events per second | processor time per event |\n|---|---:|---:|---:|---:|")
    for name, start in (("memberlist-agent --serf", ours), ("Serf's own, 0.11.0", theirs)):
        alone, full, rate, each = measure(start, options, folder)
        print(f"| {name} | {alone:.0f} MB | {full:.0f} MB | {rate:,.0f} | {each:.0f} µs |", flush=True)
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
