#!/usr/bin/env python3
"""joining_example.py BIN

Runs examples/join_serf_cluster.cpp beside Go's Serf agent, and restarts it after a rotation of the key."""
import os
import pathlib
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "consul"))
from consul_program import Bench, Program
from nodes import GoNode, attempt, wait_until

KEY, NEW_KEY = "AAECAwQFBgcICQoLDA0ODw==", "AQEBAQEBAQEBAQEBAQEBAQ=="


def example_is_a_full_member(bench):
    go = GoNode(f"{bench.bin}/serf", bench.folder / "go", "go")
    bench.callback(go.kill)
    go.start(f"-encrypt={KEY}")
    cpp = Program(bench.folder / "cpp", "cpp")
    environment = os.environ | {"MEMBERLIST_ENCRYPT": KEY, "KEYRING_FILE": str(bench.folder / "keyring")}

    def start():
        bench.launch(cpp, [f"{bench.bin}/example_join_serf_cluster", "cpp", cpp.address, go.address], stdin=subprocess.PIPE, env=environment)
        wait_until("it has joined", lambda: "go" in cpp.lines("member-join") and go.status("cpp") == "alive")

    start()
    wait_until("Go sees its tag", lambda: go.members()["cpp"]["tags"] == {"language": "cpp"})
    wait_until("it answers", lambda: "hello from C++" in go.must("query", "-timeout=1s", "hello"))
    go.must("event", "deploy", "v1")
    wait_until("it prints the event", lambda: cpp.lines("event") == ["deploy v1"])
    for change in (f"-install={NEW_KEY}", f"-use={NEW_KEY}", f"-remove={KEY}"):
        attempt(lambda change=change: go.must("keys", change))
    cpp.end()
    wait_until("it has left", lambda: go.status("cpp") == "left")
    start()


if __name__ == "__main__":
    if not pathlib.Path(sys.argv[1], "serf").exists():
        print("SKIPPED: no serf; it takes Go 1.26 or later")
        sys.exit(77)
    sys.exit(not Bench(sys.argv[1]).passes(example_is_a_full_member))
