"""Starts agents on loopback, talks to them over their control sockets, and waits for conditions."""
import contextlib
import http.client
import json
import os
import pathlib
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

# Only ends a test that hangs.
PATIENCE_SECONDS = 120
ENVIRONMENT = {"PATH": os.environ["PATH"]} | {name: value for name, value in os.environ.items() if "SAN_" in name}


def wait_until(missing: Callable[[], set[str]]) -> None:
    """Polls until nothing is missing. Fails with what still is."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while names := missing():
        if time.monotonic() > deadline:
            raise SystemExit("FAIL: missing:\n  " + "\n  ".join(sorted(names)))
        time.sleep(0.1)


def expect(what: str, found: Any, wanted: Any) -> None:
    if found != wanted:
        raise SystemExit(f"FAIL: {what}: {found!r}, not {wanted!r}")
    print(f"ok: {what}")


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True, check=False,
                          timeout=PATIENCE_SECONDS).stdout


class Agent:
    """An agent that has `folder` as its working directory, and a free port."""

    def __init__(self, program: pathlib.Path, folder: pathlib.Path, name: str, options: list[str],
                 variables: dict[str, str]) -> None:
        self.program = program
        self.output = folder / f"{name}.events"
        self.control = folder / f"{name}.sock"
        self.address = ""
        with self.output.open("w") as output:
            self.process = subprocess.Popen(
                [program, "--bind", "127.0.0.1:0", "--events", "json", "--control", self.control, *options],
                cwd=folder, env=ENVIRONMENT | variables, stdin=subprocess.DEVNULL, stdout=output)

    def events(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.output.read_text().split("\n")[:-1]]

    def wait_for(self, event: str, **fields: str) -> dict[str, Any]:
        def matching() -> list[dict[str, Any]]:
            if self.process.poll() is not None:
                raise SystemExit(f"FAIL: {self.output.stem} has stopped with exit code {self.process.returncode}")
            return [line for line in self.events() if line["event"] == event and fields.items() <= line.items()]

        wait_until(lambda: set() if matching() else {f"the event {event} of {self.output.stem}"})
        return matching()[0]

    def wait_until_ready(self) -> None:
        def missing() -> set[str]:
            with contextlib.suppress(OSError):
                self.request("GET", "/healthz")
                return set()
            return {f"an answer on {self.control}"}

        self.address = self.wait_for("listening")["address"]
        wait_until(missing)

    @contextlib.contextmanager
    def response(self, method: str, path: str, body: str = "") -> Iterator[http.client.HTTPResponse]:
        with socket.socket(socket.AF_UNIX) as channel:
            channel.settimeout(PATIENCE_SECONDS)
            channel.connect(str(self.control))
            connection = http.client.HTTPConnection("localhost")
            connection.sock = channel
            connection.request(method, path, body or None, {"Content-Type": "application/json"})
            with connection.getresponse() as response:
                yield response

    def request(self, method: str, path: str, body: str = "") -> tuple[int, str, str]:
        """Returns the status, the content type and the body. A stream's body is not read."""
        with self.response(method, path, body) as response:
            kind = response.headers.get_content_type()
            return response.status, kind, "" if kind == "text/event-stream" else response.read().decode()

    def command(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.program, *words, "--control", self.control], env=ENVIRONMENT, capture_output=True,
                              text=True, check=False, timeout=PATIENCE_SECONDS)

    def get(self, path: str) -> Any:
        return json.loads(self.request("GET", path)[2])


class Cluster(contextlib.ExitStack):
    """Kills its processes when it is left."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        super().__init__()
        self.programs = programs
        self.folder = folder

    def start(self, name: str, *options: str, named: bool = True, **variables: str) -> Agent:
        agent = Agent(self.programs / "memberlist-agent", self.folder, name,
                      ["--name", name, *options] if named else list(options), variables)
        self.callback(agent.process.wait)
        self.callback(agent.process.kill)
        agent.wait_until_ready()
        return agent
