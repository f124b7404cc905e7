"""The part of guest.sh about Serf."""

import shlex
import subprocess
from pathlib import Path

from harness import Figure, Run
from pool import GoNode, compare, name_of

# One line for a user event or a query, and one for each member in a member event. Serf may log an
# error unless the handler reads its input.
HANDLER = (
    "case $SERF_EVENT in member-*) while read -r name rest; do echo $SERF_EVENT $name; done ;; "
    "*) cat >/dev/null; echo $SERF_EVENT $SERF_USER_EVENT$SERF_QUERY_NAME ;; esac"
)


class SerfNode(GoNode):
    @staticmethod
    def agent_flags(run: Run, port: int) -> list[str]:
        return ["--serf"]

    def _command(self, verb: str, *arguments: str) -> list[str]:
        return [self.run.program, verb, f"-rpc-addr=127.0.0.1:{self.port + 1000}", *arguments]

    def command(self, seeds: list[int], handled: Path | None) -> list[str]:
        flags = [f"-node={name_of(self.port)}", f"-bind=127.0.0.1:{self.port}"]
        flags += [f"-join=127.0.0.1:{seed}" for seed in seeds]
        if handled:
            flags.append(f"-event-handler=*={HANDLER} >>{shlex.quote(str(handled))}")
        return self._command("agent", *flags)

    def is_ready(self) -> bool:
        done = subprocess.run(self._command("members"), capture_output=True, timeout=60, check=False)
        return done.returncode == 0

    def fire(self, event: str) -> None:
        command = self._command("event", "-coalesce=false", event)
        subprocess.run(command, capture_output=True, timeout=60, check=True)

    def handler_runs(self) -> list[str]:
        return self.handled.read_text().splitlines()


def measure(run: Run) -> list[Figure]:
    return compare(run, SerfNode)
