"""transports.py BIN DSKIT-NODE SECONDS: what transports.sh runs."""

import json
import math
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from socketserver import BaseRequestHandler, ThreadingTCPServer
from typing import Any

from alertmanager import Alertmanager, Webhook, use_tls
from certificates import Certificates
from dskit import DskitNode
from harness import HTTP, NEWS_SECONDS, WARNING, Run, read_metric
from healthy import check_alertmanager, check_dskit

LABEL = ["--label", "blue"]


def expect(holds: object, what: str) -> None:
    if not holds:
        raise OSError(what)


class Trial:
    """One cluster: Go nodes at `port` and the next two ports, and three agents from `port` + 10."""

    def __init__(self, run: Run, port: int) -> None:
        self.run = run
        self.port = port
        self.seed = f"127.0.0.1:{port}"
        self.agent_port = port + 10
        self.is_dskit = "dskit" in run.agent_flags
        self.dskit_nodes: list[DskitNode] = []

    def start_go(self, port: int, seed: int | None) -> None:
        if self.is_dskit:
            flags = ["-instances=2", f"-zone=zone-{port % 2}", *(["-stale"] if seed is None else [])]
            self.dskit_nodes.append(DskitNode(self.run, port, seed, flags))
        else:
            Alertmanager(self.run, port, seed, Webhook())

    def process_name(self, port: int) -> str:
        if port >= self.agent_port:
            return f"~cpp-{port}"
        return f"go-{port}" if self.is_dskit else f"alertmanager-{port}"

    def log(self, port: int) -> str:
        return (self.run.folder / f"{self.process_name(port)}.log").read_text(errors="replace")

    def tool(self, name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [str(Path(self.run.agent).with_name(f"memberlist-{name}")), *arguments]
        return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)

    def look(self, port: int, *flags: str) -> list[Any]:
        done = self.tool("debug-members", f"127.0.0.1:{port}", "--json", *flags, *self.run.agent_flags)
        expect(done.returncode == 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def states(self, viewer: int) -> dict[int, str]:
        """Returns the node's own view of the members, by their ports."""
        return {int(member["address"].split(":")[1]): member["state"] for member in self.look(viewer)}

    def join(self) -> None:
        agents = range(self.agent_port, self.agent_port + 3)
        self.start_go(self.port, None)
        for port in agents:
            self.run.start_agent(self.process_name(port), port, [self.port], self.run.agent_flags)
        self.run.wait_until("the agents are members", lambda: len(self.states(self.agent_port)) == 4, NEWS_SECONDS)
        self.start_go(self.port + 1, self.agent_port)
        self.start_go(self.port + 2, self.port)
        everybody = dict.fromkeys([*range(self.port, self.port + 3), *agents], "alive")
        self.run.wait_until("all see all", lambda: all(self.states(port) == everybody for port in everybody), NEWS_SECONDS)

    def stay_quiet(self, seconds: int) -> None:
        self.run.pause(seconds)
        for port in self.states(self.port):
            for line in self.log(port).splitlines():
                expect(not WARNING.search(line) and not re.search(r"\b[Ss]uspect", line), f"{port} logs: {line}")

    def use_tools(self) -> None:
        for way in ([], ["--tcp"], ["--indirect", f"127.0.0.1:{self.agent_port}"]):
            done = self.tool("debug-ping", self.seed, "--count", "2", *way, *self.run.agent_flags)
            expect(done.returncode == 0 and "2 sent" in done.stdout, f"ping {way}: {done.stdout}{done.stderr}")
        control = f"{self.run.folder}/{self.agent_port}.sock"
        done = self.tool("agent", "doctor", "--control", control, "--json", "--timeout", "6s", "--way-back")
        expect(done.stdout, f"doctor: {done.stderr}")
        found = sorted(finding["kind"] for finding in json.loads(done.stdout)["findings"])
        expected = ["instance-without-member", "stale-heartbeat"] if self.is_dskit else []
        expect(found == expected, f"doctor: {done.stdout}")

    def compare_rings(self) -> None:
        counted = self.dskit_nodes[0].events("owned")[-1]["keys"]
        shown = {instance["instance"]: instance["share"] for instance in self.look(self.port, "--rings")}
        expect(len(shown) == 7 and shown.keys() == counted.keys(), f"rings: {shown}")
        for name, share in shown.items():
            expect(math.isclose(share, counted[name] / 2**32, abs_tol=1e-6), f"the share of {name} is {share}")

    def receive_a_join(self) -> None:
        port = self.port + 20
        recv = str(Path(self.run.agent).with_name("memberlist-debug-recv"))
        log = self.run.start("recv", [recv, "--bind", f"127.0.0.1:{port}", *self.run.agent_flags])
        self.run.wait_until("recv listens", lambda: "listening" in log.read_text())
        self.start_go(self.port + 3, port)
        self.run.wait_until("recv shows a join", lambda: "push-pull Join=true" in log.read_text())

    def forget_the_transport(self) -> None:
        label = LABEL if LABEL[0] in self.run.agent_flags else []
        advice = "--transport dskit" if self.is_dskit else "--transport alertmanager-tls"
        self.run.start_agent("lost", self.port + 21, [self.port], label)
        for name, *arguments in (["debug-members"], ["debug-ping", "--count", "1"], ["agent", "doctor", "--json"]):
            done = self.tool(name, *arguments, self.seed, "--timeout", "3s", *label)
            expect(advice in done.stdout + done.stderr, f"{name} without --transport: {done.stdout}{done.stderr}")
        self.run.wait_until("the agent names the transport", lambda: advice in (self.run.folder / "lost.log").read_text())

    def see_departures(self) -> None:
        for viewer, first in ((self.port, self.agent_port), (self.agent_port, self.port)):
            for port, number, state in ((first + 1, signal.SIGTERM, "left"), (first + 2, signal.SIGKILL, "dead")):
                self.run.processes[self.process_name(port)].send_signal(number)
                self.await_state(viewer, port, state)

    def await_state(self, viewer: int, port: int, state: str) -> None:
        self.run.wait_until(f"{viewer} sees {port} as {state}", lambda: self.states(viewer).get(port) == state, NEWS_SECONDS)

    def leave_nothing_behind(self) -> None:
        """Looks at an Alertmanager that is alone, so that all its traffic and connections are ours."""
        port = self.port + 30
        self.start_go(port, None)
        web = f"http://127.0.0.1:{port + 1000}"
        target = [f"127.0.0.1:{port}", *self.run.agent_flags]
        descriptors = Path(f"/proc/{self.run.processes[f'alertmanager-{port}'].pid}/fd")

        def count_descriptors() -> int:
            HTTP.open(f"{web}/debug/pprof/heap?gc=1", timeout=10).close()  # closes unused ones
            return len(list(descriptors.iterdir()))

        def repeat(*look: str) -> None:
            for _ in range(5):
                done = self.tool(*look, *target, "--timeout", "20s")
                expect(done.returncode == 0, f"{look}: {done.stdout}{done.stderr}")

        before = count_descriptors()
        repeat("debug-members")
        repeat("debug-ping", "--count", "1")
        repeat("agent", "doctor", "--watch", "1ms")
        received = read_metric(f"{web}/metrics", "alertmanager_tls_transport_packet_bytes_received_total")
        expect(received == 0, f"looking sent {received} bytes in packets")
        repeat("agent", "doctor", "--watch", "1ms", "--way-back")
        log = self.run.folder / f"alertmanager-{port}.log"
        self.run.wait_until("it has dialed once per test", lambda: log.read_text().count("Failed to send ack") == 5)
        self.run.wait_until("it has no more descriptors than before", lambda: count_descriptors() <= before)

    def mistake_an_alertmanager(self) -> None:
        """It allocates as many bytes as the first four of a connection say."""
        flags = self.run.agent_flags
        url = f"http://127.0.0.1:{self.port + 1000}/metrics"
        for wrong in ([*flags, *LABEL], ["dskit" if flag == "alertmanager-tls" else flag for flag in flags]):
            before = read_metric(url, "go_memstats_alloc_bytes_total")
            self.tool("debug-members", self.seed, "--timeout", "3s", *wrong)
            allocated = read_metric(url, "go_memstats_alloc_bytes_total") - before
            expect(allocated < 2**27, f"{wrong} made it allocate {allocated} bytes")

    def run_all(self, seconds: int) -> None:
        self.join()
        self.stay_quiet(seconds)
        self.use_tools()
        if self.is_dskit:
            self.compare_rings()
        self.see_departures()
        self.forget_the_transport()
        self.receive_a_join()
        if not self.is_dskit:
            self.leave_nothing_behind()
            self.mistake_an_alertmanager()


def refuse_http2(bin_folder: str) -> None:
    """A stand-in for ckit, whose port answers HTTP/1 with an error and HTTP/2 with its settings."""

    class Handler(BaseRequestHandler):
        def handle(self) -> None:
            is_http2 = self.request.recv(4096).startswith(b"PRI * HTTP/2.0")
            self.request.sendall(b"\0\0\0\4\0\0\0\0\0" if is_http2 else b"HTTP/1.1 400 Bad Request\r\n\r\n")

    with ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        command = [f"{bin_folder}/memberlist-agent", "doctor", f"127.0.0.1:{server.server_address[1]}"]
        said = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False).stdout
        server.shutdown()
    expect("not supported" in " ".join(said.split()), said)


def prepare(kind: str, bin_folder: str, dskit_node: str, folder: Path) -> Run:
    folder.mkdir()
    program = dskit_node if kind.startswith("dskit") else "prometheus-alertmanager"
    run = Run(program, f"{bin_folder}/memberlist-agent", [], 0, folder)
    if kind.startswith("alertmanager-tls"):
        use_tls(run)
    if kind.startswith("alertmanager"):
        return run
    run.agent_flags = ["--transport", "dskit"]
    if kind == "dskit-tls-label":
        certificates = Certificates(folder)
        run.agent_flags += [*LABEL, *certificates.our_flags()]
        run.go_flags = [f"-memberlist.cluster-label={LABEL[1]}", *certificates.dskit_flags()]
    if kind == "dskit-snappy":
        run.go_flags = ["-memberlist.compression-algorithm=snappy"]
    return run


def main(bin_folder: str, dskit_node: str, seconds: str) -> int:
    if not shutil.which("prometheus-alertmanager"):
        print("SKIPPED: prometheus-alertmanager is not installed")
        return 77
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    folder = Path(tempfile.mkdtemp(prefix="interop-transports."))
    kinds = ("dskit", "dskit-tls-label", "dskit-snappy", "alertmanager-tls")
    large = {"dskit-large": check_dskit, "alertmanager-large": check_alertmanager, "alertmanager-tls-large": check_alertmanager}
    runs = {kind: prepare(kind, bin_folder, dskit_node, folder / kind) for kind in (*kinds, *large)}
    pool = ThreadPoolExecutor(len(kinds) + 1)  # Run.stop() ends its threads
    failed = []
    try:
        trials = [pool.submit(Trial(runs[kind], 9100 + 100 * i).run_all, int(seconds)) for i, kind in enumerate(kinds)]
        trials.append(pool.submit(refuse_http2, bin_folder))
        wait(trials)  # the large states would starve them
        trials += [pool.submit(check, runs[kind], 9600 + 10 * i) for i, (kind, check) in enumerate(large.items())]
        for kind, trial in zip((*kinds, "HTTP/2", *large), trials, strict=True):
            error = trial.exception()
            print(f"{kind:<24}{error or 'ok'}")
            failed += [kind] if error else []
    except KeyboardInterrupt:
        failed.append("interrupted")
    finally:
        for run in runs.values():
            run.stop()
    if failed:
        print(f"the output of all programs is in {folder}\nFAIL: {', '.join(failed)}")
        return 1
    shutil.rmtree(folder)
    print("PASS")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
