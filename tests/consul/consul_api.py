#!/usr/bin/env python3
"""consul_api.py BIN secrets|failover|watches|variables|maintenance

Registrations and watches against mock servers of Consul's HTTP API on loopback."""
import base64
import contextlib
import gzip
import http.server
import json
import pathlib
import shutil
import socketserver
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from consul_program import Bench, require, wait_until
from nodes import Node, checks_bounds, free_port

CONFIGURED, GOSSIPED = "127.0.0.1", "127.0.0.2"
NAMED_SERVER = "127.0.0.3"  # unlike CONFIGURED, it is not taken for the host's Consul client
SECRET = "s3cr3t"


def answer_of(body, status=200, index=1):
    return f"HTTP/1.1 {status} X\r\nX-Consul-Index: {index}\r\nContent-Length: {len(body)}\r\n\r\n{body}"


def list_of(*nodes, index=1):
    return answer_of(json.dumps([{"Node": {"Node": node}, "Service": {"ID": "web"}, "Checks": []} for node in nodes]), index=index)


def as_copy(answer, knows_leader):
    return answer.replace("\r\n", f"\r\nX-Consul-Effective-Consistency: stale\r\nX-Consul-KnownLeader: {json.dumps(knows_leader)}\r\n", 1)


def compressed(body):
    return answer_of(gzip.compress(body.encode()).decode("latin-1")).replace("\r\n", "\r\nContent-Encoding: gzip\r\n", 1)


class Catalog:
    """One node with at most one service, which every watch finds."""

    def __init__(self):
        self.services, self.checks, self.index = [], [], 1
        self.history = []  # the health of the service after each write

    def answer(self, path, body):
        if path.endswith("/catalog/register"):
            self.services = [body["Service"]]
            if "Check" in body:
                return bool(self.store(body["Check"]))
            self.history.append(self.checks[0]["Status"] if self.checks else "passing")
            return True
        if path.endswith("/txn"):
            return {"Results": [{"Check": self.store(body[0]["Check"]["Check"])}]}
        if "/node-services/" in path:
            return {"Node": {}, "Services": self.services}
        if "/health/node/" in path:
            return [{"CheckID": "serfHealth"}, *self.checks]
        return [{"Node": {"Node": "n"}, "Service": service, "Checks": self.checks} for service in self.services]

    def store(self, check):
        self.index += 1
        self.history.append(check["Status"])
        self.checks = [check | {"ModifyIndex": self.index}]
        return self.checks[0]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        server, url = self.server, urllib.parse.urlsplit(self.path)
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
        index = int(urllib.parse.parse_qs(url.query).get("index", ["0"])[0])
        blocks_forever = index > 0 and "/idle" in url.path
        with server.changed:
            server.requests.append((self.path, self.headers))
            server.changed.wait_for(lambda: not (server.is_frozen or blocks_forever) and (server.fault or server.catalog.index > index))
            text = server.fault or answer_of(json.dumps(server.catalog.answer(url.path, body)), index=server.catalog.index)
            if isinstance(text, dict):
                text = text[next((mode for mode in text if mode in url.query.split("&")), "other")]
            self.close_connection = bool(server.fault)
            server.changed.notify_all()
        self.wfile.write(text.encode("latin-1"))

    do_PUT = do_GET


class Server(socketserver.ThreadingTCPServer):
    """While it has a `fault`, it sends that in place of each answer. A dictionary has one for each consistency mode, or "other"."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 64
    changed = threading.Condition()

    def __init__(self, bench, ip, port, certificate=None, catalog=None):
        super().__init__((ip, port), Handler)
        self.catalog, self.requests, self.fault, self.is_frozen = catalog or Catalog(), [], None, False
        self.tls = certificate and ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        if certificate:
            self.tls.load_cert_chain(*certificate)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        bench.callback(self.shutdown)

    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) if self.tls else request as stream:
            super().finish_request(stream, client_address)

    def set(self, fault=None, is_frozen=False):
        with self.changed:
            self.fault, self.is_frozen = fault, is_frozen
            self.changed.notify_all()

    def count(self, text):
        return sum(text in path for path, _ in self.requests)

    def last(self, header):
        return self.requests[-1][1][header]


def start(bench, **variables):
    """Returns a client, and a member at GOSSIPED that claims to be a server."""
    member = bench.program(f"server-{len(bench.nodes)}", GOSSIPED, role="consul")
    member.ask("members")
    client = bench.program(f"client-{len(bench.nodes)}", CONFIGURED, [member.address], **variables)
    await_members(client, 2)
    return client, member


def await_members(client, count):
    wait_until(f"there are {count} members", lambda: client.ask("members") == str(count))


def a_forged_server_gets_no_secret(bench):
    of_a_client, untrusted = bench.certificate("client.dc1.consul"), bench.certificate("server.dc1.consul", is_trusted=False)
    for secret in ({"HTTP_TOKEN": SECRET}, {"HTTP_AUTH": f"me:{SECRET}"}):
        # Without a token, nobody at all is asked in place of the host's client.
        of_tls = "CONSUL_CACERT" if "HTTP_TOKEN" in secret else "--consul-failover any"
        for address, certificate, variables, advice in (
                (NAMED_SERVER, None, {}, "get our secret only"),
                (f"https://{NAMED_SERVER}", untrusted, {"HTTP_SSL_VERIFY": "false"}, "get our secret only"),
                (f"https://{NAMED_SERVER}", untrusted, {}, "CONSUL_CACERT"),
                (CONFIGURED, None, {}, "--consul-failover any"),
                (f"https://{CONFIGURED}", untrusted, {"HTTP_SSL_VERIFY": "false"}, "--consul-failover any"),
                (f"https://{CONFIGURED}", untrusted, {}, of_tls),
                (f"https://{CONFIGURED}", of_a_client, {}, "--consul-failover any"),
                ("https://localhost", of_a_client, {}, "--consul-failover any"),
                ("https://LocalHost", of_a_client, {}, "--consul-failover any")):
            forged = Server(bench, GOSSIPED, port := free_port(), certificate)
            client, _ = start(bench, HTTP_ADDR=f"{address}:{port}", CACERT=bench.authority[0], **secret, **variables)
            client.must("watch web", "register web passing")
            wait_until(f"both logs name {advice}", lambda c=client, f=forged, a=advice: f.requests or all(
                any(start in line and a in line for line in c.log().splitlines()) for start in ("cannot register", "cannot look up")))
            client.end()
            require(f"the forged server got no request for {address}", not forged.requests)
            require("the log has no secret", SECRET not in client.log())


def a_verified_server_gets_the_token(bench):
    for name, variables in (("server.dc1.consul", {}), ("api.test", {"TLS_SERVER_NAME": "api.test"})):
        server = Server(bench, GOSSIPED, port := free_port(), bench.certificate(name))
        client, _ = start(bench, HTTP_ADDR=f"https://{CONFIGURED}:{port}", CACERT=bench.authority[0], HTTP_TOKEN=SECRET, **variables)
        client.must("register web passing", "synced 100")
        require("it has the token", server.last("X-Consul-Token") == SECRET)


def the_option_widens_the_failover_or_turns_it_off(bench):
    server = Server(bench, GOSSIPED, port := free_port())
    client, _ = start(bench, HTTP_ADDR=f"{CONFIGURED}:{port}", HTTP_TOKEN=SECRET)
    client.must("failover off", "watch web")
    client.await_list("web", "(ConsulApi::failover) is off")
    client.await_list("web", "client_addr")
    require("nobody else was asked", not server.requests)
    client.must("failover any", "watch web")
    client.await_list("web", "[] ok")
    server.set(answer_of(f"{SECRET} is unknown", 403))
    client.await_list("web", "repeats the token")


def a_token_that_comes_later_does_not_take_an_unverified_connection(bench):
    forged = Server(bench, GOSSIPED, port := free_port())
    (file := bench.folder / "token").touch()
    client, _ = start(bench, HTTP_ADDR=f"{NAMED_SERVER}:{port}", HTTP_TOKEN_FILE=file)
    client.must("register web passing", "synced 100")
    file.write_text(SECRET)
    client.must("health web critical")
    wait_until("the option is named", lambda: "--consul-failover" in client.log() or forged.last("X-Consul-Token"))
    require("the forged server got no token", not forged.last("X-Consul-Token"))


def no_server_is_asked_without_the_token_of_the_hosts_client(bench):
    for host in (CONFIGURED, "localhost"):
        hosts_client = Server(bench, CONFIGURED, port := free_port())
        server = Server(bench, GOSSIPED, port)
        client, _ = start(bench, HTTP_ADDR=f"{host}:{port}")
        client.must("register web passing", "synced 100", "watch web")
        client.await_list("web", "[n] ok")
        hosts_client.set(answer_of("No known Consul servers", 500))
        client.must("note web changed")
        wait_until("both say why they wait", lambda c=client, s=server: s.requests or all(
            "CONSUL_HTTP_TOKEN" in c.ask(question) for question in ("list web", "synced 0")))
        require("the server was not asked", not server.requests)
        require("the list stays", client.ask("list web").startswith("[n]"))
        hosts_client.set()
        client.must("synced 100")
        client.await_list("web", "[n] ok")


def a_clients_certificate_proves_no_server(bench):
    forged = Server(bench, GOSSIPED, port := free_port(), bench.certificate("client.dc1.consul"))
    client, _ = start(bench, HTTP_ADDR=f"https://{NAMED_SERVER}:{port}", CACERT=bench.authority[0], TLS_SERVER_NAME="localhost")
    client.must("watch web")
    wait_until("the watch says why it waits", lambda: forged.requests or "this datacenter uses TLS" in client.ask("list web"))
    require("the forged server was not asked", not forged.requests)


def another_server_takes_over_and_hands_back(bench):
    first = Server(bench, NAMED_SERVER, port := free_port())
    second = Server(bench, GOSSIPED, port, catalog=first.catalog)
    client, _ = start(bench, HTTP_ADDR=f"{NAMED_SERVER}:{port}")
    client.must("register web passing", "synced 100", "watch web")
    client.await_list("web", "[n] ok")  # before that, a fault is reported
    for fault in (answer_of("No cluster leader", 500), answer_of("", 429), "SSH-2.0\r\n\r\n", answer_of("<html>")):
        for broken, health, listed in ((first, "critical", "[] ok"), (second, "passing", "[n] ok")):
            broken.set(fault)
            client.must(f"health web {health}", "synced 100")
            client.await_list("web", listed)
            broken.set()
    require("a request goes on to the next server without failing", "Consul answers" not in client.log())


def a_new_watch_asks_for_a_copy_before_it_seeks_the_leader(bench):
    first = Server(bench, NAMED_SERVER, port := free_port())
    second = Server(bench, GOSSIPED, port, catalog=first.catalog)
    client, _ = start(bench, HTTP_ADDR=f"{NAMED_SERVER}:{port}")
    client.must("register web passing", "synced 100")
    first.set(answer_of("No cluster leader", 500))
    client.must("watch web")
    client.await_list("web", "[n] ok")
    queries = [path for path, _ in second.requests if "/health/service/" in path]
    require("the next server is first asked for its copy", "&stale" in queries[0])


def the_configured_server_gets_another_turn_if_the_others_refuse(bench):
    first = Server(bench, NAMED_SERVER, port := free_port())
    first.set(answer_of("", 502))
    Server(bench, GOSSIPED, port).set(answer_of("Permission denied", 403))
    client, _ = start(bench, HTTP_ADDR=f"{NAMED_SERVER}:{port}")
    client.must("watch web")
    client.await_list("web", "403")
    first.set()
    client.await_list("web", "[] ok")


def a_blocked_query_begins_again_when_a_server_is_lost(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    client, member = start(bench, HTTP_ADDR=f"{CONFIGURED}:{port}")
    client.must("watch idle")
    wait_until("the query blocks", lambda: server.count("index="))
    for _ in range(2 if checks_bounds() else 1):
        before = server.count("index=")
        member.must("leave")
        member.end()
        wait_until("it is repeated before its timeout", lambda before=before: server.count("index=") > before, 20)
        member = bench.program(member.member, GOSSIPED, [client.address], port=member.port, role="consul")
        await_members(client, 2)
        if checks_bounds():
            time.sleep(3)  # a watch looks at the servers once a second


def blocked_watches_let_health_and_the_end_through(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    client, _ = start(bench, HTTP_ADDR=f"{CONFIGURED}:{port}")
    client.must("register web critical", "synced 100", *(f"watch idle{i}" for i in range(20)))
    wait_until("all block", lambda: server.count("index=") >= 20)
    client.must("health web passing", "synced 100")
    require("the server has the health", server.catalog.checks[0]["Status"] == "passing")
    client.end()


def wait_until_synced_waits_for_the_last_health(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    client, _ = start(bench, HTTP_ADDR=f"{CONFIGURED}:{port}")
    client.must("register web critical", "synced 100")
    server.set(is_frozen=True)
    client.must("health web passing")
    wait_until("the write hangs", lambda: server.count("/txn"))
    require("it is not synced", client.ask("synced 0") != "ok")
    client.must("health web critical")
    server.set()
    client.must("synced 100")
    require("the last value has won", server.catalog.checks[0]["Status"] == "critical")
    server.set(answer_of("Permission denied", 403))
    client.must("health web passing")
    wait_until("it says what is in the way", lambda: "CONSUL_HTTP_TOKEN" in client.ask("synced 0"))
    server.set()
    client.must("synced 100")
    require("a refused value is written later", server.catalog.checks[0]["Status"] == "passing")
    client.must("note web first", "note web second", "synced 100")
    require("a held note is written, too", server.catalog.checks[0]["Output"] == "second")


def a_bad_answer_changes_nothing_and_is_reported(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    client, _ = start(bench, HTTP_ADDR=f"{CONFIGURED}:{port}")
    client.must("register web passing", "synced 100", "watch web")
    for fault, reason in ((answer_of("[]" + " " * 2**24), "answer_bytes_max"),
                          ("HTTP/1.1 200 OK\r\n\r\n" + " " * 2**24, "answer_bytes_max"),
                          (compressed("[]" + " " * 2**26), "answer_bytes_max"),
                          (compressed("["), "not JSON"),
                          (answer_of("[" * 99_000 + "]" * 99_000), "malformed instance"),
                          (answer_of("[]  ")[:-1], "ended before"),
                          ("SSH-2.0\r\n\r\n", "not HTTP"),
                          (answer_of("[]", 307), "307")):
        client.await_list("web", "[n] ok")
        server.set(fault)
        client.await_list("web", reason)
        wait_until(f"the log says '{reason}'", lambda reason=reason: reason in client.log())
        server.set()
    require("only the first list was reported", len(client.lines("web")) == 1)


def a_leader_that_replays_its_log_changes_no_list(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    server.set(list_of("a", "b", index=9))
    client = bench.program("client", CONFIGURED, HTTP_ADDR=f"{CONFIGURED}:{port}")
    client.must("watch web", "known web max")
    for reason, past in (("nothing is loaded", list_of()), ("half is loaded", list_of("a", index=8))):
        server.set({"consistent": answer_of(reason, 500), "other": past})
        wait_until("the watch has judged the answer", lambda reason=reason: reason in client.log() or client.lines("web")[1:])
        require(f"the list stays while {reason}", len(client.lines("web")) == 1)
    server.set(list_of())
    client.await_list("web", "[] ok")


def discovery_max_stale_serves_only_in_place_of_a_leader(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    server.set({"leader": list_of("new"), "other": as_copy(list_of("old"), knows_leader=True)})
    client = bench.program("client", CONFIGURED, HTTP_ADDR=f"{CONFIGURED}:{port}")
    client.must("watch web")
    require("the first list is the leader's", wait_until("there is a list", lambda: client.lines("web"))[0].startswith("[new]"))
    server.set({"leader": answer_of("No cluster leader", 500), "other": as_copy(list_of("old"), knows_leader=False)})
    client.must("watch db", "known db max")
    listed = client.ask("list db")
    require("the copy has a failing status", listed.startswith("[old]") and not listed.endswith(" ok"))
    require("the first answer was enough", server.count("&stale") == 0)


def only_an_anonymous_watch_warns_that_consul_denies_by_default(bench):
    for policy, token, warnings in (("deny", {}, 1), ("allow", {}, 0), ("deny", {"HTTP_TOKEN": SECRET}, 0)):
        server = Server(bench, CONFIGURED, port := free_port())
        server.set(list_of().replace("\r\n", f"\r\nX-Consul-Default-Acl-Policy: {policy}\r\n", 1))
        client = bench.program(f"client-{len(bench.nodes)}", CONFIGURED, HTTP_ADDR=f"{CONFIGURED}:{port}", **token)
        client.must("watch web", "known web max")
        wait_until("two empty lists are confirmed", lambda server=server: server.count("index=") >= 2)
        client.end()
        require(f"there are {warnings} warnings with {policy} and {token}", client.log().count("CONSUL_HTTP_TOKEN") == warnings)


def variables_mean_what_they_mean_to_consul(bench):
    plain = Server(bench, CONFIGURED, port := free_port())
    Server(bench, CONFIGURED, tls_port := free_port(), bench.certificate("server.dc1.consul"))
    (empty := bench.folder / "empty").touch()
    (subfolder := bench.folder / "authorities" / "old").mkdir(parents=True)
    shutil.copy(bench.authority[0], subfolder)

    def look_up(**variables):
        client = bench.program(f"client-{len(bench.nodes)}", CONFIGURED, **variables)
        client.must("watch my.web")
        client.await_list("my.web", "[] ok")
        client.end()

    look_up(HTTP_ADDR=f":{port}", HTTP_SSL="no", HTTP_TOKEN=SECRET, HTTP_TOKEN_FILE=empty, HTTP_AUTH="me")
    require("an empty file leaves the token", plain.last("X-Consul-Token") == SECRET)
    require("a user needs no password", plain.last("Authorization") == "Basic " + base64.b64encode(b"me:").decode())
    look_up(HTTP_ADDR=f"http://{CONFIGURED}:{port}/proxy/")
    require("the path of a proxy is kept", plain.count("/proxy/v1/health/"))
    look_up(HTTP_ADDR=f":{tls_port}", HTTP_SSL="true", CACERT=bench.authority[0], TLS_SERVER_NAME="server.dc1.consul:8501")
    look_up(HTTP_ADDR=f"https://{CONFIGURED}:{tls_port}", HTTP_SSL="no", CAPATH=subfolder.parent)


def only_kept_maintenance_outlasts_a_restart_of_the_agent(bench):
    server = Server(bench, CONFIGURED, port := free_port())
    member = bench.program("server", GOSSIPED, role="consul")
    agent, control = f"{bench.bin}/memberlist-agent", ["--control", str(bench.folder / "agent.sock")]

    def start_agent():
        """Returns the agent once it has registered its service in an empty catalog."""
        server.catalog = Catalog()
        node = Node(bench.folder / f"agent-{len(bench.nodes)}", f"agent-{len(bench.nodes)}")
        bench.launch(node, [agent, "--consul", "--name", "agent", "--bind", f"{CONFIGURED}:{node_port}", "--build", "1.7.3",
                            "--node-id-file", str(bench.folder / "id"), "--service", "web:80", "--join", member.address, *control],
                     env={"CONSUL_HTTP_ADDR": f"{CONFIGURED}:{port}"})
        wait_until("the agent has registered", lambda: "Consul lists all services" in node.log())
        return node

    def maint(*words):
        done = subprocess.run([agent, "maint", *words, *control], capture_output=True, text=True, check=False)
        require(f"maint {words} succeeds: {done.stderr}", done.returncode == 0)
        return done.stderr

    node_port = free_port()
    node = start_agent()
    require("plain maintenance says that a restart ends it", "restart" in maint("enable"))
    node.kill()
    node = start_agent()
    require("the restart has ended it", not server.catalog.checks)
    require("kept maintenance has no warning", not maint("enable", "--keep", "--reason", "disk") + maint("enable"))
    node.kill()
    start_agent()
    require("the service was never offered", set(server.catalog.history) == {"critical"})
    wait_until("Consul has the reason", lambda: server.catalog.checks[0]["Output"] == "in maintenance: disk")
    require("its end has no warning", not maint("disable"))
    require("the service is offered again", server.catalog.checks[0]["Status"] == "passing")


PARTS = {
    "secrets": (a_forged_server_gets_no_secret, a_verified_server_gets_the_token, the_option_widens_the_failover_or_turns_it_off,
                a_token_that_comes_later_does_not_take_an_unverified_connection),
    "failover": (another_server_takes_over_and_hands_back, a_new_watch_asks_for_a_copy_before_it_seeks_the_leader,
                 the_configured_server_gets_another_turn_if_the_others_refuse,
                 a_blocked_query_begins_again_when_a_server_is_lost,
                 no_server_is_asked_without_the_token_of_the_hosts_client, a_clients_certificate_proves_no_server),
    "watches": (blocked_watches_let_health_and_the_end_through, wait_until_synced_waits_for_the_last_health,
                a_bad_answer_changes_nothing_and_is_reported, a_leader_that_replays_its_log_changes_no_list,
                discovery_max_stale_serves_only_in_place_of_a_leader, only_an_anonymous_watch_warns_that_consul_denies_by_default),
    "variables": (variables_mean_what_they_mean_to_consul,),
    "maintenance": (only_kept_maintenance_outlasts_a_restart_of_the_agent,),
}

if __name__ == "__main__":
    sys.exit(sum(not Bench(sys.argv[1]).passes(check) for check in PARTS[sys.argv[2]]))
