#!/usr/bin/python3 -B
"""papers.py: what scripts/papers runs once papers-run is built. See scripts/papers --help. Needs Debian's Python, for matplotlib."""
import argparse
import datetime
import json
import pathlib
import subprocess
import sys
import time

import checks
import experiments
import published

REPORT = pathlib.Path(__file__).parents[2] / "build" / "papers"
LOSSES = (0, 0.05, 0.25)


def quick(runner):
    """A small part of everything, on the cells of the grid in which members are slow almost all the time."""
    some = {name: experiments.VARIANTS[name] for name in ("SWIM", "LHA-Suspicion", "Lifeguard")}
    cells = experiments.interval(runner, some, lambda *_: (1, 16), slow=(12,), lengths=(2048, 16384))
    tuned = {name: some[name] for name in ("SWIM", "Lifeguard")} | {"2, 6": experiments.TUNED["2, 6"]}
    return {
        "load": experiments.swim_load(runner, (28,), 1),
        "detection": experiments.swim_detection(runner, (28,), 200),
        "joins": experiments.swim_joins(runner, 5),
        "interval": {name: experiments.interval_sums(rows) for name, rows in cells.items()},
        "threshold": experiments.threshold(runner, tuned, 1, slow=(16,), lengths=(16384,)),
        "spread": experiments.spread(runner, (100,), LOSSES[:2]),
    }


def everything(runner, is_full, is_large):
    variants = experiments.VARIANTS | experiments.TUNED
    main, rest = (experiments.all_gaps,) * 2 if is_full else (experiments.half_of_gaps, experiments.quarter_of_gaps)
    sizes = (5, 10, 16, 22, 28, 34, 40, 46, 55)
    step("SWIM")
    results = {"load": experiments.swim_load(runner, sizes, 5), "detection": experiments.swim_detection(runner, sizes[1:], 250),
               "joins": experiments.swim_joins(runner, 20)}
    step("Serf's model")
    results["spread"] = experiments.spread(runner, (30, 100, 300, 1000, 3000) + (10_000,) * is_large, LOSSES)
    step("Lifeguard, table V")
    results["threshold"] = experiments.threshold(runner, variants, 10 if is_full else 4)
    step("Lifeguard, tables IV and VI")
    cells = experiments.interval(runner, experiments.VARIANTS, main)
    step("Lifeguard, table VII")
    cells |= experiments.interval(runner, experiments.TUNED, rest)
    results["tuning"] = experiments.tuning(cells, results["threshold"])
    results["interval"] = {name: experiments.interval_sums(cells[name]) for name in experiments.VARIANTS}
    return results


def update_ours(runner, results):
    """Only these rows depend on the library's extensions."""
    ours = {experiments.OURS: experiments.VARIANTS[experiments.OURS]}
    is_full = results["interval"]["SWIM"]["runs"] == published.CELLS
    results["threshold"] |= experiments.threshold(runner, ours, 10 if is_full else 4)
    cells = experiments.interval(runner, ours, experiments.all_gaps if is_full else experiments.half_of_gaps)
    results["interval"][experiments.OURS] = experiments.interval_sums(cells[experiments.OURS])


def step(name):
    print(f"{time.strftime('%H:%M:%S')}  {name}", flush=True)


def commit():
    return subprocess.run(["git", "describe", "--always", "--dirty"], check=True, capture_output=True, text=True, cwd=REPORT).stdout.strip()


def origin(commit, options, begun):
    return {"commit": commit, "date": f"{datetime.date.today():%-d %B %Y}", "seed": options.seed, "minutes": round((time.time() - begun) / 60, 1)}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", help="papers-run")
    parser.add_argument("--seed", type=int, default=1)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--quick", action="store_true")
    mode.add_argument("--full", action="store_true")
    mode.add_argument("--ours", action="store_true")
    mode.add_argument("--report", action="store_true")
    parser.add_argument("--large", action="store_true")
    options = parser.parse_args()
    runner, begun = experiments.Runner(options.program, options.seed), time.time()
    if options.quick:
        return 0 if checks.report(quick(runner)) else 1
    import report  # needs matplotlib
    file, holds = REPORT / "results.json", True
    if (options.report or options.ours) and not file.exists():
        sys.exit(f"papers: {file} is missing; first run scripts/papers without this option")
    REPORT.mkdir(parents=True, exist_ok=True)
    if not options.report:
        measured = commit()  # there may be another one when this ends
        if options.ours:
            results = json.loads(file.read_text())
            update_ours(runner, results)
        else:
            results = everything(runner, options.full, options.large)
            holds = checks.report(results)
            results["origin"] = origin(measured, options, begun)
        results["origin_of_ours"] = origin(measured, options, begun)
        file.write_text(json.dumps(results, indent=1) + "\n")
    report.write(json.loads(file.read_text()), REPORT)
    return 0 if holds else 1


if __name__ == "__main__":
    sys.exit(main())
