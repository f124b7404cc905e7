"""A cluster of real nodes on loopback, one of which serves the status page."""
import json
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from processes import ENVIRONMENT, poll, start

GOSSIP_PORT = 7946
LIMIT = 120  # seconds; other work may slow the nodes down


class Node:
    """A process of memberlist-agent or go-peer."""

    def __init__(self, program, name, ip, *options):
        self.name, self.address = name, f"{ip}:{GOSSIP_PORT}"
        self.log = tempfile.TemporaryFile()
        self.process = start(
            [program, "--name", name, "--bind", self.address, "--events", "json", *options],
            dies_with_parent=True, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self.log)
        first = self.process.stdout.readline()
        if not first:
            raise AssertionError(f"{name} did not start: {self.log_text()}")
        assert json.loads(first)["event"] == "listening", first
        # Nobody reads further events; both programs would drop them or wait.
        self.reader = subprocess.Popen(["cat"], stdin=self.process.stdout, stdout=subprocess.DEVNULL)
        self.process.stdout.close()

    def log_text(self):
        self.log.seek(0)
        return self.log.read().decode(errors="replace")

    def url(self):
        """Where it serves its page."""
        found = poll(lambda: re.search(r"serving HTTP on (\S+)", self.log_text()), LIMIT, 0.05)
        assert found, f"{self.name} does not serve HTTP: {self.log_text()}"
        return f"http://{found[1]}/"

    def stop(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        self.process.wait(LIMIT)
        self.reader.wait(LIMIT)
        self.log.close()


class Cluster:
    """Use as a context manager. `has_go` says whether there are Go nodes, `options` are for all agents."""

    def __init__(self, programs, network, *options):
        self.programs, self.network, self.options = pathlib.Path(programs), network, options
        self.has_go = (self.programs / "go-peer").exists()
        self.nodes = {}
        self.started = 0
        self.folder = tempfile.TemporaryDirectory()

    def __enter__(self):
        self.url = self.start("cpp-1", "--http", "127.0.0.1:0", "--control", self.control("cpp-1")).url()
        return self

    def __exit__(self, *_):
        for node in self.nodes.values():
            node.stop()
        self.folder.cleanup()

    def control(self, name):
        """The path of that agent's control socket."""
        return f"{self.folder.name}/{name}.sock"

    def start(self, name, *options, is_go=False):
        """Starts a node, which joins the others."""
        is_go = is_go and self.has_go
        program = self.programs / ("go-peer" if is_go else "memberlist-agent")
        seeds = [option for node in list(self.nodes.values())[:1] for option in ("--join", node.address)]
        self.started += 1
        self.nodes[name] = Node(program, name, f"{self.network}.{self.started}", *seeds, *options,
                                *(() if is_go else self.options))
        return self.nodes[name]

    def stop(self, name, how=signal.SIGKILL):
        self.nodes.pop(name).stop(how)
