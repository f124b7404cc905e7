#!/usr/bin/env python3
"""consul.py --bin BIN --consul PROGRAM [--keep]

Runs a Consul server on loopback, with `memberlist-agent --consul` as clients of its datacenter, and checks what the server says
about them.
"""
import argparse
import json
import pathlib
import shutil
import sys
import tempfile
import urllib.error
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from nodes import CppNode, Failed, Node, run, wait_until

SERVER, KEY, NEW_KEY = "127.50.0.1", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", "AQEBAQEBAQEBAQEBAQEBAQ=="


class Server(Node):
    """A Consul server, alone in its datacenter."""

    def __init__(self, program, folder):
        super().__init__(folder / "consul", "c1", port=8301)
        self.program = program
        settings = folder / "consul.json"
        settings.write_text(json.dumps({"disable_update_check": True}))
        self.launch([program, "agent", "-dev", f"-bind={SERVER}", f"-client={SERVER}", "-node=c1", f"-encrypt={KEY}",
                     f"-config-file={settings}"])
        wait_until("the server has elected itself", lambda: self.get("status/leader"), 60)

    def get(self, path):
        try:
            with urllib.request.urlopen(f"http://{SERVER}:8500/v1/{path}", timeout=5) as answer:
                return json.load(answer)
        except urllib.error.URLError:
            return None

    def must(self, *command):
        code, text = run([self.program, command[0], f"-http-addr={SERVER}:8500", *command[1:]])
        if code != 0:
            raise Failed(f"consul {' '.join(command)}: {text}")
        return text

    def health(self, name):
        """The state of a node's check serfHealth; None if it is not in the catalog."""
        return next((check["Status"] for check in self.get(f"health/node/{name}") or []), None)


class Client(CppNode):
    def __init__(self, options, folder, name, host):
        super().__init__(f"{options.bin}/memberlist-agent", folder / name, name, port=8301)
        self.address = f"127.50.0.{host}:8301"
        self.id_file = folder / f"{name}.id"

    def start(self, key, *options):
        return super().start("--consul", "--build", "1.14.11", "--node-id-file", str(self.id_file), "--encrypt", key,
                             "--join", f"{SERVER}:8301", *options)


def check(options, folder, nodes):
    server = Server(options.consul, folder)
    nodes.append(server)
    clients = [Client(options, folder, f"cpp-{i}", i + 1) for i in (1, 2)]
    nodes += clients
    for client in clients:
        client.start(KEY)
        wait_until(f"{client.member} is healthy", lambda client=client: server.health(client.member) == "passing", 90)
        wait_until(f"{client.member} says that it is listed", lambda client=client: " listed" in client.log() or '"listed"' in client.log())
    first, second = clients
    print(server.must("members"))
    line = next(line.split() for line in server.must("members").splitlines() if line.startswith("cpp-1"))
    if line[2:6] != ["alive", "client", "1.14.11", "2"]:
        raise Failed(f"consul members says {line}")
    if "no problems found" not in (text := run([first.program, "doctor", "--control", first.control])[1]):
        raise Failed(f"doctor: {text}")
    for change in (f"-install={NEW_KEY}", f"-use={NEW_KEY}", f"-remove={KEY}"):
        server.must("keyring", change)
    if f"{NEW_KEY} [3/3]" not in (text := server.must("keyring", "-list")):
        raise Failed(f"not all have the new key: {text}")
    if "consul keyring" not in (text := first.ask("keys", "rotate")[1]):
        raise Failed(f"keys rotate was not refused: {text}")
    server.must("event", "-name=only-second", "-node=^cpp-2$", "v0")
    server.must("event", "-name=deploy", "v1")
    for client, payloads in ((second, ["v0", "v1"]), (first, ["v1"])):
        wait_until(f"{client.member} reports the events {payloads}", lambda client=client, payloads=payloads: sorted(
            record["consul_payload"] for record in client.records() if "consul_payload" in record) == payloads)

    foreigner = Client(options, folder, "cpp-5", 6)
    nodes.append(foreigner)
    CppNode.start(foreigner, "--tag", "role=node", "--tag", "dc=dc2", "--encrypt", NEW_KEY, "--join", first.address)
    wait_until("our node refuses a member of another datacenter", lambda: "'cpp-5' is in another Consul datacenter" in first.log())
    if "cpp-5" in first.members():
        raise Failed("our node lists a member of another datacenter")
    foreigner.kill()

    twin = Client(options, folder, "cpp-4", 5)
    nodes.append(twin)
    shutil.copy(second.id_file, twin.id_file)
    twin.start(NEW_KEY)
    wait_until("an id that is in use is noticed", lambda: "has the same id" in second.log() + twin.log(), 90)
    twin.leave()

    first.kill()
    wait_until("a killed node is critical", lambda: server.health("cpp-1") == "critical", 90)
    server.must("force-leave", "cpp-1")
    wait_until("force-leave removes it from the catalog", lambda: server.health("cpp-1") is None, 90)
    second.leave()
    wait_until("a leave removes a node from the catalog", lambda: server.health("cpp-2") is None, 90)

    stranger = Client(options, folder, "cpp-3", 4)
    nodes.append(stranger)
    stranger.start(NEW_KEY, "--datacenter", "dc2")
    wait_until("a node of another datacenter notices", lambda: "does not list this node" in stranger.log(), 90)


def main():
    parser = argparse.ArgumentParser(formatter_class=argparse.RawDescriptionHelpFormatter, description=__doc__)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--consul", required=True)
    parser.add_argument("--keep", action="store_true")
    options = parser.parse_args()
    folder, nodes = pathlib.Path(tempfile.mkdtemp(prefix="consul.")), []
    try:
        check(options, folder, nodes)
    except Failed as failure:
        print(f"FAIL: {failure} (logs: {folder})")
        return 1
    finally:
        for node in nodes:
            node.kill()
    if not options.keep:
        shutil.rmtree(folder)
    print("PASS")
    return 0


if __name__ == "__main__":
    sys.exit(main())
