#!/usr/bin/env python3
"""Runs the scenarios of scenarios.py for each pairing of C++ and Go. Go runs with its race detector."""
import argparse
import itertools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import traceback
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.append(str(ROOT / "tests/support"))
import processes
from members import Cluster
from scenarios import SCENARIOS

BUG_REPORT = re.compile(r"DATA RACE|^panic:|^fatal error:|Sanitizer|runtime error:|Assertion", re.MULTILINE)


def rows_without_scenario():
    rows = set()
    for heading in ("Messages and requests", "Tables"):
        section = (ROOT / "docs/guarantees.md").read_text().split(f"\n## {heading}\n")[1]
        table = section.split("---|\n")[1].split("\n\n")[0]
        rows |= {line.split("|")[1].strip() for line in table.splitlines()}
    return rows - {title for title, _, _ in SCENARIOS}


def passes(scenario, kinds, programs):
    problem = ""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        try:
            with Cluster(programs, kinds, folder) as cluster:
                scenario(cluster)
        except (processes.Failed, OSError):
            problem = traceback.format_exc()
        for log in sorted(folder.iterdir()):
            text = log.read_text(errors="replace")
            if problem or BUG_REPORT.search(text):
                problem += f"--- {log.name}\n{text[-6000:]}"
    title = scenario.__name__.replace("_", " ")
    print(f"{'FAILED' if problem else 'ok':8}{kinds[0]:>3} to {kinds[1]:3}  {title}\n{problem}", end="", flush=True)
    return not problem


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin", type=pathlib.Path, help="the folder of guarantee_member")
    parser.add_argument("--go", default="go", help="Go's program")
    parser.add_argument("--live", action="store_true", help="run the live scenarios instead of the others")
    parser.add_argument("--only", default="", help="a pattern for the names of scenarios")
    options = parser.parse_args()
    if rows := rows_without_scenario():
        sys.exit(f"FAILED: these rows of docs/guarantees.md have no scenario: {sorted(rows)}")
    chosen = [each for _, live, each in SCENARIOS if live == options.live and re.search(options.only, each.__name__)]
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(2 if options.live else 4) as pool:
        programs = {"cpp": options.bin / "guarantee_member", "go": f"{folder}/guarantee-peer"}
        subprocess.run([options.go, "build", "-race", "-trimpath", "-buildvcs=false", "-o", folder, "./guarantee-peer"],
                       cwd=ROOT / "interop", env=os.environ | {"GOTOOLCHAIN": "local", "GOPROXY": "off"}, check=True)
        runs = [pool.submit(passes, each, kinds, programs) for each in chosen for kinds in itertools.product(programs, repeat=2)]
        results = [run.result() for run in runs]
    print(f"{sum(results)} of {len(results)} passed")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
