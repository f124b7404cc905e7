"""Starting and stopping processes, and waiting for what they do."""
import contextlib
import os
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")
# In this environment, an agent listens for commands only with --control.
ENVIRONMENT = {name: value for name, value in os.environ.items()
               if name not in ("RUNTIME_DIRECTORY", "XDG_RUNTIME_DIR")} | {"MEMBERLIST_SOCKET_DIR": ""}


class Failed(Exception):
    """Something that must hold does not."""


def start(command: Sequence[str | Path], log: str | Path | None = None, output: str | Path | None = None, *,
          mode: str = "ab", dies_with_parent: bool = False, **options: Any) -> subprocess.Popen[bytes]:
    """Standard error goes to `log`, and standard output to `output` or else `log`. Popen's `options` take precedence."""
    # The kernel sends the signal as soon as the starting thread ends.
    if dies_with_parent and threading.current_thread() is threading.main_thread():
        command = ["setpriv", "--pdeathsig", "KILL", *command]
    with contextlib.ExitStack() as files:
        stderr, stdout = (files.enter_context(open(path, mode)) if path else None for path in (log, output))
        return subprocess.Popen(command, **{"stdout": stdout or stderr, "stderr": stderr, **options})


def kill(*processes: subprocess.Popen[bytes]) -> None:
    for process in processes:
        process.kill()
    for process in processes:
        process.wait()


def poll(condition: Callable[[], T], limit: float, pause: float = 0.1, longest_pause: float = 0) -> T:
    """Returns the first true result, or the last one after `limit` seconds. The pauses grow up to `longest_pause`."""
    end = time.monotonic() + limit
    while not (result := condition()) and (left := end - time.monotonic()) > 0:
        time.sleep(min(pause, left))
        pause = max(pause, min(1.5 * pause, longest_pause))
    return result


def wait_until(what: str, condition: Callable[[], T], limit: float, **pauses: float) -> T:
    if result := poll(condition, limit, **pauses):
        return result
    raise Failed(f"not within {limit} s: {what}")
