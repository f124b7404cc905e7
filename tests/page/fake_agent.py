#!/usr/bin/env python3
"""tests/page/fake_agent.py [--members N] [--serf] [--port PORT]

Serves the status page with invented members, in the same JSON as memberlist-agent. For measurements with
thousands of members, and for work on the page: a change to its files shows when it is loaded again.
"""
import argparse
import datetime
import http.server
import json
import mimetypes
import pathlib
import random
import threading
import time
import urllib.parse

PAGE = pathlib.Path(__file__).resolve().parents[2] / "tools/agent/page"
POLICY = "default-src 'self'"
DATA_CENTERS = ["fra", "iad", "sin", "gru"]
ROLES = ["web", "db", "cache", "queue", "batch"]


def iso(seconds_ago):
    time_then = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(seconds=seconds_ago)
    return time_then.isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Cluster:
    """Invented members. The seed makes every run the same."""

    def __init__(self, size, has_serf, seed=1):
        self.random = random.Random(seed)
        self.has_serf = has_serf
        self.counters = dict.fromkeys(["datagrams_received", "datagrams_sent", "alive_messages", "suspect_messages",
                                       "dead_messages", "probes_failed"], 0)
        self.began = time.monotonic()
        self.members = [self.member(number) for number in range(size)]
        self.coordinates = [self.coordinate(member) for member in self.members]

    def member(self, number):
        center = self.random.choice(DATA_CENTERS)
        role = self.random.choice(ROLES)
        state = self.random.choices(["alive", "suspect", "failed", "left"], [96, 1, 2, 1])[0] if number else "alive"
        ping = (0.3 if center == DATA_CENTERS[0] else 20 * (1 + DATA_CENTERS.index(center) * 2.5))
        recent = state != "alive" or self.random.random() < 0.02
        fields = {
            "name": f"{role}-{center}-{number}",
            "address": f"10.{DATA_CENTERS.index(center)}.{number // 250}.{number % 250 + 1}:7946",
            "state": state,
            "incarnation": self.random.randrange(1, 9),
            "round_trip_ms": round(ping * self.random.uniform(0.8, 1.5), 3) if number else None,
            "changed": iso(self.random.uniform(0, 3600 if recent else 9e6)),
        }
        fields |= {"tags": {"role": role, "dc": center}} if self.has_serf else {"meta": f"{role} v1.{number % 7}"}
        return fields

    def coordinate(self, member):
        center = DATA_CENTERS.index(member["name"].split("-")[1])
        position = [0.0] * 8
        position[center] = 0.01 + 0.02 * center
        position = [value + self.random.gauss(0, 0.0004) for value in position]
        return {"name": member["name"], "position": position, "height": 1e-4, "adjustment": 0}

    def details(self):
        return {"node": self.members[0]["name"], "label": "production", "encryption": "on", "version": "1.2.3",
                "time": iso(0), "members": self.members}

    def stats(self):
        for name, rate in {"datagrams_received": 40, "datagrams_sent": 43, "alive_messages": 1}.items():
            self.counters[name] += self.random.randrange(rate + 1) + rate
        self.counters["probes_failed"] += self.random.random() < 0.05
        return {"health_score": 1 if self.random.random() < 0.05 else 0} | self.counters

    def answer(self, path, parameters):
        answers = {
            "details": self.details,
            "stats": self.stats,
            "coordinates": lambda: {"coordinates": self.coordinates},
            "compare": lambda: {"member": parameters["name"][0], "members": len(self.members) - 1,
                                "missing": [self.members[-1]["name"]], "unknown_here": []},
        }
        return answers[path]()


class Handler(http.server.BaseHTTPRequestHandler):
    cluster = None
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        if url.path == "/v1/events":
            return self.stream()
        if url.path == "/v1/table":
            return self.reply(200, "application/json", b'{"tables": []}')
        if url.path.startswith("/v1/"):
            answer = self.cluster.answer(url.path.removeprefix("/v1/"), urllib.parse.parse_qs(url.query))
            return self.reply(200, "application/json", json.dumps(answer).encode())
        file = PAGE / (url.path.removeprefix("/") or "index.html")
        if file.parent != PAGE or not file.is_file():
            return self.reply(404, "text/plain", b"there is no such page\n")
        return self.reply(200, mimetypes.guess_type(file)[0], file.read_bytes())

    def reply(self, status, kind, content):
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Content-Security-Policy", POLICY)
        self.end_headers()
        self.wfile.write(content)

    def stream(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Connection", "close")
        self.end_headers()
        names = {"alive": "join", "suspect": "suspect", "failed": "failed", "left": "leave"}
        latest = sorted(self.cluster.members, key=lambda member: member["changed"])[-30:]
        dropped = {"time": iso(0), "event": "dropped", "count": 7}
        try:
            self.wfile.write(f"data: {json.dumps(dropped)}\n\n".encode())
            for member in latest:
                event = {"time": member["changed"], "event": names[member["state"]], "node": member["name"],
                         "address": member["address"], "accuser": self.cluster.members[0]["name"]}
                self.wfile.write(f"data: {json.dumps(event)}\n\n".encode())
            while True:
                time.sleep(1)
                self.wfile.write(b":\n\n")
        except OSError:
            pass  # the reader has gone

    def log_message(self, *_):
        pass


def serve(size, has_serf=False, port=0):
    """Serves in the background. Returns the server, whose address is `server_address`."""
    handler = type("ClusterHandler", (Handler,), {"cluster": Cluster(size, has_serf)})
    server = http.server.ThreadingHTTPServer(("127.0.0.1", port), handler)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--members", type=int, default=300)
    parser.add_argument("--serf", action="store_true", help="with tags and coordinates")
    parser.add_argument("--port", type=int, default=8946)
    options = parser.parse_args()
    server = serve(options.members, options.serf, options.port)
    print("http://{}:{}/".format(*server.server_address), flush=True)
    try:
        threading.Event().wait()
    except KeyboardInterrupt:
        server.shutdown()


if __name__ == "__main__":
    main()
