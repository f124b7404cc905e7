#!/usr/bin/env python3
"""python_service.py BIN

Runs the guide's registry.py beside agents, kills it, and restarts its agent. Needs root, for a
network of its own."""
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import network
import processes

ROOT = pathlib.Path(__file__).resolve().parents[3]
SERVICE = ROOT / "examples/registry.py"
LIMIT = 120
AGENT = f"{sys.argv[1]}/memberlist-agent"


def control(host):
    return f"{temporary}/{host}.sock"


def start_agent(host):
    # No member fails, so only its time to live can end an entry.
    return processes.start([AGENT, "--name", f"n{host}", "--bind", f"127.0.0.{host}", "--control", control(host),
                            "--join", "127.0.0.1", "--suspicion-mult", "100"], os.devnull, env=processes.ENVIRONMENT)


class Service:
    def __init__(self, folder, host, address):
        self.output, self.log = folder / f"{address}.out", folder / f"{address}.log"
        dead_proxy = {"http_proxy": "http://127.0.0.1:9", "no_proxy": ""}
        self.process = processes.start([sys.executable, SERVICE, control(host), address],
                                       self.log, self.output, env=os.environ | dead_proxy)

    def lists(self):
        return [line.split()[1:] for line in self.output.read_text().split("\n")[:-1]]

    def wait_for(self, *peers):
        processes.wait_until(f"{self.output.stem} lists {peers}", lambda: self.lists()[-1:] == [list(peers)], LIMIT)


def entries_at(host):
    return subprocess.run([AGENT, "table", "list", "web", "--sync=false", "--control", control(host)],
                          capture_output=True, text=True, check=False).stdout


def services_follow_each_other(folder):
    a, b, c = Service(folder, 1, "a:80"), Service(folder, 2, "b:80"), Service(folder, 1, "c:80")
    processes.wait_until("a service reports that its agent is down", lambda: "agent:" in b.log.read_text(), LIMIT)
    seed, agent = start_agent(1), start_agent(2)
    processes.wait_until("the seed has entries", lambda: "a:80" in entries_at(1), LIMIT)
    # This entry cannot expire while its agent is paused.
    subprocess.run([AGENT, "table", "set", "web", "fixed:80", "up", "--control", control(1)], check=True)
    for service in (a, b):
        service.wait_for("a:80", "b:80", "c:80", "fixed:80")

    # b misses the end of c, so only the mark can tell it.
    lists_before = len(b.lists())
    processes.kill(agent, c.process)
    processes.wait_until("the killed service's entry ends", lambda: "c:80" not in a.lists()[-1], LIMIT)

    seed.send_signal(signal.SIGSTOP)
    start_agent(2)
    processes.wait_until("a renewal restores the entry", lambda: "b:80" in entries_at(2), LIMIT)
    seed.send_signal(signal.SIGCONT)
    for service in (b, a):
        service.wait_for("a:80", "b:80", "fixed:80")
    assert all("fixed:80" in peers for peers in b.lists()[lists_before:]), f"b dropped a live peer: {b.lists()}"


if __name__ == "__main__":
    guide = ROOT / "docs/guide/sharing-state.md"
    assert f"(../../examples/{SERVICE.name})" in guide.read_text(), f"{guide} does not link to registry.py"
    network.enter()
    with tempfile.TemporaryDirectory() as temporary:
        services_follow_each_other(pathlib.Path(temporary))
    print("registry: ok")
