#!/usr/bin/python3 -B
"""measure.py: what scripts/bench --live runs once everything is built. Needs Debian's Python, for matplotlib."""
import argparse
import dataclasses
import functools
import pathlib
import signal
import sys
import tempfile
import time
import traceback

import calls
import clusters
import consul_watch
import costs
import detection
import guest
import kernel
import lookups
import lost_hosts
import membership
import payloads
import peers
import single
import streams
import tables
from nodes import PROGRAMS, Failed
from plan import QUICK, Bench, Plan
from stock_buffers import BYTES as SOCKET_BYTES

sys.path.append(str(pathlib.Path(__file__).parents[1] / "report"))
import files  # noqa: E402
import page  # noqa: E402
import running_nodes  # noqa: E402

ROWS = {
    "pings": peers.measure_pings,
    "rest": peers.measure_rest,
    "table": peers.measure_table,
    "messages": single.measure_messages,
    "requests": calls.measure_requests,
    "payloads": payloads.measure_payloads,
    "payloads-async": functools.partial(payloads.measure_payloads, part="async"),
    "payloads-tables": functools.partial(payloads.measure_payloads, part="tables"),
    "payloads-consul": consul_watch.measure_changes,
    "guest": guest.measure_guest,
    "lookups": lookups.measure_lookups,
    "membership": membership.measure_membership,
    "costs": costs.measure_costs,
    "start": single.measure_start,
    "streams": streams.measure_streams,
    "tables": tables.measure_tables,
    "detection": detection.measure_detection,
    "lost": lost_hosts.measure_lost_hosts,
    "steps": single.measure_steps,
    "changes-mixed": functools.partial(clusters.measure_changes, column="mixed", kinds=("C++", "Go")),
    "changes-cpp": functools.partial(clusters.measure_changes, column="C++", kinds=("C++",)),
    "changes-go": functools.partial(clusters.measure_changes, column="Go", kinds=("Go",)),
    "sizes-cpp": functools.partial(clusters.measure_sizes, kind="C++"),
    "sizes-go": functools.partial(clusters.measure_sizes, kind="Go"),
    "many": clusters.measure_many,
}
# These rows repeat others with another program, and take almost as long with fewer nodes. The last
# one needs Consul's modules.
NOT_QUICK = ("changes-cpp", "changes-go", "sizes-go", "lost", "payloads-consul")
ROW_SECONDS_MAX = 600
GUEST_SECONDS_MAX = 500


def measure(name, bench, save):
    """Measures a row and saves its figures. Returns whether that worked; if not, it says why."""
    start = time.monotonic()
    print(f"{name} ...", file=sys.stderr, flush=True)
    bench.errors.write_text("")
    signal.alarm(ROW_SECONDS_MAX)
    try:
        save(name, ROWS[name](bench))
        return True
    except Exception as failure:  # whatever it is, the other rows are still worth measuring
        if not isinstance(failure, Failed):
            traceback.print_exc()
        print(f"FAILED: {name}: {failure}", *bench.errors.read_text(errors="replace").splitlines()[-5:], sep="\n    ", file=sys.stderr)
        return False
    finally:
        signal.alarm(0)
        print(f"{name}: {time.monotonic() - start:.0f} s", file=sys.stderr, flush=True)


def parse_options():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--only", action="append", metavar="NAME")
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--release", nargs=2, metavar=("VERSION", "PROGRAM"))
    parser.add_argument("--rows", default="", metavar="REGEX")
    parser.add_argument("--seconds", type=int)
    options = parser.parse_args()
    if options.seconds is not None and not 0 < options.seconds <= GUEST_SECONDS_MAX:
        parser.error(f"--seconds takes 1 to {GUEST_SECONDS_MAX}")
    known = {*ROWS, *(name.partition("-")[0] for name in ROWS)}
    if unknown := set(options.only or ()) - known:
        parser.error(f"--only {unknown.pop()}: unknown row; choose from {', '.join(ROWS)}")
    return options


def is_wanted(name, options):
    if options.only:
        return name in options.only or name.partition("-")[0] in options.only
    return not (options.quick and name in NOT_QUICK)


def stop(number, _):
    """Ends the program, and with it all nodes."""
    sys.exit(128 + number)


def give_up(*_):
    raise Failed(f"not done within {ROW_SECONDS_MAX} s")


def main():
    options = parse_options()
    kernel.use_own_network()
    signal.signal(signal.SIGALRM, give_up)
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, stop)
    if not (options.bin / PROGRAMS["Go"]).exists():
        print("SKIPPED: there is no go-peer")
        return 77
    plan = QUICK if options.quick else Plan()
    plan = dataclasses.replace(plan, payload_rows=options.rows, guest_seconds=options.seconds or plan.guest_seconds)
    publishes = not (options.quick or options.rows or options.seconds)
    results = files.load("benchmarks-live") if publishes else {}
    circumstances = files.circumstances(options.bin / PROGRAMS["Go"])

    def save(name, figures):
        results[name] = circumstances | {"socket_bytes": SOCKET_BYTES, "figures": figures}
        if publishes:
            page.write("benchmarks-live", running_nodes.without_releases(results))

    with tempfile.TemporaryDirectory() as folder:
        bench = Bench(plan, options.bin.resolve(), pathlib.Path(folder), options.release)
        failed = [name for name in ROWS if is_wanted(name, options) and not measure(name, bench, save)]
    if results:
        print(running_nodes.section(results))  # after a quick run, with fewer nodes than it says
    print(f"FAILED: {', '.join(failed)}" if failed else "PASS")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
