#!/usr/bin/env python3
"""table_options.py BIN

The options of the agent's commands for tables, as typed. Needs root, for a network of its own."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import network
import processes

LIMIT = 120
AGENT = [os.path.abspath(f"{sys.argv[1]}/memberlist-agent"), "--control", "agent.sock"]


def table(*arguments):
    return subprocess.run([*AGENT, "table", *arguments], capture_output=True, text=True, timeout=LIMIT, check=False)


def entries():
    return json.loads(table("list", "t", "--json").stdout)["entries"]


def mistakes_get_one_line_and_open_no_table():
    for arguments in (["v", "--ttl", ""], ["v", "--ttl", "-5s"], ["v", "--ttl", "15"], []):
        done = table("set", "t", "k", *arguments)
        assert done.returncode == (1 if arguments else 2) and done.stderr.count("\n") == 1, done
    assert json.loads(table("--json").stdout) == {"tables": []}


def an_empty_table_gets_its_mark():
    watch = processes.start(["timeout", str(LIMIT), *AGENT, "table", "watch", "t", "--mark"], stdout=subprocess.PIPE)
    assert json.loads(watch.stdout.readline())["caught_up"]
    watch.terminate()


def any_value_can_be_set():
    # The value is optional to the parser, which must not take it for a command or an option.
    for arguments in ([""], ["list"], ["members"], ["--", "--ttl"]):
        done = table("set", "t", "k", *arguments)
        assert [entry["value"] for entry in entries()] == arguments[-1:], done
    done = table("set", "t", "k", "--value-base64", "/wCA")
    assert entries()[0].get("value_base64") == "/wCA", done
    table("set", "t", "k", "v", "--ttl", "1ms")
    processes.wait_until("the entry ends", lambda: not entries(), LIMIT)


if __name__ == "__main__":
    network.enter()
    folder = tempfile.TemporaryDirectory()
    os.chdir(folder.name)
    processes.start([*AGENT, "--name", "a", "--bind", "127.0.0.1"], os.devnull, env=processes.ENVIRONMENT)
    processes.wait_until("the agent answers", lambda: table().returncode == 0, LIMIT)
    mistakes_get_one_line_and_open_no_table()
    an_empty_table_gets_its_mark()
    any_value_can_be_set()
    print("options of tables: ok")
