#!/usr/bin/env python3
"""consul_client.py BIN CONSUL

Runs examples/consul_service.cpp beside a Consul client, whose server offers its HTTP API only on localhost. The program registers, finds the
client's service, and returns with the same settings after a rotation of the key and a kill."""
import http.client
import json
import os
import pathlib
import signal
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from consul_program import Bench, Program, require, wait_until
from consul_rollout import KEY, Agent
from nodes import free_port, run

SERVER, HOST, NEW_KEY = "127.54.0.1", "127.54.0.2", "AQEBAQEBAQEBAQEBAQEBAQ=="


def start_consul(bench, name, ip, **settings):
    agent = Agent(bench.folder / name, name, port=8301)
    agent.connection = http.client.HTTPConnection("127.0.0.1", free_port(), timeout=10)
    agent.api = f"127.0.0.1:{agent.connection.port}"
    (file := bench.folder / f"{name}.json").write_text(json.dumps({
        "node_name": name, "data_dir": str(agent.files), "bind_addr": ip, "encrypt": KEY, "disable_update_check": True,
        "addresses": {"http": "127.0.0.1"}, "client_addr": ip, "ports": {"http": agent.connection.port}, **settings}))
    bench.launch(agent, [sys.argv[2], "agent", f"-config-file={file}"])
    wait_until(f"{name} knows the leader", lambda: agent.call("status/leader"))
    return agent


def start_service(bench, run_name, api):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CONSUL_")}
    environment |= {"CONSUL_HTTP_ADDR": api, "GOSSIP_KEY": KEY, "KEYRING_FILE": str(bench.folder / "keyring")}
    command = [f"{bench.bin}/example_consul_service", "web-1", f"{HOST}:8311", "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11", f"{SERVER}:8301"]
    return bench.launch(Program(bench.folder / run_name, "web-1", port=8311), command, env=environment)


def service_runs_beside_a_client(bench):
    early = start_service(bench, "early", f"127.0.0.1:{free_port()}")
    wait_until("the program has started its file", (bench.folder / "keyring").exists)
    early.process.send_signal(signal.SIGINT)
    require("it stops on Ctrl-C before its first wait of 30 s has ended", early.process.wait(25) == 0)

    server = start_consul(bench, "server", SERVER, server=True, bootstrap=True, performance={"raft_multiplier": 2})
    client = start_consul(bench, "client", HOST, retry_join=[SERVER], service={"name": "db", "port": 5432})
    wait_until("the client has registered its service", lambda: client.call("health/service/db?passing"))

    def await_offer(program):
        wait_until("the program is ready", lambda: "ready" in program.log().splitlines())
        require("it has found the client's service", program.lines("found") == [f"{HOST}:5432"])
        offers = wait_until("Consul offers it", lambda: client.call("health/service/web?passing"))
        require("it is a node of its own", [offer["Node"]["Node"] for offer in offers] == ["web-1"])

    await_offer(first := start_service(bench, "first", client.api))
    for change in (f"-install={NEW_KEY}", f"-use={NEW_KEY}", f"-remove={KEY}"):
        command = [sys.argv[2], "keyring", f"-http-addr={server.api}", change]
        wait_until("all members confirm the change", lambda command=command: run(command)[0] == 0)
    first.kill()
    wait_until("Consul notices the kill", lambda: client.call("health/service/web?passing") == [])
    await_offer(second := start_service(bench, "second", client.api))
    require("it warns that its given key is outdated", "key is ignored" in second.log())
    second.process.terminate()
    wait_until("its leave removes it", lambda: client.call("catalog/service/web") == [])
    require("the client's service is unharmed", client.call("health/service/db?passing"))


if __name__ == "__main__":
    sys.exit(not Bench(sys.argv[1]).passes(service_runs_beside_a_client))
