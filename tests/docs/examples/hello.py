#!/usr/bin/env python3
"""hello.py [--root FOLDER] COMMAND...

Runs two members of examples/hello.cpp, each as COMMAND, such as `build/hello` or `wine hello.exe`. One sees the other join and leave.
With --root, they run in a chroot. The tests of installations and platforms use this script, too."""
import argparse
import base64
import os
import pathlib
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import processes

LIMIT = 120


def run_members(command, key_file, folder):
    members = []

    def start(name, *seeds):
        members.append(processes.start([*command, name, "127.0.0.1:0", "test", key_file, *seeds], folder / f"{name}.log",
                                       folder / f"{name}.out", stdin=subprocess.PIPE))
        return members[-1]

    def wait_for(name, pattern):
        output = folder / f"{name}.out"
        return processes.wait_until(f"{name} prints '{pattern}'", lambda: re.search(pattern, output.read_text()), LIMIT)

    def press_enter(member):
        member.communicate(b"\n", LIMIT)
        if member.returncode != 0:
            raise processes.Failed(f"a member ends with code {member.returncode}")

    try:
        anna = start("anna")
        bert = start("bert", wait_for("anna", r"anna joined from (\S+)\n")[1])
        wait_for("anna", "bert joined from 127.0.0.1:")
        wait_for("bert", "anna joined from 127.0.0.1:")
        press_enter(bert)
        wait_for("anna", "bert left")
        press_enter(anna)
    finally:
        processes.kill(*members)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="hello.", dir=options.root) as temporary:
        folder = pathlib.Path(temporary)
        (folder / "key").write_bytes(base64.b64encode(os.urandom(32)) + b"\n")
        try:
            if options.root:
                run_members(["chroot", options.root, *options.command], f"/{folder.name}/key", folder)
            else:
                run_members(options.command, folder / "key", folder)
        except (processes.Failed, subprocess.TimeoutExpired) as error:
            for file in sorted(folder.glob("*.*")):
                print(f"--- {file.name}\n{file.read_text()}")
            sys.exit(f"FAILED  {error}")
    print("ok      two members find each other, and leave")


if __name__ == "__main__":
    main()
