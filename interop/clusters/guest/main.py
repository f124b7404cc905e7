"""Runs the parts of guest.sh, prints their figures and gives the verdict.

A part is a module with PROGRAM, the program that it needs, and measure(), which returns figures.
"""

import argparse
import shutil
import signal
import sys
import tempfile
from pathlib import Path

import alertmanager
from harness import Figure, Run

PARTS = [(alertmanager.PROGRAM, alertmanager.measure)]


def report(program: str, figures: list[Figure]) -> list[str]:
    """Prints a table and returns the failures."""
    print(f"{program + ', with added members of':<56}{'Go':>8}{'C++':>8}{'limit':>8}")
    for figure in figures:
        limit = "" if figure.limit is None else f"{figure.limit:g}"
        print(f"  {figure.name:<54}{figure.go:>8g}{figure.cpp:>8g}{limit:>8}")
    return [f.name for f in figures if f.limit is not None and f.cpp > f.limit]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("agent")
    parser.add_argument("--relay")
    parser.add_argument("--state-seconds", type=int, default=3)
    parser.add_argument("--keep", action="store_true")
    options = parser.parse_args()
    parts = [(program, measure) for program, measure in PARTS if shutil.which(program)]
    if not parts:
        print("SKIPPED: not installed: " + ", ".join(program for program, _ in PARTS))
        return 77
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    folder = Path(tempfile.mkdtemp(prefix="interop-guest."))
    flags = ["--relay", options.relay] if options.relay else []
    failures: list[str] = []
    for program, measure in parts:
        run = Run(options.agent, flags, options.state_seconds, folder)
        try:
            failures += report(program, measure(run))
        except OSError as error:
            failures.append(f"{program}: {error}")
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
