"""Stands in for Consul's catalog and for a node of dskit, on loopback."""
import contextlib
import http.server
import json
import socketserver
import threading

from agents import output_of


def serve(cluster, handler):
    """Returns the server's address."""
    server = cluster.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler))
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
    cluster.callback(server.shutdown)
    return f"127.0.0.1:{server.server_address[1]}"


def serve_catalog(cluster, token):
    """Returns the address, and the entries that are written, by their ids. A removed one is None."""
    writes = {}
    stored = [{"ID": "another:80", "Service": "another", "Port": 80},
              {"ID": "former:80", "Service": "former", "Port": 80, "Meta": {"registered-by": "memberlist"}}]

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self, value):
            self.send_response_only(200 if self.headers["X-Consul-Token"] == token else 403)
            self.end_headers()
            self.wfile.write(json.dumps(value).encode())

        def do_GET(self):
            is_health = self.path.startswith("/v1/health/")
            self.answer([{"CheckID": "serfHealth"}] if is_health else {"Node": {"Node": "client"}, "Services": stored})

        def do_PUT(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            writes[body.get("ServiceID") or body["Service"]["ID"]] = body.get("Service")
            self.answer(True)

    return serve(cluster, Handler), writes


def protobuf(fields):
    """Encodes numbers, bytes and nested messages. Each number and length must be below 128."""
    data = b""
    for number, field in fields.items():
        value = protobuf(field) if isinstance(field, dict) else field
        data += bytes([number << 3, value]) if isinstance(value, int) else bytes([number << 3 | 2, len(value)]) + value
    return data


def serve_partitions(cluster):
    """Answers push/pulls with a stale, read-only instance and its partition. Returns the address."""
    # src/transports reads these fields.
    instance = {1: b"127.0.0.1:1", 2: 1, 6: 5, 8: 1, 10: 1, 11: 1, 12: {1: 1, 2: 2}}
    rings = {b"ringDesc": {1: {1: b"i", 2: instance}},
             b"partitionRingDesc": {1: {1: 3, 2: {1: 5, 2: 2, 3: 1, 5: 1}}, 2: {1: b"i", 2: {1: 3, 2: 1}}}}
    state = b""
    for codec, fields in rings.items():
        ring = protobuf(fields)
        snappy_literal = bytes([len(ring), (len(ring) - 1) << 2]) + ring
        pair = protobuf({1: codec, 2: snappy_literal, 3: codec})
        state += len(pair).to_bytes(4, "big") + pair

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError):
                self.wfile.write(bytes.fromhex(answer))
                self.rfile.read()

    address = serve(cluster, Handler)
    answer = output_of(cluster.programs / "memberlist-debug-codec", "encode", "push-pull", "--user-state", f"hex:{state.hex()}",
                       "--member", f"Name=i,Addr=127.0.0.1,Port={address.split(':')[1]}")
    return address
