"""The part of transports.sh in which doctor looks at healthy clusters with large states."""

import subprocess

from alertmanager import Alertmanager, Webhook
from dskit import DskitNode
from harness import Run, read_metric

SILENCES = 220  # of 100 KiB each


def expect_no_findings(run: Run, port: int) -> None:
    """Begins at the Go node with this port, and at the agent with the next."""
    for start in ([f"127.0.0.1:{port}", *run.agent_flags], ["--control", f"{run.folder}/{port + 1}.sock"]):
        done = subprocess.run([run.agent, "doctor", *start], capture_output=True, text=True, timeout=300, check=False)
        if done.stdout != "Asked 3 members: no problems found.\n":
            raise OSError(f"doctor {start[0]}: {done.stdout}{done.stderr}")


def add_guest(run: Run, port: int) -> None:
    """Without periodic push/pulls, a node that joins through it has no other source of the state."""
    run.start_agent("~guest", port + 1, [port], run.agent_flags)
    run.wait_until("the guest has joined", lambda: " joined" in (run.folder / "~guest.log").read_text())


def check_dskit(run: Run, port: int) -> None:
    """With the settings of Mimir's Helm chart."""
    chart = ["-heartbeat=2m", "-tokens=512", "-together", "-memberlist.compression-enabled=false", "-memberlist.pullpush-interval=1h"]
    first = DskitNode(run, port, None, [*chart, "-instances=450"])
    run.wait_until("the ring is written", lambda: bool(first.events("wrote")), 300)
    add_guest(run, port)
    second = DskitNode(run, port + 2, port + 1, chart)
    run.wait_until("the joiner has the ring", lambda: any(len(e["keys"]) == 451 for e in second.events("owned")))
    run.pause(65)  # beyond dskit's default timeout for heartbeats
    expect_no_findings(run, port)


def check_alertmanager(run: Run, port: int) -> None:
    run.go_flags.append("--cluster.pushpull-interval=1h")
    first = Alertmanager(run, port, None, Webhook())
    for number in range(SILENCES):
        first.add_silence(number, "maintenance " * 8700)
    add_guest(run, port)
    Alertmanager(run, port + 2, port + 1, Webhook())
    url = f"http://127.0.0.1:{port + 1002}/metrics"
    run.wait_until("the joiner has the silences", lambda: read_metric(url, 'alertmanager_silences{state="active"}') == SILENCES)
    expect_no_findings(run, port)
