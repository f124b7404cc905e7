"""The row about large inputs: tables, lists of members, captures, and the owner of a key."""

import contextlib
import itertools
import random
import resource
import socket
import struct
import subprocess
from collections.abc import Iterable
from pathlib import Path

import kernel
import streams
from lookups import AGENT_PORT, RPC_PORT, Command, start_pool
from nodes import NETWORKS, PORT, Failed, wait_until
from payloads import Contestant, Program, Work, take_turns
from peers import printed_packet
from plan import Bench, figure
from processes import ENVIRONMENT, kill, start
from single import KEY, NODE_CORE, SENDER_CORE
from stock_buffers import clamp

Figures = dict[str, dict[str, object]]
Turns = list[dict[str, float]]  # the seconds of "ours" and of its "baseline"
TABLE, WATCHED_KEY = "sessions", b"session/7"  # see costs.cpp
OWNER_KEYS = 100
MEMBERS_PER_PUSH_PULL = 1_000  # they fit on a command line
GOSSIP = ("ping --seq-no 7 --node web-1", "ack --seq-no 7", "alive --node web-2 --addr 192.0.2.2 --port 7946 --incarnation 3")


class Client(Contestant):
    """Runs a command, and counts the payload in its output. The time is the command's own."""

    def start(self) -> None:
        self.spent = 0.0

    def operate(self, count: int) -> int:
        output, found = self.bench.folder / "output", 0
        for _ in range(count):
            output.write_bytes(b"")
            before = resource.getrusage(resource.RUSAGE_CHILDREN)
            status = start(["taskset", "-c", str(SENDER_CORE), *self.command], self.bench.errors, output, env=ENVIRONMENT).wait()
            after = resource.getrusage(resource.RUSAGE_CHILDREN)
            self.spent += after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
            found += output.read_bytes().count(self.work.payload) if status == 0 else 0
        return found

    def cpu_seconds(self) -> float:
        return self.spent

    def wait_for_result(self) -> None:
        wait_until(f"{self.work.name}: {self.command[0]} has the right result", lambda: self.operate(1) == self.work.handled_bytes, 60,
                   longest_pause=1)


class Served(Client):
    """The same, but the time is that of the agent which answers."""

    def __init__(self, client: Client, pid: int) -> None:
        super().__init__(client.stack, client.bench, client.work, client.command)
        self.pid = pid

    def cpu_seconds(self) -> float:
        return kernel.cpu_seconds(self.pid)


class Watcher(Contestant):
    """An agent that has received a table with as many entries as the payload says. A round begins to watch one key."""

    def start(self) -> None:
        host = f"127.{next(NETWORKS)}.0.1"
        self.control = self.bench.folder / f"{host}.socket"
        self.launch("responder", host, SENDER_CORE)
        agent = self.bench.programs / "memberlist-agent"
        self.pid = start_agent(self.stack, self.bench, host, [agent, "--name=reader", "--log-level=error", f"--control={self.control}",
                                                              f"--table={TABLE}", f"--join={host}:{PORT}"])
        entries = Work("table list", "", b"session/", int(self.work.payload))
        Client(self.stack, self.bench, entries, [agent, "table", "list", TABLE, f"--control={self.control}"]).wait_for_result()

    def warm_up(self, round_seconds: float) -> None:
        """Keeps one watch per round, because the agent limits their number and takes a while to notice their end."""
        self.run_round()

    def run_round(self) -> float:
        with socket.socket(socket.AF_UNIX) as stream, stream.makefile("rb") as lines:
            before = kernel.cpu_seconds(self.pid)
            stream.connect(str(self.control))
            stream.sendall(b"GET /v1/table/watch?table=%s&key=%s HTTP/1.1\r\nHost: localhost\r\n\r\n" % (TABLE.encode(), WATCHED_KEY))
            status = lines.readline()
            if b" 200 " not in status or not any(b'"%s"' % WATCHED_KEY in line for line in lines):
                raise Failed(f"the watch does not show its key: {status!r}")
            return kernel.cpu_seconds(self.pid) - before


def start_agent(stack: contextlib.ExitStack, bench: Bench, host: str, command: Command) -> int:
    """Returns its process ID once it listens."""
    def listens() -> bool:
        with socket.socket() as stream:
            return stream.connect_ex((host, AGENT_PORT)) == 0

    process = start(["taskset", "-c", str(NODE_CORE), *command, f"--bind={host}:{AGENT_PORT}", f"--encrypt={KEY}"], bench.errors,
                    dies_with_parent=True, env=ENVIRONMENT, stdout=subprocess.DEVNULL)
    stack.callback(kill, process)
    wait_until(f"{command[0]} listens", listens, 10)
    clamp(process.pid)
    return process.pid


def compared(turns: Turns) -> Figures:
    return {side: figure("ms", [1000 * turn[side] for turn in turns]) for side in ("ours", "baseline")} | {
        "ratio": figure("", [turn["ours"] / turn["baseline"] for turn in turns])}


def compare(bench: Bench, ours: Contestant, baseline: Contestant) -> Figures:
    return compared(take_turns(bench, {"ours": ours, "baseline": baseline}))


def measure_opening(bench: Bench) -> Figures:
    """The program times itself, to leave out the joins."""
    with contextlib.ExitStack() as stack:
        programs = {}
        for side, members in zip(("ours", "baseline"), bench.plan.opening_members, strict=True):
            (bench.folder / "payload").write_text(str(members))
            programs[side] = Program(stack, bench, [bench.programs / "live_costs", "open"], "caller", "unused", NODE_CORE)
        return compared([{side: program.operate(1) / 1e9 for side, program in programs.items()} for _ in range(bench.plan.rounds)])


def measure_watch(bench: Bench) -> Figures:
    with contextlib.ExitStack() as stack:
        return compare(bench, *(Watcher(stack, bench, Work("watch", "fill", b"%d" % entries, 1), [bench.programs / "live_costs", "fill"])
                                for entries in bench.plan.watched_entries))


def member_option(member: int) -> str:
    """Describes a Serf member with ten tags. Each of their texts is short enough for MessagePack's fixstr."""
    tags = {"role": "web", "dc": "dc1", "zone": f"europe-{member % 3}", "rack": f"r{member % 40}", "build": f"1.24.{member % 7}",
            "id": random.Random(member).randbytes(15).hex(), "port": "8300", "vsn": "2", "vsn_min": "2", "vsn_max": "3"}
    meta = bytes([0xff, 0x80 + len(tags)]) + b"".join(bytes([0xa0 + len(text)]) + text.encode() for tag in tags.items() for text in tag)
    return f"--member=Name=member-{member:05},Addr={streams.host(member)},Port={PORT},Incarnation=1,Vsn=1/5/2/2/5/5,Meta=hex:{meta.hex()}"


def introduce_members(bench: Bench, hosts: Iterable[str]) -> None:
    """A pool of this size would need more sockets than a process may usually open."""
    options = [member_option(member) for member in range(bench.plan.listed_members)]
    requests = [streams.encoded(bench, "push-pull", *options[first:first + MEMBERS_PER_PUSH_PULL])
                for first in range(0, len(options), MEMBERS_PER_PUSH_PULL)]
    for host, request in itertools.product(hosts, requests):
        with socket.create_connection((host, AGENT_PORT)) as stream, stream.makefile("rb") as reply:
            stream.sendall(request)
            reply.read()


def measure_lists(bench: Bench) -> dict[str, Figures]:
    """With WAN settings, the agents take minutes to declare the silent members dead."""
    agent, serf = bench.programs / "memberlist-agent", bench.programs / "serf"
    our_host, go_host = (f"127.{next(NETWORKS)}.0.1" for _ in range(2))
    control, rpc = f"--control={bench.folder / 'lists.socket'}", f"-rpc-addr={go_host}:{RPC_PORT}"
    work = Work("members", "", b"member-", bench.plan.listed_members)
    with contextlib.ExitStack() as stack:
        our_pid = start_agent(stack, bench, our_host, [agent, "--serf", "--name=guest", "--profile=wan", "--log-level=error", control])
        go_pid = start_agent(stack, bench, go_host, [serf, "agent", "-node=guest", "-profile=wan", "-log-level=err", rpc])
        introduce_members(bench, (our_host, go_host))
        as_text, as_json, of_go = (Client(stack, bench, work, command) for command in (
            [agent, "members", control], [agent, "members", "--json", control], [serf, "members", rpc]))
        as_json.wait_for_result()
        of_go.wait_for_result()
        return {"route": compare(bench, Served(as_json, our_pid), Served(of_go, go_pid)), "command": compare(bench, as_text, of_go)}


def dial(number: int) -> tuple[int, bytes]:
    return socket.IPPROTO_TCP, struct.pack(">HHIIBBHHH", 30_000 + number % 20_000, PORT, number, 0, 0x50, 2, 65535, 0, 0)


def datagram(message: bytes) -> tuple[int, bytes]:
    return socket.IPPROTO_UDP, struct.pack(">HHHH", PORT, PORT, 8 + len(message), 0) + message


def write_capture(path: Path, segments: Iterable[tuple[int, bytes]]) -> None:
    """Writes a pcap file of Ethernet frames to 300 hosts, ten per second. A segment has its IP protocol and its bytes."""
    with path.open("wb") as file:
        file.write(struct.pack("<IHHiIII", 0xa1b2c3d4, 2, 4, 0, 0, 65535, 1))
        for i, (protocol, segment) in enumerate(segments):
            source, destination = 0x0a000001 + i // 20_000, 0x0a010001 + i % 300
            ip = struct.pack(">BBHHHBBHII", 0x45, 0, 20 + len(segment), 0, 0, 64, protocol, 0, source, destination)
            frame = bytes(12) + b"\x08\0" + ip + segment
            file.write(struct.pack("<IIII", 1_790_000_000 + i // 10, i % 10 * 100_000, len(frame), len(frame)) + frame)


def measure_captures(bench: Bench) -> dict[str, Figures]:
    """The codec prints nothing for a dial, so one ping at the end shows that it has read them all."""
    codec, capture, count = bench.programs / "memberlist-debug-codec", bench.folder / "capture", bench.plan.captured_frames
    gossip = [datagram(printed_packet(codec, "encode", *message.split())) for message in GOSSIP]
    with contextlib.ExitStack() as stack:
        def reader(text: bytes, times: int, *command: str | Path) -> Client:
            return Client(stack, bench, Work("capture", "", text, times), [*command, capture])

        write_capture(capture, [*map(dial, range(count)), gossip[0]])
        dials = compare(bench, reader(b"\n1 packet ", 1, codec, "pcap"), reader(b"Flags [S]", count, "tcpdump", "-nr"))
        write_capture(capture, itertools.islice(itertools.cycle(gossip), count))
        as_json = compare(bench, reader(b'"ok":true', count, codec, "pcap", "--json"), reader(b"UDP", count, "tcpdump", "-nr"))
    return {"dials": dials, "gossip": as_json}


def measure_owner(bench: Bench) -> Figures:
    with contextlib.ExitStack() as stack:
        _, host = start_pool(stack, bench)
        guest = Program(stack, bench, [bench.programs / "live_costs", "owner"], "caller", host, NODE_CORE)
        return {"allocations": figure("", [guest.operate(OWNER_KEYS) / OWNER_KEYS])}


def measure_costs(bench: Bench) -> dict[str, dict[str, dict[str, Figures]]]:
    return {"C++": {"costs": {"opening": measure_opening(bench), "watch": measure_watch(bench), **measure_lists(bench),
                              **measure_captures(bench), "owner": measure_owner(bench)}}}
