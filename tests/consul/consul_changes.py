#!/usr/bin/env python3
"""consul_changes.py BIN CONSUL

Runs two datacenters of one Consul server each on loopback. A C++ service changes its tags and stops reporting its health, and a C++
caller watches it and a service of the other datacenter."""
import http.client
import json
import pathlib
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from consul_program import Bench, require, wait_until
from consul_rollout import Agent
from nodes import run

TTL_SECONDS = 3


def ip_of(host):
    return f"127.53.0.{host}"


def start_server(bench, datacenter, host):
    ip = ip_of(host)
    server = Agent(bench.folder / datacenter, datacenter, port=8301)
    server.ip, server.connection = ip, http.client.HTTPConnection(ip, 8500, timeout=10)
    (file := bench.folder / f"{datacenter}.json").write_text(json.dumps({
        "node_name": f"server-{host}", "datacenter": datacenter, "server": True, "bootstrap": True, "data_dir": str(server.files),
        "bind_addr": ip, "client_addr": ip, "disable_update_check": True, "retry_join_wan": [ip_of(1)], "retry_interval_wan": "1s",
        "performance": {"raft_multiplier": 2}}))
    bench.launch(server, [sys.argv[2], "agent", f"-config-file={file}"])
    wait_until(f"{datacenter} has a leader", lambda: server.call("status/leader"))
    return server


def is_in_dns(name):
    status, output = run(["dig", "+short", f"@{ip_of(1)}", "-p", "8600", f"{name}.service.consul"])[:2]
    require("DNS answers", status == 0)
    return bool(output.split())


def tags_change_without_a_gap(service, caller):
    before = len(caller.lines("web"))
    for old, new in (("replica", "primary"), ("primary", "replica")) * 3:
        service.must("health web passing", f"tag web {new}", "synced max")
        require(f"DNS has only the tag {new}", is_in_dns(f"{new}.web") and not is_in_dns(f"{old}.web"))
    changes = wait_until("the caller sees new tags", lambda: caller.lines("web")[before:])
    require("the service was never absent", all(line.startswith("[web] ") for line in changes))


def a_silent_service_leaves_dns(service):
    last_report = time.monotonic()
    service.must("health web passing")
    wait_until("the service leaves DNS", lambda: not is_in_dns("web"))
    took = time.monotonic() - last_report
    print(f"a service with a time to live of {TTL_SECONDS} s leaves DNS {took:.1f} s after its last report")
    require("that takes its time to live, and at most two seconds more", TTL_SECONDS <= took <= TTL_SECONDS + 2)
    require("its log says why", "has not reported its health" in service.log())
    service.must("health web passing", "synced max")
    require("it is back after its next report", is_in_dns("web"))


def a_watch_follows_another_datacenter(far, caller):
    def register(node, port):
        require(f"{node} is registered", far.call("catalog/register", {"Node": node, "Address": ip_of(9), "Service": {"Service": "db", "Port": port}}))

    register("a", 5432)
    caller.must("watch db dc2")
    caller.await_list("db", "[a] ok")
    register("b", 70000)
    register("c", 5432)
    caller.await_list("db", "[a,c] ok")
    wait_until("the instance with the impossible port is named", lambda: "b/db" in caller.log())


def services_change_while_they_run(bench):
    near, far = start_server(bench, "dc1", 1), start_server(bench, "dc2", 2)
    service, caller = (bench.program(name, ip_of(host), [near.ip + ":8301"], port=8301, HTTP_ADDR=f"{near.ip}:8500")
                       for name, host in (("web", 3), ("caller", 4)))
    caller.must("watch web")
    service.must(f"ttl {TTL_SECONDS}", "register web critical", "synced max", "health web passing")
    caller.await_list("web", "[web] ok")
    tags_change_without_a_gap(service, caller)
    a_silent_service_leaves_dns(service)
    a_watch_follows_another_datacenter(far, caller)


if __name__ == "__main__":
    sys.exit(not Bench(sys.argv[1]).passes(services_change_while_they_run))
