#!/usr/bin/env python3
"""consul_rollout.py BIN CONSUL

Runs three Consul servers with ACLs, mutual TLS and a key on loopback. Compares how soon a C++ caller learns of a change of health
from a C++ service and from Consul's client. Then kills the leader, and replaces three C++ instances while the caller calls them.
At last, the servers lose their quorum for a minute, in which the caller is replaced."""
import http.client
import json
import pathlib
import random
import statistics
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from consul_program import Bench, require, wait_until
from nodes import Node

KEY, ROOT_TOKEN = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", "root-token"
SAMPLES = 100
GRACE_SECONDS = 2  # how long an instance serves on after Consul has it as critical
OUTAGE_SECONDS = 60


def ip_of(host):
    return f"127.52.0.{host}"


class Agent(Node):
    def call(self, path, body=None):
        try:
            self.connection.request("GET" if body is None else "PUT", f"/v1/{path}", json.dumps(body).encode() if body else None,
                                    {"X-Consul-Token": ROOT_TOKEN})
            answer = self.connection.getresponse()
            text = answer.read()
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return None
        return json.loads(text or "true") if answer.status == 200 else None


class Datacenter:
    def __init__(self, bench, consul):
        self.bench, self.consul, self.seeds = bench, consul, [ip_of(host) for host in (1, 2, 3)]
        self.certificates = {role: bench.certificate(f"{role}.dc1.consul") for role in ("server", "client")}
        self.servers = [self.server(host) for host in (1, 2, 3)]
        for server in self.servers:
            wait_until(f"{server.member} has ACLs", lambda server=server: server.call("acl/policies"))

    def server(self, host):
        return self.agent("server", host, server=True, bootstrap_expect=3, performance={"raft_multiplier": 2})

    def agent(self, role, host, **settings):
        name, ip = f"{role}-{host}", ip_of(host)
        agent = Agent(self.bench.folder / name, name, port=8301)
        agent.ip, agent.connection = ip, http.client.HTTPConnection(ip, 8500, timeout=10)
        (file := self.bench.folder / f"{name}.json").write_text(json.dumps({
            "node_name": name, "data_dir": str(agent.files), "bind_addr": ip, "client_addr": ip, "disable_update_check": True,
            "log_level": "debug", "retry_join": self.seeds, "retry_interval": "1s", "encrypt": KEY, "primary_datacenter": "dc1",
            "ports": {"https": 8501, "serf_wan": -1}, "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True,
            "ca_file": self.bench.authority[0], "cert_file": self.certificates[role][0], "key_file": self.certificates[role][1],
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": ROOT_TOKEN, "agent": ROOT_TOKEN}}, **settings}))
        return self.bench.launch(agent, [self.consul, "agent", f"-config-file={file}"])

    def call(self, path, body=None):
        return wait_until(f"a server answers {path}", lambda: next(filter(None, (one.call(path, body) for one in self.servers)), None))

    def leader(self):
        address = self.call("status/leader")
        return next(server for server in self.servers if address == f"{server.ip}:8300")

    def token(self, rules):
        policy = self.call("acl/policy", {"Name": f"p{time.monotonic_ns()}", "Rules": rules})
        return self.call("acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]

    def program(self, name, host, server, token):
        pem, key = self.certificates["client"]
        return self.bench.program(name, ip_of(host), self.seeds, port=8301, key=KEY, HTTP_ADDR=f"https://{server.ip}:8501",
                                  HTTP_TOKEN=token, CACERT=self.bench.authority[0], CLIENT_CERT=pem, CLIENT_KEY=key,
                                  TLS_SERVER_NAME="server.dc1.consul")

    def instance(self, service, host, server):
        name = f"{service}-{host}"
        token = self.token(f'node "{name}" {{ policy = "read" }} service "{service}" {{ policy = "write" }}')
        instance = self.program(name, host, server, token)
        instance.must(f"register {service} critical", "synced 60", f"serve {instance.ip}", f"health {service} passing", "synced 60")
        return instance

    def reading_token(self, *services):
        return self.token("".join(f'service "{service}" {{ policy = "read" }} ' for service in services) + 'node_prefix "" { policy = "read" }')

    def caller(self, host, server, *services, token=None):
        caller = self.program(f"caller-{host}", host, server, token or self.reading_token(*services))
        caller.must(*(f"watch {service}" for service in services))
        return caller

    def requests(self, path):
        return sum(server.log().count(f"/v1/{path}?dc=") for server in self.servers)


def delay_ms(caller, service, change, health):
    before, start = len(caller.lines(service)), time.monotonic_ns()
    change(health)
    time.sleep(0.18)  # three of these keep each watch below its rate limit
    line = wait_until(f"the caller learns that {service} is {health}", lambda: caller.lines(service)[before:])[0]
    return (int(line.split()[1]) - start) / 1e6


def compare_delays(datacenter):
    """Consul's client chooses its server at random, so we measure ours at the leader and at a follower."""
    leader = datacenter.leader()
    follower = next(server for server in datacenter.servers if server is not leader)
    client = datacenter.agent("client", 4, service={"name": "consuls-client", "token": ROOT_TOKEN, "check": {"ttl": "1h", "status": "passing"}})
    near, far = datacenter.instance("ours-at-leader", 5, leader), datacenter.instance("ours-at-follower", 6, follower)
    changes = {"consuls-client": lambda health: client.call("agent/check/update/service:consuls-client", {"Status": health}),
               "ours-at-leader": lambda health: near.send(f"health ours-at-leader {health}"),
               "ours-at-follower": lambda health: far.send(f"health ours-at-follower {health}")}
    caller = datacenter.caller(7, follower, *changes)
    for service, node in zip(changes, (client, near, far), strict=True):
        caller.await_list(service, node.member)
    registered, delays = datacenter.requests("catalog/register"), {service: [] for service in changes}
    for health in ("critical", "passing") * (SAMPLES // 2):
        for service in random.sample(list(changes), len(changes)):
            delays[service].append(delay_ms(caller, service, changes[service], health))
    for service, samples in delays.items():
        deciles = statistics.quantiles(samples, n=10)
        later = sum(ours > theirs for ours, theirs in zip(samples, delays["consuls-client"], strict=True))
        print(f"{service}: a change of health reaches the caller in {deciles[4]:.1f} ms (median), {deciles[8]:.1f} ms (90%); "
              f"later than Consul's client in {later} of {SAMPLES} rounds")
    # A change that meets the full sync of each minute goes with it.
    registered, transactions = datacenter.requests("catalog/register") - registered, datacenter.requests("txn")
    print(f"{transactions} transactions, {registered} new registrations")
    require("a change of health takes one transaction", registered <= 6 and transactions >= 2 * SAMPLES - 6)


def roll_out(datacenter):
    leader = datacenter.leader()
    instances = [datacenter.instance("web", host, leader) for host in (11, 12, 13)]
    caller = datacenter.caller(10, leader, "web")
    caller.await_list("web", "[web-11,web-12,web-13] ok")
    caller.must("call web")
    leader.kill()
    for host, old in enumerate(instances, 21):
        old.must("health web critical", "synced 60")
        time.sleep(GRACE_SECONDS)
        require(f"{old.member} has served calls", int(old.ask("stop").split()[0]) > 0)
        old.must("leave")
        old.end()
        datacenter.instance("web", host, leader)
    caller.await_list("web", "[web-21,web-22,web-23] ok")
    count_calls(caller, "rollout without the configured server")
    return leader


def count_calls(caller, situation):
    answered, lost = caller.ask("stop").split()
    print(f"{situation}: {answered} calls answered, {lost} lost")
    require("no call is lost", answered != "0" and lost == "0")


def lose_quorum(datacenter, dead):
    """One server is dead already, and both callers are configured with it."""
    everyone, token = "[web-21,web-22,web-23]", datacenter.reading_token("web")
    old = datacenter.caller(30, dead, "web", token=token)
    old.await_list("web", f"{everyone} ok")
    old.must("call web")
    (leader := datacenter.leader()).kill()
    outage_ends = time.monotonic() + OUTAGE_SECONDS
    last = next(server for server in datacenter.servers if server not in (dead, leader))
    wait_until("the last server has no leader", lambda: last.call("status/leader") == "")
    started = time.monotonic()
    new = datacenter.caller(31, dead, "web", token=token)
    new.await_list("web", everyone)
    print(f"a caller that starts without a leader finds the instances after {time.monotonic() - started:.0f} s")
    require("its list is not confirmed", not new.ask("list web").endswith(" ok") and new.ask("known web 0") != "ok")
    new.must("call web")
    time.sleep(max(0, outage_ends - 15 - time.monotonic()))
    count_calls(old, "a caller whose servers lose their quorum")
    old.kill()
    time.sleep(max(0, outage_ends - time.monotonic()))
    datacenter.server(datacenter.servers.index(leader) + 1)
    new.must("known web max")
    new.await_list("web", f"{everyone} ok")
    count_calls(new, "a caller that starts without a quorum")


def services_need_no_agent(bench):
    datacenter = Datacenter(bench, sys.argv[2])
    compare_delays(datacenter)
    lose_quorum(datacenter, roll_out(datacenter))


if __name__ == "__main__":
    sys.exit(not Bench(sys.argv[1]).passes(services_need_no_agent))
