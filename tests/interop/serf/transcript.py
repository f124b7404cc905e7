#!/usr/bin/env python3
"""transcript.py --bin BIN [--old-serf PROGRAM]

Runs Serf's commands against our agent and prints their output. The scenario `transcript` checks that a Go agent gives
the same answers. --old-serf: an older `serf` to compare with."""
import argparse
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from nodes import CppNode, GoNode, run, wait_until

KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
NEW_KEY = "AQEBAQEBAQEBAQEBAQEBAQ=="
SEED = "db-1's address"
COMMANDS = [
    ["members"], ["members", "-detailed"], ["members", "-status=alive", "-tag=role=db", "-format=json"],
    ["event", "deploy", "v2"], ["query", "-timeout=1s", "load", "now"], ["query", "-timeout=1s", "-format=json", "-no-ack", "load"],
    ["query", "-timeout=1s", "-node=db-1", "-tag=role=d.", "-relay-factor=1", "load"], ["reachability"], ["rtt", "db-1", "db-2"],
    ["keys", "-list"], ["keys", f"-install={NEW_KEY}"], ["keys", f"-use={NEW_KEY}"], ["keys", f"-use={KEY}"], ["keys", f"-remove={NEW_KEY}"],
    ["tags", "-set", "zone=a"], ["tags", "-delete", "zone"], ["join", SEED],
    ["force-leave", "nobody"], ["info"],
]
# Each is refused, in the same words.
REFUSED = [["event", "big", 600 * "x"], ["event", "big", 505 * "x"], ["query", "big", 1100 * "x"], ["join", "127.0.0.1:1"],
           ["join", "127.0.0.1:1", "127.0.0.1:2"], ["monitor", "-log-level=loud"]]


def shape(command, text):
    """The text without what differs between two agents and two runs: names of nodes, numbers, and the order of members."""
    if command[0] == "info":
        text = re.sub(r"(runtime|event_handlers):(\n\t.*)*", "", text)
        text = re.sub(r"=.*", "=", text)
    text = re.sub(r"\d+(\.\d+)?(ns|µs|ms|s)?\b", "0", re.sub(r"db-[12]", "NODE", text))
    lines = [" ".join(line.split()) for line in text.splitlines()]
    return sorted(lines) if command[0] in ("members", "query") else lines


def ask(serf, rpc, command, seed):
    """Returns the exit code and the output of Serf's command line."""
    return run([serf, command[0], rpc, *(seed if argument == SEED else argument for argument in command[1:])])


def monitor(serf, rpc, path, name="seen"):
    """Returns the log lines that `serf monitor` prints, and the lines about an event of that name that it prints afterwards."""
    def event():
        events = re.findall(r"^Event Info:\n((?:\t.*\n)+)", path.read_text(), re.MULTILINE)
        return next((sorted(lines.splitlines()) for lines in events if f'Name: "{name}"' in lines and lines.count("\n") == 5), None)

    with open(path, "w") as output:
        process = subprocess.Popen([serf, "monitor", rpc], stdout=output)
    try:
        # By then, it follows events, too.
        wait_until("the log", lambda: "[INFO]" in path.read_text())
        run([serf, "event", rpc, "-coalesce=false", name, "v2"])
        seen = wait_until("the event", event)
    finally:
        process.kill()
        process.wait()
    # Without the further lines of long messages.
    return [line for line in path.read_text().splitlines() if line and not line.startswith(("\t", "Event Info:"))], seen


def start(folder, serf, agent, addresses=(None, None), rpc="127.0.0.1:27373"):
    """Returns an agent of Go, and one of ours."""
    theirs = GoNode(serf, f"{folder}/1", "db-1", port=addresses[0])
    ours = CppNode(agent, f"{folder}/2", "db-2", port=addresses[1])
    handler = ["--event-handler", "query:load=echo 0.7"]
    theirs.start("-tag=role=db", f"-encrypt={KEY}")
    ours.start("--join", theirs.address, "--tag", "role=db", "--encrypt", KEY, "--rpc", rpc, *handler)
    wait_until("both know each other", lambda: len(theirs.members()) == len(ours.members()) == 2)
    wait_until("an estimate", lambda: run([serf, "rtt", f"-rpc-addr={rpc}", "db-1", "db-2"])[0] == 0, 60)
    return theirs, ours


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--old-serf", default=shutil.which("serf"))
    options = parser.parse_args()
    folder, serf, rpc = tempfile.mkdtemp(prefix="serf-transcript."), f"{options.bin}/serf", "127.0.0.1:27373"
    nodes = start(folder, serf, f"{options.bin}/memberlist-agent", (27946, 27947), rpc)
    lines = []

    def record(command):
        """Adds the command and its output to the lines, and returns the output."""
        code, text = ask(serf, f"-rpc-addr={rpc}", command, nodes[0].address)
        lines.extend([f"$ serf {' '.join(command).replace(SEED, nodes[0].address)}", *text.rstrip().splitlines(),
                      *([f"(exit code {code})"] if code else []), ""])
        return text

    try:
        for command in COMMANDS:
            text = record(command)
            if shape(command, ask(options.old_serf, f"-rpc-addr={rpc}", command, nodes[0].address)[1]) != shape(command, text):
                print(f"differs with the older command line: {' '.join(command)}")
        log, event = monitor(serf, f"-rpc-addr={rpc}", pathlib.Path(folder, "monitor"))
        lines += ["$ serf monitor  # meanwhile: serf event -coalesce=false seen v2"]
        lines += [*log, "Event Info:", *event, ""]
        record(["leave"])
    finally:
        for node in nodes:
            node.kill()
        shutil.rmtree(folder)
    text = re.sub(r"\d{4}/\d\d/\d\d [\d:]{8}", "DATE TIME", "\n".join(line.rstrip() for line in lines).rstrip())
    print(text)


if __name__ == "__main__":
    main()
