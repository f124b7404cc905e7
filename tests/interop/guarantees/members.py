"""Members in C++ and Go behind one interface.

Both programs take the arguments NAME HOST PORT ADVERTISED-PORT SUSPICION-MULT plain|sealed. A sealed member has a key, a label
and compression. They read lines `NUMBER COMMAND`, run them concurrently, and print `NUMBER RESULT`. Unless a command asks
for something, its result is `ok` or the name that C++ has for the error.

    join ADDRESS, members, leave
    send|post MEMBER LABEL BYTES
    broadcast LABEL BYTES [KEY]
    request MEMBER TOPIC LABEL BYTES MILLISECONDS   `echo` replies, `fail` fails, and `hold` replies after `release`
    set KEY VALUE, lease KEY VALUE MILLISECONDS, erase KEY, sync, entries   these open a table of at most 8 KiB

They print `message LABEL BYTES` or `request LABEL BYTES` for whatever reaches a handler.

Before a member joins, its socket buffers are clamped to those of a stock Linux kernel."""
import contextlib
import itertools
import os
import subprocess
import threading
import warnings

import processes
import stock_buffers
from relay import Relay

LIMIT = 180  # seconds; only ends a scenario that hangs
# Each member has an address of its own, and no outgoing connection takes these ports, so it can
# restart there.
PORT, RELAY_PORT = 17946, 17947
hosts = (f"127.{1 + os.getpid() // 250 % 250}.{(os.getpid() + i // 250) % 250}.{1 + i % 250}" for i in itertools.count())
hosts_lock = threading.Lock()


def expect(got, *allowed):
    if got not in allowed:
        raise processes.Failed(f"got {got!r:.300}, expected {' or '.join(map(repr, allowed)):.300}")


def until(what, condition):
    return processes.wait_until(what, condition, LIMIT, pause=0.005, longest_pause=0.2)


class Member:
    def __init__(self, kind, host, command, log):
        self.kind, self.host, self.command, self.log = kind, host, command, log
        self.relay = self.process = None
        self.numbers = itertools.count()
        self.changed = threading.Condition()
        self.results, self.handled = {}, []

    def start(self):
        self.has_ended = False
        self.process = processes.start(self.command, self.log, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        self.ask("members")  # it answers once it listens
        try:
            stock_buffers.clamp(self.process.pid)
        except OSError as error:  # the guarantees are still worth checking
            warnings.warn(f"the members keep the socket buffers of this host: {error.strerror}")

    def read(self):
        for line in self.process.stdout:
            first, _, rest = line.decode().strip().partition(" ")
            with self.changed:
                if first.isdigit():
                    self.results[int(first)] = rest
                else:
                    self.handled.append(tuple(rest.split()))
                self.changed.notify_all()
        with self.changed:
            self.has_ended = True
            self.changed.notify_all()

    def kill(self):
        if self.process:
            processes.kill(self.process)
            self.reader.join()

    def begin(self, command):
        number = next(self.numbers)
        self.process.stdin.write(f"{number} {command}\n".encode())
        self.process.stdin.flush()
        return number

    def result(self, number):
        with self.changed:
            self.changed.wait_for(lambda: number in self.results or self.has_ended, LIMIT)
            if number not in self.results:
                raise processes.Failed(f"{self.log.stem} has not finished a command")
            return self.results[number]

    def ask(self, command):
        return self.result(self.begin(command))

    def do(self, *commands):
        for command in commands:
            expect(self.ask(command), "ok")

    def join(self, other):
        self.do(f"join {other.host}:{PORT}")

    def labels(self):
        return [label for label, _ in self.handled]

    def hears(self, *labels):
        until(f"{self.log.stem} hears {labels[-1]}", lambda: set(labels) <= set(self.labels()))

    def entries(self):
        return set(self.ask("entries").split())

    def shows(self, *entries):
        until(f"{self.log.stem} shows {entries!r:.100}", lambda: self.entries() == set(entries))


class Cluster(contextlib.ExitStack):
    """The member a has the first of the two kinds, and all others have the second."""

    def __init__(self, programs, kinds, folder):
        super().__init__()
        self.programs, self.kinds, self.folder = programs, kinds, folder

    def start(self, names="ab", *, relayed=False, detects_failures=False):
        """Unless they are to detect failures, members outlast any pause of a busy machine."""
        members = []
        for name in names:
            kind = self.kinds[name != "a"]
            with hosts_lock:
                host = next(hosts)
            command = [self.programs[kind], name, host, str(PORT), str(RELAY_PORT if relayed else PORT),
                       "4" if detects_failures else "100", "plain" if relayed else "sealed"]
            member = Member(kind, host, command, self.folder / f"{name}.log")
            if relayed:
                member.relay = Relay((host, RELAY_PORT), (host, PORT))
                self.callback(member.relay.close)
            self.callback(member.kill)
            member.start()
            expect(member.ask("members"), "1")
            for other in members:
                member.join(other)
            members.append(member)
        until("all list each other", lambda: all(each.ask("members") == str(len(names)) for each in members))
        return members
