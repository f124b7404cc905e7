#!/usr/bin/python3 -B
"""scale.py: what scripts/sim scale runs once sim-run is built. See scripts/sim scale --help. Needs Debian's Python, for matplotlib."""
import argparse
import concurrent.futures
import contextlib
import datetime
import fcntl
import json
import os
import pathlib
import platform
import re
import signal
import subprocess
import sys
import threading
import time

import scale_page

ROOT = pathlib.Path(__file__).parents[2]
SIZES = (1_000, 10_000)
FROM_CONVERGED = ("churn", "crashes")
# In these, all nodes have news about all others.
EVERYBODY = ("start", "split", "restart", "long-split")
# The sizes are chosen so that the whole plan takes less than an hour on two cores.
OTHERS = {"split": 1_000, "start": 1_000, "long-split": 3_000, "restart": 5_000, "replace": 1_000, "crash-loop": 1_000,
          "accuser": 1_000, "keys": 1_000}
PROFILES = {"lan": (10, 30, 100, 300, 1_000, 3_000, 10_000, 30_000, 100_000), "wan": (10, 100, 1_000, 10_000), "local": (10, 100, 1_000)}
GIGABYTES_MAX = 21
CORES = 2


class Job:
    """One process of sim-run, which makes some runs in the same cluster."""

    def __init__(self, nodes, *runs, is_lean=False):
        self.nodes, self.runs, self.is_lean = nodes, runs, is_lean
        self.is_lean |= self.gigabytes() > GIGABYTES_MAX

    def gigabytes(self):
        """What it takes at most. Queued news takes more than the tables."""
        per_entry = 140e-9
        if set(self.runs) & set(EVERYBODY):
            per_entry = 190e-9 if self.is_lean else 400e-9
        return 0.1 + self.nodes * 150e-6 + self.nodes ** 2 * per_entry


def plan(largest):
    """All runs, the largest first. Runs for larger clusters shrink to `largest` nodes."""
    sizes = sorted({min(size, largest) for size in SIZES})
    jobs = [Job(size, *FROM_CONVERGED) for size in sizes]
    jobs += [Job(min(nodes, largest), name) for name, nodes in OTHERS.items()]
    return sorted(jobs, key=Job.gigabytes, reverse=True)


class Queue:
    """The jobs that wait for a core, and for memory."""

    def __init__(self):
        available = re.search(r"^MemAvailable:\s*(\d+) kB", pathlib.Path("/proc/meminfo").read_text(), re.MULTILINE)
        self.total = self.free = 0.95 * int(available[1]) * 1024 / 1e9
        self.changed = threading.Condition()

    def take(self, jobs):
        """Removes the first job that there is memory for from the list, and returns it. Waits if there is none. None: the list is empty."""
        with self.changed:
            while jobs:
                for job in jobs:
                    if job.gigabytes() <= self.free:
                        self.free -= job.gigabytes()
                        jobs.remove(job)
                        return job
                self.changed.wait()
        return None

    def give_back(self, job):
        with self.changed:
            self.free += job.gigabytes()
            self.changed.notify_all()


@contextlib.contextmanager
def changing_figures():
    """Loads the figures and saves them afterwards. Other threads and processes wait meanwhile."""
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        figures = scale_page.load()
        yield figures
        scale_page.save(figures)


class Results:
    """The figures in docs/. Each row replaces the older one of the same run and size, as soon as it is there."""

    def __init__(self, origin):
        self.origin = origin

    def has(self, row):
        return any(scale_page.key(other) == scale_page.key(row) for other in scale_page.load()["runs"])

    def add(self, row):
        row |= self.origin
        with changing_figures() as figures:
            figures["runs"] = [other for other in figures["runs"] if scale_page.key(other) != scale_page.key(row)] + [row]
        return "stopped" not in row and row["is_met"]


class Runner:
    def __init__(self, program, minutes, results):
        self.program, self.deadline, self.results = program, time.monotonic() + 60 * minutes, results
        self.queue, self.processes = Queue(), set()

    def run(self, jobs, cores):
        """Returns whether all runs of all jobs have kept their bounds."""
        too_large = [job for job in jobs if job.gigabytes() > self.queue.total]
        for job in too_large:
            self.give_up(job, job.runs, f"it needs {job.gigabytes():.0f} GB, and {self.queue.total:.0f} GB are free")
        waiting = [job for job in jobs if job not in too_large]
        with concurrent.futures.ThreadPoolExecutor(cores) as pool:
            are_met = [pool.submit(self.work_off, waiting) for _ in range(cores)]
        return not too_large and all(is_met.result() for is_met in are_met)

    def work_off(self, jobs):
        are_met = True
        while job := self.queue.take(jobs):
            try:
                minutes = int((self.deadline - time.monotonic()) / 60)
                is_met = self.measure(job, minutes) if minutes > 0 else self.give_up(job, job.runs, "no time was left")
                are_met = are_met and is_met
            finally:
                self.queue.give_back(job)
        return are_met

    def measure(self, job, minutes):
        command = [self.program, "--measure", str(job.nodes), "--json", "--minutes", str(minutes),
                   "--gigabytes", str(GIGABYTES_MAX), *(["--lean"] if job.is_lean else []), "--run", *job.runs]
        # Huge pages save about a sixth of the time.
        environment = os.environ | {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}
        process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment)
        self.processes.add(process)
        # sim-run stops by itself, unless it has not even started its nodes by then.
        killer = threading.Timer(60 * (minutes + 1), process.kill)
        killer.start()
        left, is_met = list(job.runs), True
        for line in process.stdout:
            row = json.loads(line) | {"is_lean": job.is_lean}
            left.remove(row["run"])
            is_met = self.results.add(row) and is_met
            print(scale_page.sentence(row), flush=True)
        process.wait()
        killer.cancel()
        self.processes.discard(process)
        if left:
            return self.give_up(job, left, "an earlier run was stopped" if len(left) < len(job.runs) else "it did not start in time")
        return is_met

    def give_up(self, job, runs, reason):
        for name in runs:
            row = {"run": name, "nodes": job.nodes, "is_lean": job.is_lean, "stopped": reason}
            if not self.results.has(row):  # an older result says more
                self.results.add(row)
            print(scale_page.sentence(row), flush=True)
        return False

    def stop(self, *_):
        for process in list(self.processes):
            process.kill()
        os._exit(130)  # the results so far are saved


def git(*arguments):
    return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True, cwd=ROOT).stdout.strip()


def commit():
    """The results of earlier runs, which are in docs/, do not make a commit dirty."""
    return git("describe", "--always") + ("-dirty" if git("status", "--porcelain", "--", ".", ":!docs/scale*") else "")


def origin(preset):
    processor = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    company = ", while other programs ran" if os.getloadavg()[0] > 0.5 else ""
    return {"date": f"{datetime.date.today():%-d %B %Y}", "commit": commit(), "build": preset,
            "machine": f"{processor[1] if processor else platform.machine()}, {os.cpu_count()} cores, {memory / 2**30:.0f} GiB{company}"}


def sizing(program):
    def expected(nodes, profile):
        command = [program, "--size", str(nodes), "--profile", profile, "--json"]
        return json.loads(subprocess.run(command, check=True, capture_output=True, text=True).stdout)
    return [expected(nodes, profile) for profile, sizes in PROFILES.items() for nodes in sizes]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True, help="sim-run")
    parser.add_argument("--preset", required=True)
    parser.add_argument("--run", nargs="+", metavar="NAME")
    parser.add_argument("--nodes", type=int)
    parser.add_argument("--lean", action="store_true")
    parser.add_argument("--largest", type=int, default=max(SIZES))
    parser.add_argument("--minutes", type=int, default=120)
    options = parser.parse_args()
    if (options.run is None) != (options.nodes is None):
        parser.error("--run and --nodes need each other")
    if options.lean and not (options.run and set(options.run) <= set(EVERYBODY)):
        parser.error(f"--lean needs --run with some of these: {', '.join(EVERYBODY)}")

    results = Results(origin(options.preset))
    runner = Runner(options.program, options.minutes, results)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, runner.stop)
    jobs = [Job(options.nodes, *options.run, is_lean=options.lean)] if options.run else plan(options.largest)
    are_met = runner.run(jobs, CORES)
    with changing_figures() as figures:
        figures["sizing"] = sizing(options.program)
    scale_page.plot(figures)
    return 0 if are_met else 1


if __name__ == "__main__":
    sys.exit(main())
