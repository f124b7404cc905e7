"""The part of guest.sh about Consul. The first node is a server, and all others are clients."""

import json
import re
import subprocess
from functools import cache
from pathlib import Path

from harness import Figure, Run, call_json
from pool import RPC_OFFSET, GoNode, compare, name_of


@cache
def version_of(program: str) -> str:
    done = subprocess.run([program, "version"], capture_output=True, text=True, timeout=60, check=True)
    if not (found := re.match(r"Consul v([0-9.]+)", done.stdout)):
        raise OSError(f"'{program} version' names no version of Consul")
    return found[1]


class ConsulNode(GoNode):
    @staticmethod
    def agent_flags(run: Run, port: int) -> list[str]:
        return ["--consul", "--build", version_of(run.program), "--node-id-file", f"{run.folder}/{port}.id"]

    def command(self, seeds: list[int], handled: Path | None) -> list[str]:
        """Without -dev, which would change the timing of the gossip."""
        ports = {"serf_lan": self.port, "http": self.port + 1000, "server": self.port + RPC_OFFSET}
        settings = {
            "node_name": name_of(self.port),
            "bind_addr": "127.0.0.1",
            "ports": ports | {"serf_wan": -1, "dns": -1},
            "data_dir": f"{self.run.folder}/{self.port}.data",
            "server": not seeds,
            "bootstrap": not seeds,
            "start_join": [f"127.0.0.1:{seed}" for seed in seeds],
            "performance": {"raft_multiplier": 1},  # for a quick election
            "disable_update_check": True,
        }
        if handled:
            settings["watches"] = [{"type": "event", "args": ["sh", "-c", 'cat >>"$0"', str(handled)]}]
        config = self.run.folder / f"{self.port}.json"
        config.write_text(json.dumps(settings))
        return [self.run.program, "agent", f"-config-file={config}"]

    def _url(self, path: str) -> str:
        return f"http://127.0.0.1:{self.port + 1000}/v1/{path}"

    def is_ready(self) -> bool:
        return bool(call_json(self._url(f"health/node/{name_of(self.port)}")))

    def fire(self, event: str) -> None:
        call_json(self._url(f"event/fire/{event}"), method="PUT")

    def handler_runs(self) -> list[str]:
        return [f"user {name}" for name in re.findall(r'"Name":"([^"]*)"', self.handled.read_text())]


def measure(run: Run) -> list[Figure]:
    return compare(run, ConsulNode)
