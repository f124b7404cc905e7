"""Stands in for Consul's catalog, on loopback."""
import http.server
import json
import socketserver
import threading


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
