"""The parts of guest.sh about Alertmanager."""

import json
import math
import subprocess
import threading
import time
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

from certificates import Certificates
from harness import (
    ADDED,
    MESSAGES,
    NEWS_SECONDS,
    Figure,
    Run,
    SentBytes,
    call_json,
    compare_bytes,
    count_warnings,
    read_metric,
    side_by_side,
)

ALERTS = 10
ALL_BYTES = "bytes sent in all, with the joins"
PEER_TIMEOUT_SECONDS = 15  # Alertmanager's wait for each member that sorts before it


class Webhook:
    """Receives notifications, and notes when each alert came."""

    def __init__(self) -> None:
        arrivals: dict[str, list[float]] = {}

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                arrivals.setdefault(body["groupLabels"]["alertname"], []).append(time.monotonic())
                self.send_response(200)
                self.end_headers()

            def log_message(self, format: str, *args: Any) -> None:
                pass

        server = HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.arrivals = arrivals
        self.url = f"http://127.0.0.1:{server.server_port}/"


class Alertmanager:
    """Its name is a ULID, so it sorts after those that were started earlier."""

    def __init__(self, run: Run, port: int, seed: int | None, webhook: Webhook) -> None:
        self.port = port
        self._api = f"http://127.0.0.1:{port + 1000}/api/v2/"
        config = run.folder / f"{port}.yml"
        route = {"receiver": "hook", "group_by": ["alertname"], "group_wait": "0s"}
        receiver = {"name": "hook", "webhook_configs": [{"url": webhook.url}]}
        config.write_text(json.dumps({"route": route, "receivers": [receiver]}))
        command = [
            run.program,
            f"--config.file={config}",
            f"--storage.path={run.folder}/{port}.data",
            f"--cluster.listen-address=127.0.0.1:{port}",
            f"--web.listen-address=127.0.0.1:{port + 1000}",
            "--log.level=debug",
            *run.go_flags,
        ]
        if seed is not None:
            command.append(f"--cluster.peer=127.0.0.1:{seed}")
        self.log = run.start(f"alertmanager-{port}", command)
        run.wait_until(f"Alertmanager {port} runs", lambda: bool(self.call("status")))

    def call(self, path: str, body: object = None) -> Any:
        return call_json(self._api + path, body)

    def sent_bytes(self, sent: SentBytes) -> tuple[int, int]:
        """In packets, and in answers on streams. With TLS, only it knows which are packets."""
        url = f"http://127.0.0.1:{self.port + 1000}/metrics"
        over_udp, over_tcp = sent.of(self.port)
        return over_udp or read_metric(url, "alertmanager_tls_transport_packet_bytes_sent_total"), over_tcp

    def is_ready(self) -> bool:
        cluster = self.call("status")["cluster"]
        return bool(cluster["status"] == "ready" and len(cluster["peers"]) == 2 + ADDED)

    def add_silence(self, number: int, comment: str = "maintenance") -> str:
        now = datetime.now(UTC)
        silence = {
            "matchers": [{"name": "host", "value": f"db-{number}", "isRegex": False}],
            "startsAt": now.isoformat(),
            "endsAt": (now + timedelta(hours=3)).isoformat(),
            "createdBy": "guest",
            "comment": comment,
        }
        return str(self.call("silences", silence)["silenceID"])

    def silences(self) -> set[str]:
        return {silence["id"] for silence in self.call("silences")}


@dataclass
class Outcome:
    late: int
    delay: float
    duplicates: int
    packet_bytes: int
    all_bytes: int  # from its start, with the joins
    stream_bytes: int
    warnings: int
    state_wait: float


def try_broadcast(run: Run, port: int) -> None:
    """The agent should refuse. If it does not, the Alertmanagers log warnings."""
    command = [run.agent, "broadcast", "--control", f"{run.folder}/{port}.sock", "news", "hello"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    if done.returncode != 0 and "Alertmanager" not in done.stderr:
        raise OSError(f"broadcast failed for another reason: {done.stderr.strip()}")


def fire_alerts(run: Run, targets: list[Alertmanager]) -> dict[str, float]:
    """Sends each alert to all targets, as Prometheus does. Returns when each was sent."""
    fired = {}
    for number in range(ALERTS):
        name = f"alert-{number}"
        fired[name] = time.monotonic()
        for target in targets:
            target.call("alerts", [{"labels": {"alertname": name}}])
        run.pause(0.5)
    return fired


def wait_for_state(run: Run, port: int, seed: int, webhook: Webhook) -> float:
    """Returns the seconds until a new Alertmanager has silences, or infinity."""
    newcomer = Alertmanager(run, port, seed, webhook)
    began = time.monotonic()
    try:
        run.wait_until("it has them", lambda: bool(newcomer.silences()), run.state_seconds)
    except TimeoutError:
        return math.inf
    return round(time.monotonic() - began, 1)


def measure_cluster(run: Run, sent: SentBytes, port: int, has_agents: bool) -> Outcome:
    webhook = Webhook()
    first = Alertmanager(run, port, None, webhook)
    second = Alertmanager(run, port + 1, port, webhook)
    added = range(port + 2, port + 2 + ADDED)
    for other in added:
        if has_agents:  # with the name and interval that docs/guide/joining.md advises
            run.start_agent(f"~cpp-{other}", other, [port], ["--push-pull-interval", "60s", *run.agent_flags])
        else:
            Alertmanager(run, other, port, webhook)
    run.wait_until("the cluster has settled", lambda: first.is_ready() and second.is_ready(), NEWS_SECONDS)
    before = first.sent_bytes(sent)
    if has_agents:
        try_broadcast(run, added[0])
    fired = fire_alerts(run, [first, second])
    second_is_done = time.monotonic() + PEER_TIMEOUT_SECONDS + 2
    late = run.count_late(0.7, first.add_silence, lambda silence: silence in second.silences())
    run.pause(second_is_done - time.monotonic())
    after = first.sent_bytes(sent)
    arrivals = webhook.arrivals
    delay = max(arrivals.get(name, [math.inf])[0] - began for name, began in fired.items())
    duplicates = sum(len(times) - 1 for times in arrivals.values())
    warnings = count_warnings(first.log) + count_warnings(second.log)
    end = time.monotonic() + run.state_seconds
    state_wait = wait_for_state(run, added.stop, added[0], webhook)
    run.pause(end - time.monotonic())
    return Outcome(
        late=late,
        delay=round(delay, 2),
        duplicates=duplicates,
        packet_bytes=after[0] - before[0],
        all_bytes=sum(after),
        stream_bytes=sent.of(port)[1] - before[1],
        warnings=warnings,
        state_wait=state_wait,
    )


def measure(run: Run) -> list[Figure]:
    go, cpp = side_by_side(partial(measure_cluster, run))
    if go.delay == math.inf:
        raise OSError("the Go cluster lost a notification")
    return [
        Figure(f"late silences, of {MESSAGES}", go.late, cpp.late, 0),
        Figure("longest notification delay in s", go.delay, cpp.delay, go.delay + 1),
        Figure(f"duplicate notifications, of {ALERTS}", go.duplicates, cpp.duplicates, go.duplicates),
        compare_bytes("bytes sent in packets", go.packet_bytes, cpp.packet_bytes),
        compare_bytes(ALL_BYTES, go.all_bytes, cpp.all_bytes),
        Figure("warnings", go.warnings, cpp.warnings, go.warnings),
        Figure("bytes answered on streams", go.stream_bytes, cpp.stream_bytes),
        Figure("s until a newcomer has silences (inf: not yet)", go.state_wait, cpp.state_wait),
    ]


def use_tls(run: Run) -> None:
    certificates = Certificates(run.folder)
    run.go_flags = certificates.alertmanager_flags()
    run.agent_flags = [*run.agent_flags, "--transport", "alertmanager-tls", *certificates.our_flags()]


def measure_with_tls(run: Run) -> list[Figure]:
    """All bytes are only reported: they include TCP's acknowledgements of what the agents repeat."""
    use_tls(run)
    return [replace(figure, limit=None) if figure.name == ALL_BYTES else figure for figure in measure(run)]
