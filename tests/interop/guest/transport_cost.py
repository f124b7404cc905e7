"""transport_cost.py BIN DSKIT-NODE SECONDS: what transports.sh --cost runs.

Two dskit nodes write heartbeats. Three more, and three agents, only pass them on.
"""

import re
import signal
import statistics
import sys
import tempfile
from pathlib import Path

from dskit import LARGE, DskitNode, check_agents, wait_for_agents
from harness import Run

from transports import prepare

ROWS = {
    "2 instances": ("dskit", []),
    "60 instances of 512 tokens": ("dskit", LARGE),
    "2 instances, TLS": ("dskit-tls-label", []),
}


def cpu_seconds(pid: int) -> float:
    """Of the threads that still run; neither program ends any while it idles."""
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def private_mebibytes(pid: int) -> float:
    return sum(map(int, re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text()))) / 1024


def measure(run: Run, load: list[str], seconds: int) -> list[tuple[float, float]]:
    """Returns the median milliseconds of CPU per second and memory, for Go and for C++."""
    DskitNode(run, 9100, None, load)
    DskitNode(run, 9101, 9100, [])
    for port in range(9102, 9105):
        DskitNode(run, port, 9100, ["-instances=0", "-quiet"])
        run.start_agent(f"cpp-{port}", port + 10, [9100], run.agent_flags)
    wait_for_agents(run, 8)
    run.pause(10)
    sides = [[run.processes[f"{side}-{port}"].pid for port in range(9102, 9105)] for side in ("go", "cpp")]
    before = {pid: cpu_seconds(pid) for side in sides for pid in side}
    run.pause(seconds)
    check_agents(run)
    return [
        (
            statistics.median(cpu_seconds(pid) - before[pid] for pid in side) * 1000 / seconds,
            statistics.median(private_mebibytes(pid) for pid in side),
        )
        for side in sides
    ]


def main(bin_folder: str, dskit_node: str, seconds: str) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    print("| Ring | dskit's CPU, ms/s | C++ CPU, ms/s | CPU ratio | dskit's private MiB | C++ private MiB |")
    print("|---|---|---|---|---|---|")
    for name, (kind, load) in ROWS.items():
        with tempfile.TemporaryDirectory() as folder:
            run = prepare(kind, bin_folder, dskit_node, Path(folder) / kind)
            try:
                go, cpp = measure(run, load, int(seconds))
            finally:
                run.stop()
        print(f"| {name} | {go[0]:.2f} | {cpp[0]:.2f} | {cpp[0] / go[0]:.2f} | {go[1]:.1f} | {cpp[1]:.1f} |")
    print("PASS")


if __name__ == "__main__":
    main(*sys.argv[1:])
