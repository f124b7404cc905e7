#!/usr/bin/env python3
"""mistakes.py BIN [ROW...]

A new node makes one ordinary mistake as it joins two Go members. Its warnings, memberlist-debug-ping and the doctor must each name the
cause as far as they can see it, and no other cause. Each row has two hosts of its own, which are network namespaces.
With ROW, runs only the rows of these names, and prints what everybody says.
"""
import base64
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "support"))
import network
from processes import ENVIRONMENT, Failed, kill, poll, start, wait_until

PATIENCE = 90  # seconds; it only ends a row that fails
# Each row starts tools again and again. With sanitizers, all at once starve the tests beside them.
ROWS_AT_ONCE = 6
SEED, NODE = "10.9.0.1", "10.9.0.3"
BRIDGE = "ip address add 172.17.0.1/32 dev lo"  # as on every host that runs containers

# The words by which a text names each cause.
CAUSES = {
    "key": r"same encryption key|not share our key|sends plain text|must be base64|this node has (no|an encryption) key",
    "we-lack-key": r"this node has no key|we have none",
    "they-lack-key": r"peer sends plain text|It has no key, or",
    "key-text": r"printf %s TEXT \| base64",
    "label": r"same label|different label",
    "hang-up": r"hangs up .* start the first seed of the list",
    "name": r"has another name|answer to the name",
    "closed": r"is the port right|port is closed|is not running at",
    "silence": r"firewall shuts us out|neither over UDP nor",
    "udp": r"UDP probes failed|not over UDP|No member answers over UDP",
    "tcp": r"not over TCP|accepts no TCP connection",
    "address": r"does not reach this node at|\) advertises a|should not advertise",
    "loss": r"paused, or packets were lost",
    "nat": r"a NAT lies between",
    "serf": r"--serf or --consul|Serf coordinate",
    "cloud": r"DNS name of the servers",
    "limit": r"limits\.members\b",
    "untested": r"not tested: whether other hosts can connect",
    "here": r"does not answer this host",
    # No row has these causes.
    "network": r"Check the network|Check the firewalls? and the routes",
    "crash": r"has failed, and",
    "harmless": r"not affected",
    "cut-off": r"… \d+ bytes",
}


@dataclass
class Row:
    """`log`, `ping`, `beside_node` and `beside_members` list exactly the causes that each must name. None: it is not asked."""
    name: str
    log: str | None                    # the node's warnings
    ping: str | None = None
    beside_node: str | None = None     # the doctor
    beside_members: str | None = None  # the doctor
    go: str = ""                       # options of the Go members
    access: str = ""                   # options of both the node and ping
    node: str = f"--bind {NODE}"
    seed: str = SEED
    host: str = "true"                 # commands that prepare the node's host
    ping_back: str = ""                # arguments with which ping runs on the members' host instead
    pings: int = 1
    advice: str = ""                   # words that a later warning of the node must have
    has_neighbor: bool = False         # a third Go member runs on the node's host
    is_serf: bool = False
    is_refused: bool = False           # the programs refuse their command lines
    is_healthy: bool = False           # three nodes start and stop together instead


def key(text):
    return "--encrypt " + base64.b64encode(text.encode()).decode()


def only_answers(verdict):
    return f"iptables -w -A INPUT -i eth0 -m conntrack ! --ctstate ESTABLISHED -j {verdict}"


def all_name(name, causes, **setup):
    return Row(name, causes, causes, causes, **setup)


OTHER_NETWORK = "ip address add 10.8.0.1/32 dev lo"
# The members know the node only as 10.7.0.3. Packets to its own address are dropped, as if they had
# no route.
NAT = (f"iptables -w -t nat -A PREROUTING -d 10.7.0.3 -j DNAT --to {NODE}; iptables -w -t nat -A POSTROUTING -o eth0 -j SNAT --to 10.7.0.3; "
       f"iptables -w -t raw -A PREROUTING -i eth0 -d {NODE} -j DROP")
# Each socket of a tool loses its first three answers.
LOSS = "iptables -w -A INPUT -p udp ! --dport 7946 -m connbytes --connbytes 0:3 --connbytes-dir reply --connbytes-mode packets -j DROP"

ROWS = [
    Row("starting and stopping together is no mistake", "", is_healthy=True),
    all_name("wrong key", "key", go=key("a" * 32), access=key("b" * 32)),
    all_name("missing key", "key we-lack-key", go=key("a" * 32)),
    all_name("needless key", "key they-lack-key", access=key("a" * 32)),
    *(all_name(f"key of {size} letters", "key key-text", go=key("k" * size), access="--encrypt " + "k" * size, is_refused=size < 32)
      for size in (16, 24, 32)),
    # The node can only ask, whereas the tools try the text.
    Row("wrong key of 24 bytes", "key key-text", "key", "key", go=key("a" * 24), access=key("b" * 24)),
    # A peer that cannot decrypt a large join hangs up, too, so the node asks about both.
    Row("wrong label", "label key", "label", "label", go="--label blue", access="--label red"),
    Row("wrong label of a seed", "label key hang-up", go="--label blue", node=f"--bind {NODE} --join {NODE}"),
    Row("missing label", "label key", "label", "label", go="--label blue"),
    Row("needless label", "label key", "label", "label", access="--label red"),
    all_name("closed port", "closed", seed=f"{SEED}:7947"),
    Row("no UDP comes in", "udp", "udp", "udp", "udp", host="iptables -w -A INPUT -i eth0 -p udp -j DROP"),
    Row("no UDP goes out", "udp", "udp", "udp", "udp", host="iptables -w -A OUTPUT -o eth0 -p udp -j REJECT"),
    all_name("plain node joins Serf", "serf", is_serf=True, advice="if they run Serf or Consul"),
    Row("other network advertised", "address", "address", "address", "address", host=OTHER_NETWORK, node="--advertise 10.8.0.1",
        ping_back="10.8.0.1"),
    Row("container bridge advertised", "address", None, "address", "address", host=BRIDGE, node="--advertise 172.17.0.1"),
    Row("loopback advertised", "address", None, "address", "address", node="--advertise 127.0.0.1"),
    Row("bound to loopback", "address", "closed", "address", "address", node="--bind 127.0.0.1", ping_back=NODE),
    # The neighbor relays the node's probes, so the node notices nothing.
    Row("other network, with a neighbor", None, None, "address", "address", host=OTHER_NETWORK, node="--advertise 10.8.0.1", has_neighbor=True),
    Row("loopback, with a neighbor", None, None, "address", "address", node="--bind 0.0.0.0:7001 --advertise 127.0.0.1:7001", has_neighbor=True),
    Row("firewall, with a neighbor", None, None, None, "tcp", host=only_answers("DROP -p tcp --dport 7946") + "; " +
        only_answers("DROP -p udp --dport 7946"), has_neighbor=True),
    # The node needs ten minutes to be sure, so inbound_check_test.cpp tests its warning.
    Row("firewall drops", "", "silence", "untested", "tcp", host=only_answers("DROP"), ping_back=NODE),
    Row("firewall rejects", "", "closed", "untested", "tcp", host=only_answers("REJECT"), ping_back=NODE),
    Row("only UDP is open", "", "tcp", "untested", "tcp", host=only_answers("REJECT -p tcp"), ping_back=f"{NODE} --tcp"),
    all_name("cloud auto-join", "cloud", seed="'provider=aws tag_key=role secret_access_key=hush/hush'", is_refused=True),
    Row("limit of members", "limit", "", None, "limit", node=f"--bind {NODE} --limits-members 2"),
    Row("ping for another name", "", "name", ping_back=f"{NODE} --node other"),
    Row("loss is no mistake", "", "loss", host=LOSS),
    Row("NAT is no mistake", "", "nat", "here", "untested", pings=5, host=NAT, node="--advertise 10.7.0.3"),
    Row("second network is no mistake", "", "", "untested", "untested", host="ip address add 10.7.0.3/32 dev lo", node="--bind 10.7.0.3"),
]


class Scene:
    """The hosts and the processes of one row."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self.processes = []
        self.hosts = {}
        self.transcript = []

    def command(self, host, line):
        return ["nsenter", "--net", "--target", str(self.hosts[host]), *shlex.split(line)]

    def start(self, name, command, awaited):
        self.processes.append(start(command, self.folder / name, env=ENVIRONMENT))
        wait_until(f"{name} prints '{awaited}'", lambda: re.search(awaited, self.output(name)), PATIENCE)
        return self.processes[-1].pid

    def output(self, name):
        return (self.folder / name).read_text()

    def run(self, host, line, check=False):
        return subprocess.run(self.command(host, line), capture_output=True, text=True, timeout=PATIENCE, env=ENVIRONMENT, check=check)

    def make_hosts(self, row):
        for host in ("members", "new"):
            self.hosts[host] = self.start(host, ["unshare", "--net", "sh", "-c", "ip link set lo up && echo up && exec sleep 1h"], "^up")
        self.run("members", f"sh -ec 'ip link add eth0 type veth peer name eth0 netns {self.hosts['new']}; ip link set eth0 up; "
                 f"ip address add {SEED}/24 dev eth0; {BRIDGE}; ip route add 10.7.0.3 via {NODE}'", check=True)
        self.run("new", f"sh -ec 'ip address add {NODE}/24 dev eth0; ip link set eth0 up; {row.host}'", check=True)

    def start_members(self, row):
        if row.is_serf:
            self.start("go-1", self.command("members", f"serf agent -node go-1 -bind {SEED}"), "running")
            return
        self.start("go-1", self.command("members", f"go-peer --name go-1 --bind 0.0.0.0:7946 --advertise {SEED}:7946 {row.go}"), "listening")
        self.start("go-2", self.command("members", f"go-peer --name go-2 --bind {SEED}:7948 --join {SEED}:7946 {row.go}"), "join go-1")
        if row.has_neighbor:
            self.start("go-3", self.command("new", f"go-peer --name go-3 --bind {NODE}:7948 --join {SEED}:7946"), "join go-1")

    def expect(self, who, causes, ask):
        """Asks until the text names these causes and no others. `ask` also returns whether all else is right."""
        if causes is None:
            return
        text, named = "", set()

        def is_right():
            nonlocal text, named
            text, is_rest_right = ask()
            named = {cause for cause, words in CAUSES.items() if re.search(words, " ".join(text.split()))}
            return is_rest_right and named == set(causes.split())

        if not poll(is_right, PATIENCE, pause=0.5):
            raise Failed(f"{who} should name {causes.split()}, and names {sorted(named)}, or has a wrong exit code or stream:\n{text}")
        self.transcript.append(f"--- {who}\n{text}")

    def warnings(self):
        return "".join(re.findall(r".*\[(?:WARN|ERR)\].*\n", self.output("node"))), True

    def refusal(self, line):
        done = self.run("new", line)
        return done.stderr, done.returncode == 2 and "hush" not in done.stderr and "kkkk" not in done.stderr

    def ping(self, row):
        host, arguments = ("members", row.ping_back) if row.ping_back else ("new", f"{row.seed} {row.access}")
        done = self.run(host, f"memberlist-debug-ping -c {row.pings} -i 0.1 --timeout 1s {arguments}")
        if row.ping in ("", "serf"):
            return done.stdout, done.returncode == 0 and not done.stderr
        # The further pings are no answers, and leave no trace in a pipe.
        is_plain = re.fullmatch(rf"(PING .*\n(seq=\d: .*\n){{{row.pings}}}\n--- .*\n{row.pings} sent, 0 answered, .*\n)?", done.stdout)
        return done.stderr, done.returncode == 1 and is_plain

    def doctor(self, host, arguments, causes):
        done = self.run(host, f"memberlist-agent doctor --watch 1s --timeout 1s {arguments}")
        return done.stdout + done.stderr, done.returncode == {"untested": 0, "here": 1}.get(causes, 2)

    def start_and_stop_together(self, row):
        self.start_members(row)
        addresses = {f"cpp-{port}": f"{NODE}:{port}" for port in (7001, 7002, 7003)}
        # No probe fails, however busy the machine is.
        agent = f"memberlist-agent --join {SEED}:7946,{','.join(addresses.values())} --probe-interval 60s --probe-timeout 30s"
        nodes = [start(self.command("new", f"{agent} --name {name} --bind {address}"), self.folder / name, env=ENVIRONMENT)
                 for name, address in addresses.items()]
        self.processes += nodes
        wait_until("all have joined", lambda: all("members=5" in self.output(name) for name in addresses), PATIENCE)
        for node in nodes:
            node.terminate()
        codes = [node.wait(PATIENCE) for node in nodes]
        log = "".join(map(self.output, addresses))
        if any(codes) or re.search(r"\[(WARN|ERR)\]", log):
            raise Failed(f"the exit codes are {codes}, and the log should have no warning:\n{log}")

    def play(self, row):
        self.make_hosts(row)
        if row.is_healthy:
            self.start_and_stop_together(row)
            return
        control = f"--control '{self.folder}/control'"
        # Frequent push/pulls keep a node listed that the members have given up.
        agent = f"memberlist-agent --name cpp --join {row.seed} {row.node} {row.access} {control} --probe-interval 3s --push-pull-interval 10s"
        if row.is_refused:
            self.expect("the node", row.log, lambda: self.refusal(agent))
            self.expect("ping", row.ping, lambda: self.refusal(f"memberlist-debug-ping {row.seed} {row.access}"))
            self.expect("the doctor", row.beside_node, lambda: self.refusal(f"memberlist-agent doctor {row.seed} {row.access}"))
            return
        self.start_members(row)
        self.start("node", self.command("new", agent), "join go-|cannot join")
        self.expect("the node", row.log, self.warnings)
        self.expect("ping", row.ping, lambda: self.ping(row))
        self.expect("the doctor beside the members", row.beside_members, lambda: self.doctor("members", SEED, row.beside_members))
        self.expect("the doctor beside the node", row.beside_node, lambda: self.doctor("new", control, row.beside_node))
        wait_until(f"the node advises '{row.advice}'", lambda: row.advice in self.output("node"), PATIENCE)
        self.expect("the node, in the end,", row.log, self.warnings)


def check(row):
    """Returns the verdict, and what was said."""
    if row.is_serf and not shutil.which("serf", path=ENVIRONMENT["PATH"]):
        return "skip", "there is no serf"
    with tempfile.TemporaryDirectory() as folder:
        scene = Scene(folder)
        try:
            scene.play(row)
            return "ok", "".join(scene.transcript)
        except Failed as failure:
            return "FAIL", str(failure)
        except subprocess.SubprocessError as failure:
            return "FAIL", f"{failure}\n{failure.stderr}"
        finally:
            kill(*scene.processes)


def main():
    names = sys.argv[2:]
    rows = [row for row in ROWS if not names or row.name in names]
    if len(sys.argv) < 2 or len(rows) < len(names):
        sys.exit(__doc__)
    programs = Path(sys.argv[1]).resolve()
    if not all(map(shutil.which, (programs / "go-peer", "ip", "iptables", "nsenter"))):
        print("\n*** SKIPPED: this needs go-peer, ip, iptables and nsenter ***\n")
        return 77
    network.enter()
    ENVIRONMENT["MEMBERLIST_ALLOW_PLAINTEXT"] = "1"
    ENVIRONMENT["PATH"] = f"{programs}:{ENVIRONMENT['PATH']}"
    with ThreadPoolExecutor(ROWS_AT_ONCE) as pool:
        results = list(pool.map(check, rows))
    for row, (verdict, text) in zip(rows, results, strict=True):
        print(f"{verdict:4} {row.name}" + (f"\n{text}" if names or verdict != "ok" else ""))
    return int(any(verdict == "FAIL" for verdict, _ in results))


if __name__ == "__main__":
    sys.exit(main())
