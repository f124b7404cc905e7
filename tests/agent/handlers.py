#!/usr/bin/env python3
"""handlers.py BIN at_exit|long_answer|process_1|pre_stop|inheritance

Checks the event handlers of a real agent: when it stops, when they answer at length, and when it is process 1, as in a container."""
import pathlib
import resource
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from nodes import CppNode, Failed, run, wait_until


def at_exit(node: CppNode, folder: pathlib.Path) -> int:
    """Handlers finish, also for an event that is still being coalesced. One that does not is named in the log."""
    done = folder / "done"
    node.start("--event-handler-grace", "120s", "--event-handler", f"user=echo $SERF_USER_EVENT >>{done}",
               "--event-handler", f"member-leave=cut -f1 >>{done}")
    node.must("event", "last")
    node.leave()
    if sorted(done.read_text().split()) != ["last", "us"]:
        raise Failed(f"handled: {done.read_text()}")
    node.start("--event-handler-grace", "100ms", "--event-handler", "member-leave=sleep 1000")
    node.leave()
    if "--event-handler-grace gives them more time" not in node.log():
        raise Failed(f"nothing is said to be cut off: {node.log()}")
    snapshot = folder / "snapshot"
    node.start("--snapshot", str(snapshot), "--event-handler-grace", "100ms", "--event-handler", "user:slow=sleep 1000")
    for name in ("quick", "slow", "later"):  # at the times 1, 2 and 3
        node.must("event", name)
    node.leave()
    if not snapshot.read_text().endswith("event-clock: 1\n"):
        raise Failed(f"the snapshot counts an event as handled: {snapshot.read_text()}")
    node.start("--snapshot", str(snapshot), "--rejoin", "--event-handler-grace", "100ms", "--event-handler", "user:slow=sleep 1000")
    for name in ("quick", "quick", "slow"):  # at the times 2, 3 and 4
        node.must("event", name)
    wait_until("the events are noted", lambda: "event-clock: 4\n" in snapshot.read_text())
    with snapshot.open("a") as file:  # where the clock of a leaving node stays if it misses event 3
        file.write("event-clock: 2\n")
    node.leave()
    if not snapshot.read_text().endswith("event-clock: 2\n"):
        raise Failed(f"the snapshot skips an event that the node has missed: {snapshot.read_text()}")
    snapshot.write_text("other data\n")
    node.start("--snapshot", str(snapshot), "--event-handler-grace", "100ms", "--event-handler", "user:slow=sleep 1000")
    node.must("event", "slow")
    node.leave()
    if snapshot.read_text() != "other data\n":
        raise Failed(f"a file that is no snapshot has changed: {snapshot.read_text()}")
    if "cannot note the events that were not handled" not in node.log():
        raise Failed(f"the log does not say that the snapshot lacks the note: {node.log()}")
    return 0


def long_answer(node: CppNode, _folder: pathlib.Path) -> int:
    """An answer of more than 8 KiB keeps its beginning."""
    node.start("--query-response-size", "30000", "--event-handler", "query=echo begin; seq 10000 13000")
    wait_until("the whole answer arrives", lambda: "begin" in str(node.must("query", "numbers")))
    return 0


def process_1(node: CppNode, folder: pathlib.Path) -> int:
    """An orphan disappears while the handler that waits for that still runs."""
    unshare = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child"]
    if run([*unshare, "true"])[0] != 0:
        print("SKIPPED: no namespace for processes can be created")
        return 77
    handler = f"(true & echo $! >{folder}/orphan); while kill -0 $(cat {folder}/orphan); do sleep 0.1; done; exit 7"
    node.launch([*unshare, node.program, "--serf", "--name", node.member, "--bind", node.address, "--control", node.control,
                 "--event-handler", f"member-join={handler}"])
    wait_until("the handler ends", lambda: "exited with code 7" in node.log())
    return 0


def pre_stop(node: CppNode, _folder: pathlib.Path) -> int:
    """The command leave, in the container of an agent that is process 1, is not killed by the agent's end."""
    unshare = ["unshare", "--pid", "--kill-child", "--mount-proc"]
    if run([*unshare, "true"])[0] != 0:
        print("SKIPPED: no namespace for processes can be created")
        return 77
    node.launch([*unshare, node.program, "--name", node.member, "--bind", node.address, "--control", node.control])
    node.await_answer("stats")
    spaces = f"/proc/{node.process.pid}/ns"
    code, text = run(["nsenter", f"--pid={spaces}/pid_for_children", f"--mount={spaces}/mnt", "--wd=.",
                      node.program, "leave", "--control", node.control])
    if code != 0:
        raise Failed(f"leave ended with {code}: {text}")
    return 0


def inheritance(node: CppNode, _folder: pathlib.Path) -> int:
    """A handler has the limit on open files with which the agent was started."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (777, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    node.start("--event-handler", "query=echo limit $(ulimit -n)")
    wait_until("the handler has the old limit", lambda: "limit 777" in str(node.must("query", "limit")))
    return 0


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="handlers.") as folder:
        node = CppNode(f"{sys.argv[1]}/memberlist-agent", f"{folder}/us", "us")
        try:
            code = {"at_exit": at_exit, "long_answer": long_answer, "process_1": process_1, "pre_stop": pre_stop,
                    "inheritance": inheritance}[sys.argv[2]](node, pathlib.Path(folder))
        except Failed as failure:
            print(f"FAIL: {failure}")
            return 1
        finally:
            node.kill()
    if code == 0:
        print("PASS")
    return code


if __name__ == "__main__":
    sys.exit(main())
