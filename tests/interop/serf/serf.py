#!/usr/bin/env python3
"""serf.py --bin BIN [--old-serf PROGRAM] [--keep] [SCENARIO...]

Runs clusters of Serf's agents and ours on loopback, and checks that each side takes the other for one of its own. BIN holds
memberlist-agent and serf, the newest version. --old-serf is an older one, by default Debian's. Where there is none, or with
--old-serf=, the newest takes its place. The test is skipped if a PROGRAM that was asked for is missing.

Bounds on time apply only with MEMBERLIST_TEST_BOUNDS=1. Among them: no probe may fail, and the first query must be answered.

Scenarios (default: all, at the same time):
"""
import argparse
import concurrent.futures
import pathlib
import re
import shutil
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import scenarios
from nodes import CppNode, Failed, GoNode, checks_bounds

# Lines that a Go agent writes only if it cannot make sense of a peer, or if one of ours does not
# answer its pings.
COMPLAINT = r"\[ERR\] (serf|memberlist):.*|\[WARN\] serf: Received message of unknown type.*|Suspect ({ours}) has failed.*"

# A Go agent writes this about itself if it ends while it sends a ping.
END_OF_SENDER = "use of closed network connection"

# Lines that ours must never write.
FAULT = re.compile(r"Suspect .*|.*Sanitizer.*|.*runtime error.*")

# Either kind writes these about a peer that is merely slow.
LATENESS = ("Suspect ", "i/o timeout", "past the deadline")


class Cluster:
    """The nodes of one scenario."""

    def __init__(self, options, name):
        self.options, self.nodes = options, []
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"serf-{name}."))

    def go(self, name, *options, old=False, **place):
        program = self.options.old_serf if old else f"{self.options.bin}/serf"
        return self.start(GoNode(program, self.files(name), name, **place), options)

    def cpp(self, name, *options, **place):
        return self.start(CppNode(f"{self.options.bin}/memberlist-agent", self.files(name), name, **place), options)

    def files(self, name):
        """Two nodes may have one name."""
        return self.folder / f"{len(self.nodes)}-{name}"

    def start(self, node, options):
        self.nodes.append(node)
        return node.start(*options)

    def check_logs(self, allowed):
        ours = "|".join(re.escape(node.member) for node in self.nodes if isinstance(node, CppNode))
        of_go = re.compile(COMPLAINT.format(ours=ours))
        if not checks_bounds():
            allowed = (*allowed, *LATENESS)
        for node in self.nodes:
            for line in node.log().splitlines():
                complaint = (of_go if isinstance(node, GoNode) else FAULT).search(line)
                if complaint and not any(text in line for text in (*allowed, END_OF_SENDER)):
                    raise Failed(f"{node.member} logged: {complaint[0]}")

    def stop(self):
        for node in self.nodes:
            node.kill()


def run(name, options):
    """Returns why the scenario failed, or None."""
    cluster = Cluster(options, name)
    try:
        allowed = getattr(scenarios, name)(cluster) or ()
        cluster.check_logs(allowed)
    except Exception as failure:  # a fault of the test is a failure, too
        return f"{failure if isinstance(failure, Failed) else repr(failure)} (logs: {cluster.folder})"
    finally:
        cluster.stop()
    if not options.keep:
        shutil.rmtree(cluster.folder)
    return None


def main():
    names = [name for name in scenarios.ALL]
    parser = argparse.ArgumentParser(formatter_class=argparse.RawDescriptionHelpFormatter, description=__doc__ + "\n".join(
        f"  {name:10} {getattr(scenarios, name).__doc__}" for name in names))
    parser.add_argument("--bin", required=True)
    parser.add_argument("--old-serf", default=shutil.which("serf"))
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("names", nargs="*", default=names)
    options = parser.parse_args()
    if not pathlib.Path(options.bin, "serf").exists():
        print("SKIPPED: no serf in --bin; it takes Go 1.26 or later")
        return 77
    if options.old_serf and not shutil.which(options.old_serf):
        print(f"SKIPPED: no {options.old_serf}; scripts/bootstrap old-peers installs Debian's")
        return 77
    if not options.old_serf:
        print("no older serf; the newest takes its place")
        options.old_serf = f"{options.bin}/serf"
    with concurrent.futures.ThreadPoolExecutor(len(options.names)) as pool:
        results = list(pool.map(lambda name: run(name, options), options.names))
    for name, failure in zip(options.names, results):
        print(f"{name:10} {failure or 'ok'}")
    failed = [name for name, failure in zip(options.names, results) if failure]
    print(f"FAIL: {', '.join(failed)}" if failed else "PASS")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
