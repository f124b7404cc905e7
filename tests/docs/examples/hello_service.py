#!/usr/bin/env python3
"""hello_service.py BIN

Runs three members of examples/hello_service.cpp, which keep calling each other. Rotates their key, restarts them in the middle of that
and after it, and checks that no call fails. Checks that a member serves only after its sync. Also gives the tutorial's programs
bad input."""
import base64
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import processes

BIN = pathlib.Path(sys.argv[1])
LIMIT = 120
NAMES = ("anna", "bert", "cleo")
PROGRESS = r"\d+ calls answered"
ALONE = r"synced [01] greeters"
FAILURE = r"\w+ failed|cannot reply|cannot leave"  # of a call or a member


def check(holds, problem):
    if not holds:
        raise processes.Failed(problem)


def new_key():
    return base64.b64encode(os.urandom(32)).decode()


def free_address():
    """Returns a loopback address of our own, with a port below those that the kernel assigns. It stays free during a restart."""
    for _ in range(100):
        address = (f"127.{random.randint(1, 254)}.{random.randint(0, 255)}.{random.randint(1, 254)}", random.randint(20000, 29999))
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as packets:
            try:
                stream.bind(address)
                packets.bind(address)
            except OSError:
                continue
        return f"{address[0]}:{address[1]}"
    raise processes.Failed("no address is free")


class Member:
    """Each has a file of keys of its own, as on three hosts."""

    def __init__(self, name, folder, addresses):
        self.name, self.log, self.key_file = name, folder / f"{name}.log", folder / f"{name}.keys"
        self.command = [BIN / "example_hello_service", name, addresses[name], "test", self.key_file, *addresses.values()]
        self.process = None
        self.log.touch()

    def count(self, pattern):
        """Returns how many lines of its output begin like this."""
        return len(re.findall(f"^{pattern}", self.log.read_text(), re.MULTILINE))

    def wait_for(self, text, count):
        processes.wait_until(f"{self.name} prints '{text}' {count} times",
                             lambda: self.count(text) >= count or self.process.poll() is not None, LIMIT)
        check(self.count(text) >= count, f"{self.name} has ended with code {self.process.returncode}")

    def start(self):
        self.process = processes.start(self.command, self.log, dies_with_parent=True, stdin=subprocess.PIPE)

    def stop(self):
        self.process.terminate()
        check(self.process.wait(LIMIT) == 0, f"{self.name} ends with code {self.process.returncode}")

    def restart(self):
        self.stop()
        starts, alone = self.count("ready"), self.count(ALONE)
        self.start()
        self.wait_for("ready", starts + 1)
        check(self.count(ALONE) == alone, f"{self.name} serves without the entries of the others")

    def write_keys(self, *keys):
        self.key_file.write_text("".join(f"{key}\n" for key in keys))

    def reload(self, *keys, result="keys reloaded"):
        before = self.count(result)
        self.write_keys(*keys)
        self.process.send_signal(signal.SIGHUP)
        self.wait_for(result, before + 1)


def print_logs(members):
    for member in members:
        print(f"--- {member.name}\n{member.log.read_text()}")


def wait_for_calls(members, what):
    """Waits until each member has reported more answers."""
    for member, before in [(member, member.count(PROGRESS)) for member in members]:
        member.wait_for(PROGRESS, before + 1)
    check(not any(member.count(FAILURE) for member in members), f"a call or a member has failed while {what}")
    print(f"ok      no call fails while {what}", flush=True)


def rotate_and_restart(members):
    anna, bert, cleo = members
    old, new = new_key(), new_key()
    for member in members:
        member.write_keys(old)
        member.start()
    for member in members:
        for name in NAMES:
            member.wait_for(f"{name} joined", 1)
    wait_for_calls(members, "three members run")

    anna.reload("not a key", result="keys unchanged")
    for member in members:
        member.reload(old, new)
    wait_for_calls(members, "a bad file is refused, and the new key is added")

    # Now cleo can join only if she starts with her second key, too.
    anna.reload(new, old)
    bert.reload(new, old)
    cleo.restart()
    cleo.reload(new, old)
    wait_for_calls(members, "a member restarts in the middle of the rotation")

    for member in members:
        member.reload(new)
    wait_for_calls(members, "the old key is removed")

    for member in members:
        member.restart()
    wait_for_calls(members, "each member restarts in turn")

    for member in members:
        member.stop()
    check(not any(member.count(FAILURE) for member in members), "a call or a member has failed while they stop")


def serves_only_after_the_sync(folder):
    """The seed has no handler and no table. The only member with the table stands still, which holds up the newcomer's sync."""
    seed_address, key = free_address(), new_key()
    members = []

    def start(name, program):
        member = Member(name, folder, {name: free_address() if members else seed_address})
        member.command[0], member.command[-1] = BIN / f"example_{program}", seed_address
        member.write_keys(key)
        member.start()
        members.append(member)
        return member

    try:
        seed = start("seed", "hello")
        seed.wait_for("seed joined", 1)
        holder = start("zoe", "hello_service")
        wait_for_calls([holder], "a member has no handler")

        holder.process.send_signal(signal.SIGSTOP)
        newcomer = start("emil", "hello_service")
        seed.wait_for("emil joined", 1)
        # It greets the members in the order of their names, so the newcomer comes first.
        visitor = start("fred", "hello_requests")
        visitor.wait_for("emil (says|gives no greeting)", 1)
        check(visitor.count("emil says") == 0 or newcomer.count("synced") == 1, "a member answers before its sync has ended")

        holder.process.send_signal(signal.SIGCONT)
        newcomer.wait_for("ready", 1)
        start("gina", "hello_requests").wait_for(r"emil says: hello, gina, from \d greeters", 1)
    except processes.Failed:
        print_logs(members)
        raise
    finally:
        processes.kill(*(member.process for member in members))
    print("ok      a member answers only after its sync")


def signals_work_before_the_join(folder):
    member = Member("dora", folder, {"dora": free_address()})
    member.command[-1] = free_address()
    member.write_keys(new_key())
    host, port = member.command[-1].split(":")
    seed = socket.create_server((host, int(port)))
    seed.settimeout(LIMIT)
    member.start()
    try:
        with seed:  # It hangs up, because a closed port is no warning during the founding delay.
            seed.accept()[0].close()
        member.wait_for(".*cannot join", 1)
        member.reload(new_key())
        member.stop()
    finally:
        processes.kill(member.process)
    check(member.count("ready") == 0, "a member without a cluster is ready")
    print("ok      a member that cannot join reloads its keys, and stops when it is told to")


def bad_input_gets_one_line(folder):
    good, empty, bad = (folder / name for name in ("good", "empty", "bad"))
    good.write_text(new_key())
    empty.touch()
    bad.write_text("secret\n")
    cases = [([], "usage:"),
             (["a", "nowhere", "test", good], "nowhere"),
             (["a", "127.0.0.1:0", "", good], "label"),
             (["a", "127.0.0.1:0", "test", folder / "missing"], "missing"),
             (["a", "127.0.0.1:0", "test", empty], "empty"),
             (["a", "127.0.0.1:0", "test", bad], "base64")]
    for program in ("hello", "hello_requests", "hello_service"):
        for arguments, word in cases:
            result = subprocess.run([BIN / f"example_{program}", *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                    timeout=LIMIT, check=False)
            check(result.returncode in (1, 2) and len(result.stderr.splitlines()) == 1 and word in result.stderr, str(result))
    print("ok      bad input gets one line that names it")


def main():
    with tempfile.TemporaryDirectory(prefix="hello-service.") as temporary:
        folder = pathlib.Path(temporary)
        addresses = {name: free_address() for name in NAMES}
        members = [Member(name, folder, addresses) for name in NAMES]
        try:
            bad_input_gets_one_line(folder)
            signals_work_before_the_join(folder)
            serves_only_after_the_sync(folder)
            rotate_and_restart(members)
        except (processes.Failed, subprocess.TimeoutExpired) as error:
            print_logs(members)
            sys.exit(f"FAILED  {error}")
        finally:
            processes.kill(*(member.process for member in members if member.process))


if __name__ == "__main__":
    main()
