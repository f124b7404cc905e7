#!/usr/bin/env python3
"""bystander.py PID PORT PACKET: pings a node every 20 ms, with this packet in hexadecimal, until standard input ends.

Then prints two times in seconds: the longest that a ping and those after it went without any answer, and how much of that the
node waited for a core. It runs in a process of its own and uses the kernel's time of arrival, so that other load on Python does
not count.
"""
import select
import socket
import struct
import subprocess
import sys
import time

import live

EVERY = 0.02
SO_TIMESTAMPNS = 35  # Linux; missing in Python's socket module


class Bystander:
    """Pings `agent` in the background, from now to `longest_silence()` or the end of a `with`."""

    def __init__(self, agent, packet):
        self.process = subprocess.Popen([sys.executable, "-B", __file__, str(agent.process.pid), str(agent.port), packet.hex()],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.process.stdout.readline()  # the first answer

    def longest_silence(self):
        """Returns both times."""
        silent, waited = self.process.communicate()[0].split()
        return float(silent), float(waited)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stdin.close()
        self.process.wait()


class Watch:
    """Measures one silence after another and keeps the longest."""

    def __init__(self, pid):
        self.pid, self.since, self.waits, self.longest = pid, None, 0, (0, 0)

    def sent(self, now):
        if self.since is None:
            self.since, self.waits = now, live.waited_for_core(self.pid)

    def answered(self, at):
        if self.since is None or at < self.since:
            return
        silent = at - self.since
        waited = min(silent, live.waited_for_core(self.pid) - self.waits) if silent > EVERY else 0
        self.longest = max(self.longest, (silent, waited), key=lambda times: times[0] - times[1])
        self.since = None


def receive(sock):
    """Returns when the next packet arrived."""
    _, extra, _, _ = sock.recvmsg(65536, 256)
    seconds, nanoseconds = struct.unpack("ll", extra[0][2])
    return seconds + nanoseconds / 1e9


def main():
    pid, port, packet = int(sys.argv[1]), int(sys.argv[2]), bytes.fromhex(sys.argv[3])
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
    sock.connect(("127.0.0.1", port))
    watch, next_ping, is_first = Watch(pid), time.time(), True
    while True:
        readable, _, _ = select.select([sock, sys.stdin], [], [], max(0, next_ping - time.time()))
        try:
            if sock in readable:
                watch.answered(receive(sock))
                if is_first:
                    print("answered", flush=True)
                is_first = False
            if (now := time.time()) >= next_ping:
                next_ping = now + EVERY
                watch.sent(now)
                sock.send(packet)
        except ConnectionError:
            pass  # nobody listens any more
        if sys.stdin in readable:
            break
    watch.answered(time.time())  # a silence that lasts counts, too
    print(*watch.longest)


if __name__ == "__main__":
    main()
