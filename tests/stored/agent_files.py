#!/usr/bin/env -S python3 -B
"""agent_files.py BIN version-1|version-1-tables|version-1-guests|version-2|version-3

Starts the agent in BIN with the files in files/, and checks that what they say has its effect.

  version-1          configuration, keys, metadata, node id, tags, keyring and token
  version-1-tables   the configuration of tables
  version-1-guests   the configuration of dskit's transport, TLS and Consul's services, and Consul's token
  version-2          Serf's configuration in JSON
  version-3          the maintenance that `maint enable --keep` has stored
"""
import base64
import hashlib
import http.client
import json
import os
import pathlib
import shutil
import sys
import tempfile

from agents import PATIENCE_SECONDS, Agent, Cluster, expect, output_of, wait_until
from hosts import serve_catalog
from peer import Peer

FILES = pathlib.Path(__file__).resolve().parent / "files"
KEYS = ["AAECAwQFBgcICQoLDA0ODw==", "EBESExQVFhcYGRobHB0eHyAhIiMkJSYn"]
FINGERPRINTS = [hashlib.sha256(base64.b64decode(key)).hexdigest()[:16] for key in KEYS]


def own_address(port: int) -> str:
    """No other test uses it."""
    return f"127.141.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}:{port}"


def check_version_1(cluster: Cluster) -> None:
    plain = cluster.start("plain", "--config", "agent.toml", named=False)
    member = plain.get("/v1/members")["members"][0]
    expect("the configuration: a string", member["name"], 'stored # "name"')
    expect("the configuration: a number", member["incarnation"], 7)
    expect("the metadata", member["meta"], "two lines\nof metadata")
    expect("the keys", plain.get("/v1/keys")["keys"], FINGERPRINTS)
    answer = plain.request("POST", "/v1/join", json.dumps({"seed": [plain.address]}))[2]
    expect("the configuration: a flag", "node names are required" in answer, True)

    consul = cluster.start("consul", "--consul", "--build", "1.20.0", "--node-id-file", "node-id")
    expect("the node id", consul.get("/v1/tags")["tags"]["id"], "5f0c2b1e-7d43-4a96-8b2f-0e6d9c31a7b4")
    serf = cluster.start("serf", "--serf", "--tags-file", "tags.json", "--keyring-file", "keyring.json")
    expect("the tags", serf.get("/v1/tags")["tags"], {"empty": "", "place": "Zürich \"West\"", "role": "web"})
    wait_until(lambda: set(FINGERPRINTS) - {entry["key"] for entry in serf.get("/v1/keys").get("keys", [])})
    # The agent encrypts its answer with the first key of the keyring.
    members = output_of(cluster.programs / "memberlist-debug-members", serf.address, "--key", KEYS[1],
                        "--timeout", f"{PATIENCE_SECONDS}s", "--json")
    expect("the keyring", [json.loads(line)["name"] for line in members.splitlines()], ["serf"])
    listed = cluster.start("listed", "--config", "serf.toml")
    expect("the configuration: a list", listed.get("/v1/tags")["tags"], {"rack": "1", "role": "db"})

    address = own_address(8946)
    cluster.start("guarded", "--http", address, "--http-token-file", "token")
    token = (FILES / "token").read_text().strip()
    for sent, status in ((token, 200), (token[:-1], 401)):
        connection = http.client.HTTPConnection(address, timeout=PATIENCE_SECONDS)
        connection.request("GET", "/v1/keys", headers={"Authorization": f"Bearer {sent}"})
        expect("the token", connection.getresponse().status, status)
        connection.close()
    own = cluster.start("own", "--config", "own-cluster.toml")
    cluster.start("typed", "--label", "stored", "--encrypt", KEYS[0], "--join", own.address)
    own.wait_for("join", node="typed")


def check_tables(cluster: Cluster) -> None:
    agent = cluster.start("a", "--config", "tables.toml", *Peer.AGENT_OPTIONS)
    expect("the stored tables", [table["name"] for table in agent.get("/v1/table")["tables"]], ["t", "zones, früher"])
    accepted = [agent.command("table", "set", "t", key, "v" * size).returncode == 0
                for key, size in [("k", 9), ("k", 8), ("l", 1), ("m", 1)]]
    expect("their stored limits", accepted, [False, True, True, False])

    peer = Peer(cluster, agent)
    peer.publish(1, b"small", b"v")
    peer.wait_for_entries("small=v")
    peer.publish(2, b"above table-total-bytes", bytes(1200))
    wait_until(lambda: {"the omitted member"} if peer.entries_at_agent() else set())


def check_guests(cluster: Cluster) -> None:
    guest = cluster.start("guest", "--config", "dskit.toml")
    expect("the prefix of metrics", "# TYPE stored_memberlist_node_instances gauge" in guest.request("GET", "/metrics")[2], True)
    members = output_of(cluster.programs / "memberlist-debug-members", guest.address, "--transport", "dskit",
                        "--timeout", f"{PATIENCE_SECONDS}s", "--json")
    expect("the transport", [json.loads(line)["name"] for line in members.splitlines()], ["guest"])

    output_of("openssl", "req", "-x509", "-nodes", "-newkey", "ed25519", "-subj", "/CN=another name",
              "-keyout", cluster.folder / "tls.key", "-out", cluster.folder / "tls.pem")
    first = cluster.start("first", "--config", "tls.toml")
    cluster.start("second", "--config", "tls.toml", "--join", f"{own_address(1)}, dns+{first.address}")
    first.wait_for("join", node="second")
    wait_until(lambda: set() if "_tls_" in first.request("GET", "/metrics")[2] else {"the metrics of TLS"})

    seed = cluster.start("seed", "--consul", "--build", "1.20.0", "--node-id-file", "seed-id")
    address, writes = serve_catalog(cluster, token="stored-consul-token")
    cluster.start("client", "--config", "services.toml", "--join", seed.address,
                  CONSUL_HTTP_ADDR=address, CONSUL_HTTP_TOKEN_FILE="consul-token")
    wait_until(lambda: {"api:81", "cache:82", "former:80"} - set(writes))
    expect("only our former entry is removed", [name for name, entry in writes.items() if entry is None], ["former:80"])
    expect("the tags of services", [writes[name]["Tags"] for name in ("api:81", "cache:82")], [["all", "x,y"], ["all"]])
    expect("their metadata", [writes["cache:82"]["Meta"][key] for key in ("registered-by", "rule")], ["memberlist", "a=b"])
    check_checked_services(cluster, seed)


def check_checked_services(cluster: Cluster, seed: Agent) -> None:
    address, writes = serve_catalog(cluster, token="stored-consul-token")
    service = f"web.v2:{address.split(':')[1]}"  # its check dials the catalog
    agent = cluster.start("checked", "--config", "checked-services.toml", "--service", service, "--join", seed.address,
                          CONSUL_HTTP_ADDR=address, CONSUL_HTTP_TOKEN_FILE="consul-token")
    wait_until(lambda: {service, "another:80"} - set(writes))
    expect("a pruned entry", writes["another:80"], None)
    expect("the address of a service", writes[service]["Address"], "127.0.0.1")
    expect("its weights", writes[service]["Weights"], {"Passing": 3, "Warning": 2})
    wait_until(lambda: {"passing"} - {one["health"] for one in agent.get("/v1/maint")["services"]})


def check_version_2(cluster: Cluster) -> None:
    merged = cluster.start("merged", "-config-dir=serf.d", "-tag", "typed=1", f"-rpc-addr={own_address(7373)}", named=False)
    info = merged.get("/v1/info")
    expect("Serf's folder: the later name", info["agent"]["name"], "merged")
    expect("Serf's folder and flags: the tags", info["tags"], {"rack": "2", "role": "cache", "typed": "1"})
    expect("Serf's folder: the handlers", set(info["event_handlers"]), {"user:flush", "query:size"})


def check_version_3(cluster: Cluster) -> None:
    seed = cluster.start("seed", "--consul", "--build", "1.20.0", "--node-id-file", "seed-id")
    address, _ = serve_catalog(cluster, token="stored-consul-token")
    services = [f"--service={service}" for service in ("web:80", "db:81", "db:82")]
    agent = cluster.start("drained", "--consul", "--build", "1.20.0", "--node-id-file", "drained-id", *services,
                          "--join", seed.address, CONSUL_HTTP_ADDR=address, CONSUL_HTTP_TOKEN_FILE="consul-token")
    expect("the kept maintenance", [one["note"] for one in agent.get("/v1/maint")["services"]],
           ["in maintenance", 'in maintenance: a "restore"', "in maintenance: new disk in Zürich"])


def main() -> None:
    checks = {"version-1": check_version_1, "version-1-tables": check_tables, "version-1-guests": check_guests,
              "version-2": check_version_2, "version-3": check_version_3}
    if len(sys.argv) != 3 or sys.argv[2] not in checks:
        raise SystemExit(__doc__)
    programs = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as folder, Cluster(programs, pathlib.Path(folder)) as cluster:
        shutil.copytree(FILES, folder, dirs_exist_ok=True)
        checks[sys.argv[2]](cluster)


if __name__ == "__main__":
    main()
