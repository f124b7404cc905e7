"""The row about a change of a large service in a watch of Consul."""

import contextlib
import http.server
import json
import random
import threading
import time
import urllib.parse
import uuid

from nodes import NETWORKS
from payloads import Contestant, Work, figures_of, take_turns
from plan import Bench
from single import NODE_CORE

INSTANCES = 2_000
INDEXES = {"CreateIndex": 91_404, "ModifyIndex": 91_433}
SETTLE_SECONDS = 0.1  # for the work that follows the report of a change


def entry(number: int) -> dict[str, object]:
    """Has the fields that Consul writes for a service with one check of its own."""
    chance, address = random.Random(number), f"10.1.{number // 200}.{number % 200 + 1}"
    node, service = f"host-{number:05}.example.org", f"db-{chance.randbytes(8).hex()}"
    checks = [{"Node": node, "CheckID": name, "Name": name, "Status": "passing", "Notes": "", "Output": output, "ServiceID": owner,
               "ServiceName": owner[:2], "ServiceTags": [], "Type": "", "Definition": {}, **INDEXES}
              for name, output, owner in (("serfHealth", "Agent alive and reachable", ""), (f"service:{service}", "200 OK", service))]
    return {"Node": {"ID": str(uuid.UUID(bytes=chance.randbytes(16))), "Node": node, "Address": address, "Datacenter": "dc1",
                     "TaggedAddresses": {"lan": address, "wan": address}, "Meta": {"consul-network-segment": ""}, **INDEXES},
            "Service": {"ID": service, "Service": "db", "Tags": ["primary", "v2"], "Address": "", "Meta": {"build": "0"}, "Port": 5432,
                        "Weights": {"Passing": 1, "Warning": 1}, "EnableTagOverride": False,
                        "Proxy": {"Mode": "", "MeshGateway": {}, "Expose": {}}, "Connect": {}, **INDEXES},
            "Checks": checks}


class Catalog(http.server.ThreadingHTTPServer):
    """Answers a query once its index is higher than the query's."""

    def __init__(self, host: str) -> None:
        super().__init__((host, 0), Query)
        self.text = json.dumps([entry(number) for number in range(INSTANCES)], separators=(",", ":"))
        self.index, self.changed = 1, threading.Condition()

    def change(self) -> None:
        with self.changed:
            self.index += 1
            self.changed.notify_all()

    def answer_after(self, known: int) -> tuple[int, bytes]:
        with self.changed:
            self.changed.wait_for(lambda: self.index > known, 20)
            return self.index, self.text.replace('"build":"0"', f'"build":"{self.index}"', 1).encode()


class Query(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Catalog

    def do_GET(self) -> None:
        known = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query).get("index", ["0"])
        index, body = self.server.answer_after(int(known[0]))
        headers = {"X-Consul-Index": index, "X-Consul-KnownLeader": "true", "X-Consul-LastContact": 0, "Content-Length": len(body)}
        with contextlib.suppress(ConnectionError):  # the watch may have ended
            self.send_response(200)
            for name, value in headers.items():
                self.send_header(name, str(value))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class Watcher(Contestant):
    """A program with a catalog of its own, in which one instance changes in each round."""

    def start(self) -> None:
        host = f"127.{next(NETWORKS)}.0.1"
        self.catalog = self.stack.enter_context(Catalog(host))
        threading.Thread(target=self.catalog.serve_forever, daemon=True).start()
        self.stack.callback(self.catalog.shutdown)
        (self.bench.folder / "payload").write_text(f"{host}:{self.catalog.server_port}")
        self.programs.append(self.launch("caller", host, NODE_CORE))
        super().operate(1)

    def warm_up(self, round_seconds: float) -> None:
        self.run_round()

    def operate(self, count: int) -> int:
        self.catalog.change()
        instances = super().operate(count)
        time.sleep(SETTLE_SECONDS)
        return instances


def measure_changes(bench: Bench) -> dict[str, dict[str, object]]:
    work = Work("consul", "changes", b"", INSTANCES)
    with contextlib.ExitStack() as stack:
        watchers: dict[str, Contestant] = {column: Watcher(stack, bench, work, [bench.programs / program, work.task])
                                           for column, program in (("C++", "live_lookups"), ("Go", "consul-watch"))}
        turns = take_turns(bench, watchers)
    return {column: {"payloads": {work.name: figures_of(turns, column, watcher)}} for column, watcher in watchers.items()}
