#!/usr/bin/env python3
"""scheduler.py BIN

Gives examples/scheduler.cpp its commands through Go's Serf agent."""
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "consul"))
from consul_program import Bench, Program, require
from nodes import GoNode, patience, wait_until


def scheduler_runs_a_job_and_leaves(bench: Bench) -> None:
    go = GoNode(f"{bench.bin}/serf", bench.folder / "go", "go")
    bench.callback(go.kill)
    go.start()
    cpp = Program(bench.folder / "cpp", "cpp")
    bench.launch(cpp, [f"{bench.bin}/example_scheduler", "cpp", cpp.address, str(bench.folder / "snapshot"), go.address])
    wait_until("it has joined", lambda: "go" in cpp.lines("member-join") and go.status("cpp") == "alive")

    wait_until("it takes a job", lambda: "Response from 'cpp': cpp" in go.must("query", "-timeout=1s", "-node=cpp", "submit", "backup"))
    wait_until("Go sees the job in its tags", lambda: go.members()["cpp"]["tags"].get("last") == "backup")
    require("it has run the job", "backup" in cpp.lines("ran"))

    go.must("event", "stop:cpp")
    require("it ends cleanly", cpp.process.wait(patience(20)) == 0)
    wait_until("it has left", lambda: go.status("cpp") == "left")


if __name__ == "__main__":
    if not pathlib.Path(sys.argv[1], "serf").exists():
        print("SKIPPED: no serf; it takes Go 1.26 or later")
        sys.exit(77)
    sys.exit(not Bench(sys.argv[1]).passes(scheduler_runs_a_job_and_leaves))
