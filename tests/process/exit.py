#!/usr/bin/env python3
"""tests/process/exit.py EXIT_HOST KIND [WAY...]

Lets exit_host end in each way while a peer sends it messages. It must end with its own exit code, and the peer must see its leave.
"""
import http.server
import itertools
import json
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import processes

WAYS = ["global", "singleton", "thread", "constructor", "openssl-first", "running", "late"]
OWN_EXIT_CODE = 7
PATIENCE = 150
INDEXES = itertools.count(1)


class Consul(http.server.BaseHTTPRequestHandler):
    """Has one instance of each service, whose port changes with each answer, and knows no nodes."""
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        index = next(INDEXES)
        instance = {"Node": {"Node": "db", "Address": "127.0.0.1"}, "Service": {"ID": "db", "Port": index % 65536}, "Checks": []}
        body = json.dumps([instance] if "/health/service/" in self.path else None).encode()
        self.send_response(200)
        self.send_header("X-Consul-Index", str(index))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class QuietServer(http.server.ThreadingHTTPServer):
    def handle_error(self, *_: object) -> None:
        """Our client ends at any moment."""


def start_consul(folder: Path, uses_tls: bool) -> str:
    server = QuietServer(("127.0.0.1", 0), Consul)
    if uses_tls:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "node.pem", folder / "node.key")
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"127.0.0.1:{server.server_port}"


def check(program: str, way: str, environment: dict[str, str], peer_output: Path) -> None:
    processes.wait_until("the peer has started", lambda: "\n" in peer_output.read_text(), PATIENCE, pause=0.01)
    seed = peer_output.read_text().split()[1]
    if way in ("global", "singleton", "thread"):
        # OpenSSL leaks its own state for each thread that ends after its cleanup.
        environment = {**environment, "ASAN_OPTIONS": environment.get("ASAN_OPTIONS", "") + " detect_leaks=0"}
    host = subprocess.run([program], env={**environment, "WAY": way, "SEED": seed}, timeout=PATIENCE, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if host.returncode != OWN_EXIT_CODE:
        raise processes.Failed(f"it ends with {host.returncode}:\n{host.stdout[-3000:]}")
    if "this OpenSSL lasts" in host.stdout:
        if "started" not in host.stdout:
            raise processes.Failed(f"a node is refused although OpenSSL has not cleaned up:\n{host.stdout}")
    elif way == "late":
        if "refused: " not in host.stdout or "OpenSSL" not in host.stdout:
            raise processes.Failed(f"a node after the cleanup is not refused with a reason:\n{host.stdout}")
    elif way in ("constructor", "openssl-first") or (way != "running" and not environment["KIND"].endswith("tls")):
        processes.wait_until("the peer has seen the leave", lambda: "left host" in peer_output.read_text(), PATIENCE, pause=0.01)


def main(program: str, kind: str, *ways: str) -> int:
    if not shutil.which("openssl"):
        print("SKIPPED: needs the program openssl")
        return 77
    failures = 0
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-subj", "/CN=node",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "node.key", "-out", "node.pem"],
                       cwd=folder, check=True, capture_output=True)
        environment = {**os.environ, "KIND": kind, "CERTIFICATES": name, "CONSUL": start_consul(folder, kind == "https")}
        for way in ways or WAYS:
            peer = processes.start([program], output=folder / "peer", mode="wb", dies_with_parent=True, env={**environment, "WAY": "peer"})
            try:
                check(program, way, environment, folder / "peer")
                print(f"{kind}, {way}: ok", flush=True)
            except (processes.Failed, subprocess.TimeoutExpired) as failure:
                print(f"{kind}, {way}: FAILED: {failure}", flush=True)
                failures += 1
            finally:
                processes.kill(peer)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) >= 3 else __doc__)
