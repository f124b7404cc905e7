"""What must hold in a cluster of Serf's agents and ours. Each scenario returns texts that may stand in complaints of Go's logs."""
import collections
import concurrent.futures
import contextlib
import functools
import json
import re
import socket
import subprocess

import transcript as script
from nodes import Datacenter, Failed, attempt, checks_bounds, free_port, patience, run, wait_until

ALL = ["membership", "returning", "events", "queries", "keys", "names", "restart", "commands",
       "transcript", "own_command", "datacenter", "admission", "clients"]


def five(cluster):
    """Two agents of the newest Serf, one old, and two of ours, which all know each other."""
    first = cluster.go("go-1", "-tag=role=web")
    nodes = [first, cluster.go("go-2", f"-join={first.address}"), cluster.go("old", f"-join={first.address}", old=True),
             cluster.cpp("cpp-1", "--join", first.address, "--tag", "role=db")]
    nodes.append(cluster.cpp("cpp-2", "--join", nodes[3].address, "--tag", "role=db", "--tag", "size="))
    for node in nodes:
        wait_until(f"{node.member} sees five alive", lambda node=node: [
            member["status"] for member in node.members().values()] == ["alive"] * 5)
    return nodes


def expect(nodes, name, status, seconds=30):
    for node in nodes:
        wait_until(f"{node.member} sees {name} {status}", lambda node=node: node.status(name) == status, seconds)


def expect_tags(nodes, name, tags):
    for node in nodes:
        wait_until(f"{node.member} sees {name} with {tags}", lambda node=node: node.members()[name]["tags"] == tags)


def membership(cluster):
    """tags, leaving, failing, and declaring that somebody left"""
    go_1, go_2, old, cpp_1, cpp_2 = nodes = five(cluster)
    expect_tags(nodes, "cpp-2", {"role": "db", "size": ""})
    expect_tags(nodes, "go-1", {"role": "web"})
    cpp_1.must("tags", "set", "role=cache", "zone=a")
    go_1.must("tags", "-set", "role=proxy")
    expect_tags(nodes, "cpp-1", {"role": "cache", "zone": "a"})
    expect_tags(nodes, "go-1", {"role": "proxy"})
    cpp_2.leave()
    expect([go_1, go_2, old, cpp_1], "cpp-2", "left")
    if any("EventMemberFailed: cpp-2" in node.log() for node in (go_1, go_2, old)):
        raise Failed("cpp-2 left, but a Go agent said in between that it failed")
    go_2.leave()
    expect([go_1, old, cpp_1], "go-2", "left")
    old.kill()
    expect([go_1, cpp_1], "old", "failed", 60)
    cpp_1.must("force-leave", "old")
    expect([go_1, cpp_1], "old", "left")
    go_1.must("force-leave", "-prune", "cpp-2")
    cpp_1.must("force-leave", "--prune", "go-2")
    expect([go_1, cpp_1], "cpp-2", None)
    expect([go_1, cpp_1], "go-2", None)
    return ("old",)


def returning(cluster):
    """members that left or failed return under their names, and stay; a late leave is refuted"""
    go_1, go_2, old, cpp_1, cpp_2 = five(cluster)
    # Among four, gossip misses nobody. A Go agent that missed a refutation says "leaving" for good.
    go_2.leave()
    expect([go_1, old, cpp_1, cpp_2], "go-2", "left")
    cpp_1.leave()
    cpp_2.kill()
    expect([go_1, old], "cpp-1", "left")
    expect([go_1, old], "cpp-2", "failed", 60)
    cpp_1.start("--join", go_1.address)
    cpp_2.start("--join", old.address)
    for name in ("cpp-1", "cpp-2"):
        expect([go_1, old, cpp_1, cpp_2], name, "alive")
    # A leave with the time of a join that is still on its way is never refuted.
    cpp_1.watch_probe_rounds(2)
    go_1.must("force-leave", "cpp-1")
    cpp_1.must("force-leave", "go-1")
    cpp_1.watch_probe_rounds(35)  # longer than the interval of push/pulls
    for name in ("cpp-1", "cpp-2", "go-1"):
        expect([go_1, old, cpp_1, cpp_2], name, "alive", 1)
    return ("cpp-2",)


def events(cluster):
    """user events reach everybody exactly once, and a newcomer only if it wants them"""
    nodes = go_1, _, old, cpp_1, cpp_2 = five(cluster)
    expected = collections.Counter()
    for i in range(10):
        go_1.must("event", "-coalesce=false", f"go-{i}", "a b")
        cpp_2.must("event", f"cpp-{i}", "c d")
        expected += collections.Counter([f"go-{i} a b", f"cpp-{i} c d"])
    for node in nodes:
        wait_until(f"{node.member} reports 20 events", lambda node=node: node.events() >= expected, 60)
    curious = cluster.cpp("curious", "--join", old.address, "--replay")
    busy = cluster.cpp("busy", "--join", old.address)
    wait_until("the newcomer reports earlier events", lambda: curious.events() >= expected, 60)
    curious.watch_probe_rounds(5)
    for node in (*nodes, curious):
        if node.events() != expected:
            raise Failed(f"{node.member} reported {node.events() - expected} too often")
    if busy.events():
        raise Failed(f"a newcomer without --replay reported {busy.events()}")


def queries(cluster):
    """queries both ways, with filters and relays; every member acknowledges"""
    nodes = go_1, _, old, cpp_1, cpp_2 = five(cluster)

    def ask(*options):
        reply = json.loads(go_1.must("query", "-format=json", "-timeout=1500ms", *options))
        return set(reply["Acks"] or [])

    def reaches(members: set[str], *options: str) -> None:
        if (acks := ask(*options)) != members:
            raise Failed(f"the query {' '.join(options)} was acknowledged by {acks}")

    def our_query() -> None:
        answer = cpp_1.must("query", "load", "now")
        if set(answer["acks"]) != everybody:
            raise Failed(f"only {answer['acks']} acknowledged our query")
        answers = {entry["from"]: entry["answer"].strip() for entry in answer["answers"]}
        if answers != {name: f"from {name}" for name in ("go-1", "go-2", "old")}:
            raise Failed(f"our query was answered by {answers}")

    def reachability() -> None:
        if "Successfully contacted all live nodes" not in (text := old.must("reachability")):
            raise Failed(f"reachability: {text}")

    everybody = {node.member for node in nodes}
    if checks_bounds():
        acks = sum(len(ask("-relay-factor=1", f"round-{i}", "x")) for i in range(20))
        if acks < 98:
            raise Failed(f"{acks} of 100 acknowledgements came")
    else:
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda i: attempt(lambda: reaches(everybody, "-relay-factor=1", f"round-{i}", "x")), range(20)))
    attempt(lambda: reaches({"cpp-1", "cpp-2"}, "-tag=role=^d", "by-tag"))
    attempt(lambda: reaches({"cpp-2", "old"}, "-node=cpp-2", "-node=old", "by-node"))
    attempt(our_query)
    attempt(reachability)
    for node in ("cpp-1", "old"):
        wait_until(f"a round trip to {node}", lambda node=node: "rtt" in go_1.ask("rtt", node)[1], 60)
    wait_until("our own estimate", lambda: cpp_2.ask("rtt", "go-1", "old")[0] == 0, 60)


def keys(cluster):
    """the cluster's keys are changed through a Go agent"""
    first, second = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", "AQEBAQEBAQEBAQEBAQEBAQ=="
    ring = cluster.folder / "cpp-1.keys"
    ring.write_text(json.dumps([first]))
    go_1 = cluster.go("go-1", f"-encrypt={first}")
    old = cluster.go("old", f"-encrypt={first}", f"-join={go_1.address}", old=True)
    cpp_1 = cluster.cpp("cpp-1", "--keyring-file", str(ring), "--join", go_1.address)
    cpp_2 = cluster.cpp("cpp-2", "--encrypt", first, "--join", old.address)
    nodes = [go_1, old, cpp_1, cpp_2]
    for node in nodes:
        for other in nodes:
            expect([node], other.member, "alive")
    for change in (f"-install={second}", f"-use={second}", f"-remove={first}"):
        attempt(lambda change=change: go_1.must("keys", change))
    if [second, "[4/4]"] not in map(str.split, (text := attempt(lambda: old.must("keys", "-list"))).splitlines()):
        raise Failed(f"not all have the new key: {text}")
    if json.loads(ring.read_text()) != [second]:
        raise Failed(f"the keyring file holds {ring.read_text()}")
    go_1.must("event", "-coalesce=false", "after", "rotation")
    for node in nodes:
        wait_until(f"{node.member} still understands", lambda node=node: node.events()["after rotation"] == 1)
    return ("No installed keys could decrypt",)


def names(cluster):
    """of two nodes with one name, the one that the majority knows stays"""
    go_1, go_2, old, cpp_1, cpp_2 = five(cluster)
    ours = cluster.cpp("go-2", "--join", cpp_2.address, will_end=True)
    if (code := ours.process.wait(patience(60))) != 1:
        raise Failed(f"our node with a taken name ended with {code}")
    cluster.go("cpp-1", f"-join={go_1.address}", will_end=True).process.wait(patience(60))
    for name in ("go-2", "cpp-1"):
        expect([go_1, old, cpp_2], name, "alive", 5)
    return ("conflict", "onflicting", "cpp-1", "go-2", "minority")


def restart(cluster):
    """a killed node finds its cluster by its snapshot, and by one that Go wrote"""
    go_1 = cluster.go("go-1")
    cpp_1 = cluster.cpp("cpp-1", "--join", go_1.address, "--snapshot", str(cluster.folder / "cpp-1.snapshot"))
    go_2 = cluster.go("go-2", f"-join={go_1.address}", f"-snapshot={cluster.folder}/go-2.snapshot")
    expect([cpp_1, go_2], "go-1", "alive")
    expect([cpp_1], "go-2", "alive")
    go_1.must("event", "-coalesce=false", "before", "x")
    wait_until("the event arrives", lambda: cpp_1.events()["before x"] == go_2.events()["before x"] == 1)
    cpp_1.kill()
    go_2.process.terminate()  # if killed, Go loses the last lines of its snapshot
    go_2.process.wait(patience(20))
    # Each takes the other's file.
    cpp = cluster.cpp("go-2", "--snapshot", str(cluster.folder / "go-2.snapshot"), port=go_2.port)
    go = cluster.go("cpp-1", f"-snapshot={cluster.folder}/cpp-1.snapshot", port=cpp_1.port)
    expect([cpp, go], "go-1", "alive")
    expect([go_1], "cpp-1", "alive")
    expect([go_1], "go-2", "alive")
    cpp.watch_probe_rounds(3)
    if go.events() or cpp.events():
        raise Failed(f"an old event was reported again: {go.events()} {cpp.events()}")
    return ("go-2", "cpp-1")


def commands(cluster):
    """Serf's own command line, in both versions, gets the same from our agent as from Go's"""
    address, key = f"127.0.0.1:{free_port()}", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
    go_1 = cluster.go("go-1", "-tag=role=web", f"-encrypt={key}")
    cpp_1 = cluster.cpp("cpp-1", "--join", go_1.address, "--encrypt", key, "--tag", "role=db", "--rpc", address, "--rpc-auth", "secret")
    expect([go_1], "cpp-1", "alive")
    expect([cpp_1], "go-1", "alive")
    programs = list(dict.fromkeys((go_1.program, cluster.options.old_serf)))

    def ask(program, command, *arguments, auth="secret"):
        return run([program, command, f"-rpc-addr={address}", f"-rpc-auth={auth}", *arguments])

    def must(program, command, *arguments, says=""):
        code, text = ask(program, command, *arguments)
        if code != 0 or says not in text:
            raise Failed(f"{program} {command} {' '.join(arguments)} ended with {code}: {text.strip()}")
        return text

    def must_in_time(*arguments: str, says: str = "") -> None:
        attempt(lambda: must(*arguments, says=says))

    for program in programs:
        for arguments in ([], ["-detailed"], ["-format=json"], ["-status=alive", "-tag=role=d."], ["-name=go.*"]):
            ours, theirs = must(program, "members", *arguments), run([program, "members", go_1.rpc, *arguments])[1]
            if sorted(ours.split()) != sorted(theirs.split()):
                raise Failed(f"members {arguments}: {ours} instead of {theirs}")
        if "Invalid authentication token" not in (text := ask(program, "members", auth="wrong")[1]):
            raise Failed(f"with a wrong key: {text}")
        must(program, "event", "-coalesce=false", "by-command", "x y")
        must_in_time(program, "query", "-timeout=1s", "-relay-factor=1", "by-command", "now", says="from go-1")
        must_in_time(program, "reachability", says="Successfully contacted all live nodes")
        must(program, "info", says="role = db")
        must_in_time(program, "keys", "-list", says="[2/2]")
        must(program, "join", go_1.address, says="Successfully joined cluster by contacting 1 nodes")
        must(program, "tags", "-set", "zone=a", says="Successfully updated agent tags")
        expect_tags([go_1], "cpp-1", {"role": "db", "zone": "a"})
        must(program, "tags", "-delete", "zone")
        wait_until("an estimate", lambda program=program: ask(program, "rtt", "go-1")[0] == 0, 60)
        must(program, "force-leave", "nobody")
    wait_until("Go's agent reports each event", lambda: go_1.events()["by-command x y"] == len(programs))
    second = "AQEBAQEBAQEBAQEBAQEBAQ=="
    must_in_time(programs[0], "keys", f"-install={second}")
    if [second, "[2/2]"] not in map(str.split, (text := attempt(lambda: go_1.must("keys", "-list"))).splitlines()):
        raise Failed(f"not all have the key that was installed through our agent: {text}")
    go_2 = cluster.go("go-2", f"-join={go_1.address}", f"-encrypt={key}")
    expect([go_1, cpp_1], "go-2", "alive")
    go_2.kill()
    expect([go_1, cpp_1], "go-2", "failed", 60)
    must(programs[0], "force-leave", "go-2")
    expect([go_1], "go-2", "left")
    must(programs[0], "force-leave", "-prune", "go-2")
    expect([go_1], "go-2", None)
    shown = cluster.folder / "monitor"
    with open(shown, "w") as output:
        monitor = subprocess.Popen([programs[0], "monitor", f"-rpc-addr={address}", "-rpc-auth=secret"], stdout=output)
    wait_until("the monitor shows an event", lambda: go_1.must("event", "seen-by-monitor") and "seen-by-monitor" in shown.read_text())
    must(programs[-1], "leave", says="Graceful leave complete")
    if code := cpp_1.process.wait(patience(20)):
        raise Failed(f"our agent ended with {code} after 'serf leave'")
    monitor.wait(patience(20))
    expect([go_1], "cpp-1", "left")
    return ("go-2",)


def transcript(cluster):
    """every command of transcript.py prints the same from our agent as from Go's, in both versions"""
    newest = f"{cluster.options.bin}/serf"
    for program in dict.fromkeys((newest, cluster.options.old_serf)):
        rpc = f"127.0.0.1:{free_port()}"
        folder = cluster.folder / str(len(cluster.nodes))
        folder.mkdir()
        theirs, ours = script.start(folder, newest, f"{cluster.options.bin}/memberlist-agent", rpc=rpc)
        cluster.nodes += [theirs, ours]
        agents = (f"-rpc-addr={rpc}", theirs.rpc)

        def compare(command, shape):
            """Our agent's answer must have the shape of Go's."""
            asked = [script.ask(program, address, command, theirs.address) for address in agents]
            if len({(code, str(shape(text))) for code, text in asked}) != 1:
                raise Failed(f"serf {' '.join(command)}: {asked[0]} instead of {asked[1]}")

        for command in script.COMMANDS:
            check = functools.partial(compare, command, functools.partial(script.shape, command))
            if command[0] in ("query", "reachability", "keys"):
                attempt(check)
            else:
                check()
        for command in script.REFUSED:
            compare(command, str)
        # Go's agent panics if an event comes just when a client that follows events has gone
        # (Serf: eventStream.HandleEvent sends on a closed channel). So its events come first: when
        # its client goes, no event is on its way.
        shown = [script.monitor(program, address, folder / "monitor", f"seen-{number}") for number, address in enumerate(agents[::-1])]
        for lines, _ in shown:
            for line in lines:
                if not re.fullmatch(r"\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[(INFO|WARN|ERR)\] .+", line):
                    raise Failed(f"serf monitor prints: {line}")
        theirs_seen, ours_seen = (re.sub(r"LTime: \w+|seen-\d", "", str(event)) for _, event in shown)
        if ours_seen != theirs_seen:
            raise Failed(f"serf monitor: {ours_seen} instead of {theirs_seen}")
        compare(["leave"], str)
        for node in (theirs, ours):
            if code := node.process.wait(patience(20)):
                raise Failed(f"{node.member} ended with {code} after 'serf leave'")


def own_command(cluster):
    """memberlist-agent serf gets the same from Go's agents as from ours"""
    address, key = f"127.0.0.1:{free_port()}", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
    go_1 = cluster.go("go-1", f"-encrypt={key}")
    old_1 = cluster.go("old-1", f"-encrypt={key}", f"-join={go_1.address}", old=True)
    cpp_1 = cluster.cpp("cpp-1", "--join", go_1.address, "--encrypt", key, "--rpc", address)
    for node in (go_1, old_1, cpp_1):
        expect([node], "go-1", "alive")
        expect([node], "old-1", "alive")
        expect([node], "cpp-1", "alive")

    def must(agent, *arguments):
        code, text = run([cpp_1.program, "serf", "--json", "--rpc", agent, *arguments])
        if code != 0:
            raise Failed(f"serf {' '.join(arguments)} at {agent}: {text.strip()}")
        return json.loads(text) if text.strip() else {}

    def reachability(agent: str) -> None:
        if (acks := sorted(must(agent, "reachability")["acks"])) != everybody:
            raise Failed(f"{agent} reaches {acks}")

    def query(agent: str) -> None:
        answers = must(agent, "query", "--timeout", "1s", "by-own-command", "now")["answers"]
        if sorted(answer["from"] for answer in answers) != ["go-1", "old-1"]:
            raise Failed(f"answers through {agent}: {answers}")

    def check_matrix() -> None:
        matrix = must(address, "reachability", "--matrix")["reachability"]
        if len(matrix) != 6 or not all(pair["udp"] for pair in matrix) or [pair["from"] for pair in matrix if pair["tcp"]] != ["cpp-1"] * 2:
            raise Failed(f"the matrix: {matrix}")

    everybody = ["cpp-1", "go-1", "old-1"]
    for agent in (address, go_1.rpc.split("=")[1], old_1.rpc.split("=")[1]):
        if (names := sorted(member["name"] for member in must(agent, "members")["members"])) != everybody:
            raise Failed(f"members of {agent}: {names}")
        if (names := [member["name"] for member in must(agent, "members", "--name", "old.*")["members"]]) != ["old-1"]:
            raise Failed(f"members of {agent} called old.*: {names}")
        must(agent, "event", "--coalesce=false", "by-own-command", agent)
        attempt(functools.partial(reachability, agent))
        attempt(functools.partial(query, agent))
        must(agent, "tags", "--set", "zone=a")
        must(agent, "info")
        if [entry["members"] for entry in attempt(functools.partial(must, agent, "keys"))["keys"]] != [3]:
            raise Failed(f"keys of {agent}")
        if must(agent, "join", go_1.address) != {"joined": 1}:
            raise Failed(f"{agent} does not join")
    for node in (go_1, old_1, cpp_1):
        wait_until(f"{node.member} has all tags", lambda node=node: all(
            member["tags"].get("zone") == "a" for member in node.members().values()))
    attempt(check_matrix)
    if "only memberlist-agent supports --matrix" not in (text := run([cpp_1.program, "serf", "--rpc", go_1.rpc.split("=")[1], "reachability", "--matrix"])[1]):
        raise Failed(f"Go's agent on the matrix: {text}")
    must(old_1.rpc.split("=")[1], "leave")
    expect([cpp_1, go_1], "old-1", "left")


def start_server(cluster):
    """The server of the datacenter dc1."""
    server = Datacenter(cluster.files("c1"), "c1")
    cluster.nodes.append(server.start(f"{cluster.options.bin}/datacenter", "dc1"))
    wait_until("the server is a member of itself", lambda: server.has_seen("member-join", "c1"))
    return server


def datacenter(cluster):
    """a server that admits members as Consul's does takes a client with --consul, but not one of another datacenter; both are told"""
    server = start_server(cluster)

    def client(name, *options):
        return cluster.cpp(name, "--consul", "--build", "1.14.11", "--join", server.address, *options)

    right, neighbor = (client(name, "--node-id-file", str(cluster.folder / f"{name}.id")) for name in ("right", "neighbor"))
    wait_until("the clients know each other", lambda: "neighbor" in right.members() and "right" in neighbor.members())
    wrong = client("wrong", "--node-id-file", str(cluster.folder / "wrong.id"), "--datacenter", "dc2")
    wait_until("the server lists the right one", lambda: server.has_seen("member-join", "right"))

    def says(node, state, seconds=40):
        wait_until(f"{node.member} says that it is {state}", lambda: any(record["event"] == state for record in node.records()), seconds)

    says(right, "listed")
    says(neighbor, "listed")
    says(wrong, "not-listed")
    if server.has_seen("member-join", "wrong"):
        raise Failed("the server lists a node of another datacenter")
    for command, reason in ((("tags", "set", "role=consul"), "cannot change"), (("join", "127.0.0.1:8302"), "only for servers"),
                            (("keys", "rotate"), "consul keyring")):
        code, text = right.ask(*command)
        if code == 0 or reason not in text:
            raise Failed(f"{' '.join(command)} was not refused: {text}")
    right.leave()
    wait_until("the server has seen it leave", lambda: server.has_seen("member-leave", "right"))
    server.kill()
    server.start(f"{cluster.options.bin}/datacenter", "dc2")  # it refuses its former clients
    says(neighbor, "not-listed", 90)
    return ["is of datacenter", "Suspect c1"]


def admission(cluster):
    """a server that admits members as Consul's does refuses a client with its id, and the features that only Consul Enterprise has"""
    server = start_server(cluster)
    twin = cluster.cpp("twin", "--consul", "--build", "1.14.11", "--node-id", Datacenter.ID.upper(), "--join", server.address)
    refused = {"twin": "c1 and twin have the same id"}
    for tag in ("segment", "ap", "fips"):
        cluster.cpp(f"with-{tag}", "--tag", "role=node", "--tag", "dc=dc1", "--tag", f"{tag}=x", "--join", server.address)
        refused[f"with-{tag}"] = f"with-{tag} has the tag {tag}"
    for name, reason in refused.items():
        wait_until(f"the server refuses {name}", lambda reason=reason: reason in server.log())
    wait_until("the twin is told", lambda: "the member 'c1' has the same id" in twin.log(), 40)
    if listed := [name for name in refused if server.has_seen("member-join", name)]:
        raise Failed(f"the server lists {listed}")


def clients(cluster):
    """twenty commands at once, beside clients that send rubbish, stop halfway or do not read"""
    port = free_port()
    cpp_1 = cluster.cpp("cpp-1", "--rpc", f"127.0.0.1:{port}")
    program = cluster.options.old_serf

    def connect(sent=b""):
        client = socket.create_connection(("127.0.0.1", port), timeout=patience(10))
        with contextlib.suppress(ConnectionError):
            client.sendall(sent)
        return client

    handshake = b"\x82\xa7Command\xa9handshake\xa3Seq\x01\x81\xa7Version\x01"
    deaf = connect(handshake + b"\x82\xa7Command\xa6stream\xa3Seq\x02\x81\xa4Type\xa1*")
    halfway = connect(handshake[:10])
    for rubbish in (b"GET / HTTP/1.1\r\n\r\n", b"\x91" * 1_000_000, b"\xdb\xff\xff\xff\xff" + bytes(10_000_000)):
        with connect(rubbish) as client, contextlib.suppress(ConnectionError):
            if client.recv(1):
                raise Failed(f"{rubbish[:20]} was answered")
    monitor = subprocess.Popen([program, "monitor", f"-rpc-addr=127.0.0.1:{port}"], stdout=subprocess.DEVNULL)
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        for code, text in pool.map(lambda i: run([program, "event", f"-rpc-addr=127.0.0.1:{port}", f"event-{i}"], 10), range(20)):
            if code != 0:
                raise Failed(f"one of twenty commands failed: {text}")
    monitor.kill()
    monitor.wait()
    wait_until("all twenty events", lambda: len(cpp_1.events()) == 20)
    if halfway.recv(1) or not deaf.recv(1):
        raise Failed("the client that stopped halfway should be disconnected, and the one that did not read should not")
    deaf.close()
    cpp_1.leave()
