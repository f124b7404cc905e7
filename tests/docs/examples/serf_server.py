#!/usr/bin/env python3
"""serf_server.py BIN

Runs two of examples/serf_server.cpp, asks one as a client, and stops it. Also stops one that has not joined."""
import pathlib
import socket
import sys

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "consul"))
from consul_program import Bench, Program, require, wait_until
from nodes import free_port, patience


def start(bench: Bench, name: str, *seeds: str) -> Program:
    server = Program(bench.folder / name, name)
    bench.launch(server, [f"{bench.bin}/example_serf_server", name, server.address, "127.0.0.1:0", *seeds])
    wait_until(f"{name} listens", lambda: server.lines("clients"))
    return server


def names_from(server: Program) -> list[str]:
    host, port = server.lines("clients")[0].split(":")
    with socket.create_connection((host, int(port)), patience(20)) as client, client.makefile() as lines:
        return [line.split()[0] for line in lines]


def await_end(server: Program) -> None:
    require(f"{server.member} ends cleanly", server.process.wait(patience(20)) == 0 and "stopped\n" in server.log())


def servers_answer_and_leave(bench: Bench) -> None:
    anna = start(bench, "anna")
    bert = start(bench, "bert", anna.address)
    alone = start(bench, "alone", f"127.0.0.1:{free_port()}")
    alone.process.terminate()

    wait_until("a client hears of both", lambda: names_from(bert) == ["anna", "bert"])
    bert.process.terminate()
    await_end(bert)
    wait_until("anna sees bert leave", lambda: "bert" in anna.lines("member-leave"))
    await_end(alone)


if __name__ == "__main__":
    sys.exit(not Bench(sys.argv[1]).passes(servers_answer_and_leave))
