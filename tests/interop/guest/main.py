"""Runs the parts of guest.sh, prints their figures and gives the verdict.

A part is a module with measure(), which returns figures.
"""

import argparse
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import alertmanager
import dskit
from harness import Figure, Run

import consul
import serf

PARTS: dict[str, Callable[[Run], list[Figure]]] = {
    "alertmanager": alertmanager.measure,
    "alertmanager-tls": alertmanager.measure_with_tls,
    "serf": serf.measure,
    "consul": consul.measure,
    **dskit.PARTS,
}


def report(part: str, figures: list[Figure]) -> list[str]:
    """Prints a table and returns the failures."""
    print(f"{part + ', with added members of':<56}{'Go':>8}{'C++':>8}{'limit':>8}")
    for figure in figures:
        limit = "" if figure.limit is None else f"{figure.limit:g}"
        print(f"  {figure.name:<54}{figure.go:>8g}{figure.cpp:>8g}{limit:>8}")
    return [f"{part}: {f.name}" for f in figures if f.limit is not None and f.cpp > f.limit]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("agent")
    parser.add_argument("--part", action="append", choices=PARTS)
    parser.add_argument("--consul", default="consul")
    parser.add_argument("--dskit", default="dskit-node")
    parser.add_argument("--relay")
    parser.add_argument("--state-seconds", type=int, default=3)
    parser.add_argument("--keep", action="store_true")
    options = parser.parse_args()
    known = {"alertmanager": "prometheus-alertmanager", "consul": options.consul, "dskit": options.dskit}
    programs = {part: known.get(part.split("-")[0], part) for part in PARTS}
    parts = []
    for part in dict.fromkeys(options.part or PARTS):
        if shutil.which(programs[part]):
            parts.append(part)
        else:
            print(f"skipping the part {part}: {programs[part]} is not installed")
    if not parts:
        print("SKIPPED: no part has its program")
        return 77
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    folder = Path(tempfile.mkdtemp(prefix="interop-guest."))
    flags = ["--relay", options.relay] if options.relay else []
    failures: list[str] = []
    for part in parts:
        (folder / part).mkdir()
        run = Run(programs[part], options.agent, flags, options.state_seconds, folder / part)
        try:
            failures += report(part, PARTS[part](run))
        except (OSError, subprocess.SubprocessError) as error:
            failures.append(f"{part}: {error}")
        except KeyboardInterrupt:
            failures.append("interrupted")
            break
        finally:
            run.stop()
    if failures or options.keep:
        print(f"the output of all programs is in {folder}")
    else:
        shutil.rmtree(folder)
    print("FAIL: " + "; ".join(failures) if failures else "PASS")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
