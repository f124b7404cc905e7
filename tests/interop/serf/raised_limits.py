#!/usr/bin/env python3
"""raised_limits.py --bin BIN [--serf PROGRAM]

Runs an agent of Serf and two of ours, all with raised limits on sizes, and sends large events, queries and answers both ways. BIN holds
memberlist-agent and serf, the newest version; --serf is another one. The test is skipped if that program is missing.
"""
import argparse
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from nodes import CppNode, Failed, GoNode, attempt, free_port, run, wait_until

SIZES = ["--user-event-size", "9216", "--query-size", "4096", "--query-response-size", "65000", "--payload-bytes", "9216"]
GO_SIZES = {"user_event_size_limit": 9216, "query_size_limit": 4096, "query_response_size_limit": 65000}
GO_ANSWER = 7000  # Go keeps 8 KiB of a handler's output


def expect_event(nodes, name, payload):
    for node in nodes:
        wait_until(f"{node.member} has the event {name}", lambda node=node: node.events()[f"{name} {payload}"] == 1, 90)


def gossiped_events(go, ours):
    """Larger than the usual limit, but they fit into a packet."""
    go.must("event", "-coalesce=false", "theirs", 1200 * "t")
    ours.must("event", "ours", 1200 * "o", "--coalesce=false")
    expect_event([ours], "theirs", 1200 * "t")
    expect_event([go], "ours", 1200 * "o")


def events_in_push_pulls(go, ours):
    """Neither side can gossip these. A join is a push/pull."""
    go.must("event", "-coalesce=false", "their-largest", 9000 * "t")
    ours.must("event", "our-largest", 9000 * "o", "--coalesce=false")
    ours.must("join", go.address, "--replay")
    expect_event([ours], "their-largest", 9000 * "t")
    expect_event([go], "our-largest", 9000 * "o")
    wait_until("a warning", lambda: "spreads only through push/pulls" in ours.log())


def ask_go(asker, size):
    answers = asker.must("query", "large", size * "q", "--node", "go", "--relays", "1", "--timeout", "2s")["answers"]
    if [entry["answer"].strip() for entry in answers] != [GO_ANSWER * "0"]:
        raise Failed(f"{asker.member} got {str(answers)[:200]}")


def answer_go(go, ours, rpc):
    """Go asks. The answer is given over the control socket, with the id from the event."""
    def queries():
        return [record for record in ours.records()[known:] if record["event"] == "query"]

    known = len(ours.records())
    command = [go.program, "query", rpc, "-format=json", "-timeout=3s", "-relay-factor=1", "-node=cpp", "ours", 1100 * "q"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as asking:
        wait_until("the query", lambda: queries() or asking.poll() is not None)
        for query in queries():
            ours.must("respond", query["id"], 60_000 * "a")
        answers = json.loads(asking.stdout.read())["Responses"]
    if answers != {"cpp": 60_000 * "a"}:
        raise Failed(f"serf query got {str(answers)[:200]}")


def refusals(go, ours, rpc):
    for (code, text), wanted in [(ours.ask("query", "large", 5000 * "q"), "4096 bytes; raise it with --query-size"),
                                 (ours.ask("query", "large", 2000 * "q"), "raise udp_buffer_size (--udp-buffer-size)"),
                                 (ours.ask("event", "large", 9300 * "e"), "raise it with --user-event-size"),
                                 (run([go.program, "query", rpc, "-tag=role=(", "load"]), "is not a regular expression")]:
        if code == 0 or wanted not in text:
            raise Failed(f"instead of '{wanted}': {text[:200]}")


def check(folder, go, ours, roomy):
    settings = folder / "go.json"
    settings.write_text(json.dumps(GO_SIZES))
    address = f"127.0.0.1:{free_port()}"
    go.start(f"-config-file={settings}")
    ours.start(*SIZES, "--join", go.address, "--rpc", address)
    roomy.start(*SIZES, "--join", go.address, "--udp-buffer-size", "5000")
    for node in (go, ours, roomy):
        wait_until(f"{node.member} sees three members", lambda node=node: len(node.members()) == 3)
    gossiped_events(go, ours)
    events_in_push_pulls(go, ours)
    attempt(lambda: ask_go(ours, 1100))
    attempt(lambda: ask_go(roomy, 3800))
    for rpc in (go.rpc, f"-rpc-addr={address}"):
        attempt(lambda rpc=rpc: answer_go(go, ours, rpc))
    refusals(go, ours, f"-rpc-addr={address}")


class AnsweringGoNode(GoNode):
    """Gives a long answer to the query `large`, and none to others."""

    def start(self, *options):
        seen = f'echo "$SERF_USER_EVENT $(cat)" >>{self.files}.events'
        self.launch([self.program, "agent", f"-node={self.member}", f"-bind={self.address}", self.rpc, f"-event-handler=user={seen}",
                     f"-event-handler=query:large=printf %0{GO_ANSWER}d 0", *options])
        wait_until(f"{self.member} answers", lambda: self.ask("info")[0] == 0)
        return self


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--serf")
    options = parser.parse_args()
    serf, agent = options.serf or f"{options.bin}/serf", f"{options.bin}/memberlist-agent"
    if not shutil.which(serf):
        print(f"SKIPPED: no {serf}; building one takes Go 1.26 or later")
        return 77
    folder = pathlib.Path(tempfile.mkdtemp(prefix="serf-limits."))
    nodes = [AnsweringGoNode(serf, folder / "go", "go"), *(CppNode(agent, folder / name, name) for name in ("cpp", "roomy"))]
    try:
        check(folder, *nodes)
    except Failed as failure:
        print(f"FAIL: {failure} (logs: {folder})")
        return 1
    finally:
        for node in nodes:
            node.kill()
    shutil.rmtree(folder)
    print("PASS")
    return 0


if __name__ == "__main__":
    sys.exit(main())
