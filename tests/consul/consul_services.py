#!/usr/bin/env python3
"""consul_services.py BIN CONSUL

Runs a Consul server with ACLs and mutual TLS on loopback, and asks its DNS for the services of `memberlist-agent --consul`."""
import json
import os
import pathlib
import signal
import sys
import tempfile
import urllib.error
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from nodes import CppNode, Failed, Node, run, wait_until

SERVER, CLIENT, ROOT_TOKEN = "127.51.0.1", "127.51.0.2", "root-token"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(path, body=None):
    request = urllib.request.Request(f"http://{SERVER}:8500/v1/{path}", body and json.dumps(body).encode(),
                                     {"X-Consul-Token": ROOT_TOKEN}, method="PUT" if body else "GET")
    try:
        with HTTP.open(request, timeout=10) as answer:
            return json.loads(answer.read() or "true")
    except OSError:
        return None


def ask_agent(path):
    try:
        return HTTP.open(f"http://{CLIENT}:9000{path}", timeout=10).read().decode()
    except urllib.error.HTTPError as error:
        return error.read().decode()


def dig(name, kind="A"):
    return run(["dig", "+short", f"@{SERVER}", "-p", "8600", f"{name}.service.consul", kind])[1].split()


def entries():
    return (call("catalog/node/cpp") or {}).get("Services", {})


def start_server(server, program, folder):
    pem, key = f"{folder}/node.pem", f"{folder}/node.key"
    run(["openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/CN=consul", "-keyout", key, "-out", pem,
         "-addext", "subjectAltName=DNS:server.dc1.consul"])
    (folder / "consul.json").write_text(json.dumps({
        "disable_update_check": True, "primary_datacenter": "dc1", "ports": {"https": 8501, "grpc": -1},
        "ca_file": pem, "cert_file": pem, "key_file": key, "verify_incoming_https": True,
        "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": ROOT_TOKEN, "default": ROOT_TOKEN}}}))
    server.launch([program, "agent", "-dev", f"-bind={SERVER}", f"-client={SERVER}", f"-config-file={folder}/consul.json"])
    rules = 'node "cpp" { policy = "read" }\nservice "web" { policy = "write" }'
    wait_until("the server takes a policy", lambda: call("acl/policy", {"Name": "web", "Rules": rules}), 60)
    token = call("acl/token", {"Policies": [{"Name": "web"}]})["SecretID"]
    os.environ.update(CONSUL_HTTP_ADDR=f"https://{SERVER}:8501", CONSUL_HTTP_TOKEN=token, CONSUL_CACERT=pem,
                      CONSUL_CLIENT_CERT=pem, CONSUL_CLIENT_KEY=key, CONSUL_TLS_SERVER_NAME="server.dc1.consul")


def check(client, folder):
    def start(*options):
        client.start("--consul", "--build", "1.14.11", "--node-id-file", f"{folder}/id", "--join", SERVER,
                     "--log-level", "debug", "--http", f"{CLIENT}:9000", *options)

    start("--service", "db:5432", "--service", "web:8080", "--service-tag", "web:v1", "--service-meta", "lang=c++")
    wait_until("DNS has the service and its tag", lambda: dig("web") == dig("v1.web") == [CLIENT])
    wait_until("it has its port and metadata", lambda: "8080" in dig("web", "SRV") and entries()["web:8080"]["Meta"]["lang"] == "c++")
    wait_until("the missing permission is named", lambda: 'service:write on "db"' in client.log().replace("\\", ""))
    wait_until("/readyz names it, too", lambda: "service:write" in ask_agent("/readyz"))
    call("catalog/register", {"Node": "cpp", "SkipNodeUpdate": True, "Address": CLIENT, "Service": {"ID": "theirs", "Service": "web"}})
    client.kill()
    wait_until("a crashed service leaves DNS", lambda: not dig("web"))

    start("--service", "web:9090")
    wait_until("only our outdated entry is removed", lambda: sorted(entries()) == ["theirs", "web:9090"])
    wait_until("the agent is ready", lambda: '"ready"' in ask_agent("/readyz") and "serf_consul_registered 1" in ask_agent("/metrics"))
    client.process.send_signal(signal.SIGSTOP)
    wait_until("a stalled service leaves DNS", lambda: not dig("web"))
    wait_until("force-leave removes it", lambda: call("agent/force-leave/cpp", {"": ""}) and not entries())
    client.process.send_signal(signal.SIGCONT)
    wait_until("it returns by itself", lambda: "9090" in dig("web", "SRV"), 90)
    client.leave()
    wait_until("a leave removes it", lambda: not entries())
    if os.environ["CONSUL_HTTP_TOKEN"] in client.log():
        raise Failed("the token is in the log")


def main(bin_folder, program):
    with tempfile.TemporaryDirectory(prefix="consul.") as name:
        folder = pathlib.Path(name)
        server = Node(folder / "consul", "c1", port=8301)
        client = CppNode(f"{bin_folder}/memberlist-agent", folder / "cpp", "cpp", port=8301)
        client.address = f"{CLIENT}:8301"
        try:
            start_server(server, program, folder)
            check(client, folder)
        except Failed as failure:
            print(f"{(client if client.process else server).log()[-3000:]}\nFAIL: {failure}")
            return 1
        finally:
            for node in (client, server):
                node.kill()
    print("services: ok")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
