"""The row about requests between two processes, with Go's net/rpc over TLS as the baseline."""
import contextlib
import itertools
import subprocess
import time
from collections.abc import Iterator
from typing import NamedTuple

import kernel
from nodes import NETWORKS, PORT, Failed
from plan import Bench, figure
from processes import start
from single import KEY, NODE_CORE, SENDER_CORE
from stock_buffers import clamp

PROGRAMS = {"C++": "live_requests", "Go": "rpc-peer"}
OPEN_REQUESTS = (1, 32)
REPLY_BYTES = (64, 2_048)
LONG_RUN = ("C++", 32, 2_048)
WINDOWS = 5
TIMEOUT_SECONDS = 1  # as in requests.cpp


class Sample(NamedTuple):
    seconds: float
    succeeded: int
    failed: int
    memory_mb: float


def sample(process: subprocess.Popen[bytes]) -> Sample:
    with contextlib.suppress(BrokenPipeError):
        process.stdin.write(b"\n")
    if not (line := process.stdout.readline()):
        raise Failed(f"the caller or the responder has ended with status {process.wait()}")
    succeeded, failed = map(int, line.split())
    return Sample(time.monotonic(), succeeded, failed, kernel.memory_mb(process.pid, "Rss"))


def rate(before: Sample, after: Sample) -> float:
    return (after.succeeded - before.succeeded) / (after.seconds - before.seconds)


@contextlib.contextmanager
def running(bench: Bench, kind: str, core: int, *arguments: object) -> Iterator[subprocess.Popen[bytes]]:
    """Yields a process once it is ready."""
    command = ["taskset", "-c", str(core), bench.programs / PROGRAMS[kind], *map(str, arguments)]
    with start(command, bench.errors, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            sample(process)
            clamp(process.pid)
            yield process
        finally:
            process.kill()


def measure_run(bench: Bench, kind: str, open_requests: int, reply_bytes: int) -> dict[str, dict]:
    is_long = (kind, open_requests, reply_bytes) == LONG_RUN
    seconds = bench.plan.requests_long_seconds if is_long else bench.plan.requests_seconds
    arguments = (KEY, reply_bytes, f"127.{next(NETWORKS)}.0.1", PORT)
    with (running(bench, kind, NODE_CORE, "answer", *arguments) as responder,
          running(bench, kind, SENDER_CORE, "ask", *arguments, open_requests) as caller):
        asked, answered = [sample(caller)], [sample(responder)]
        for _ in range(WINDOWS):
            time.sleep(seconds / WINDOWS)
            asked.append(sample(caller))
            answered.append(sample(responder))
    if not asked[-1].succeeded:
        raise Failed(f"no request of {PROGRAMS[kind]} has succeeded")
    figures = {"seconds": figure("s", [seconds]), "rate": figure("", [rate(asked[0], asked[-1])]),
               "slowest": figure("", [min(itertools.starmap(rate, itertools.pairwise(asked)))]),
               "failed": figure("", [asked[-1].failed])}
    for side, samples in (("caller", asked), ("responder", answered)):
        figures[side] = {"early": figure("MB", [samples[1].memory_mb]), "late": figure("MB", [samples[-1].memory_mb])}
    return figures


def measure_requests(bench: Bench) -> dict[str, dict]:
    """Measures each case with new processes, C++ and Go in turn."""
    with kernel.without_port_reuse() as reuse:
        figures = {kind: {"requests": [], "tcp_tw_reuse": reuse, "timeout": TIMEOUT_SECONDS} for kind in PROGRAMS}
        for open_requests, reply_bytes, kind in itertools.product(OPEN_REQUESTS, REPLY_BYTES, PROGRAMS):
            run = measure_run(bench, kind, open_requests, reply_bytes)
            figures[kind]["requests"].append({"open": open_requests, "bytes": reply_bytes, **run})
    return figures
