"""Forged members that would block every join, or lead partition healing astray."""
import socket
import struct
import threading
import time

import live
import seeds
import wire

# Ranges that exclude ours, current versions outside their own range, and the highest numbers.
ODD_VERSIONS = [(5, 5, 5, 7, 7, 7), (1, 5, 9, 0, 0, 0), (1, 5, 2, 3, 4, 9), (255,) * 6]
ARGUMENTS = ["--compression", "none"]  # so that the ghosts can read pings
HEALING = 20  # seconds; Config::heal_interval is 15
GOSSIP_TO_THE_DEAD = 15  # seconds; Config::gossip_to_the_dead_time of the profile "local"


class Ghost:
    """Answers pings by packet and says nothing else."""

    def __init__(self, name):
        self.name = name
        self.sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.sock.bind(("127.0.0.1", 0))
        self.port = self.sock.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            packet, source = self.sock.recvfrom(65536)
            _, key, rest = packet.partition(wire.pack("SeqNo"))
            if source[1] == self.port:
                return  # close()
            if key:
                width = {0xCC: ">B", 0xCD: ">H", 0xCE: ">I"}.get(rest[0])
                number = struct.unpack_from(width, rest, 1)[0] if width else rest[0]
                self.sock.sendto(wire.message(wire.ACK, SeqNo=number, Payload=b""), source)

    def close(self):
        self.sock.sendto(b"", ("127.0.0.1", self.port))


def joins(context, name, seed, **options):
    """Starts an agent, expects it to join `seed`, and stops it."""
    agent = context.cluster.start(name, "--join", f"127.0.0.1:{seed.port}", **options)
    try:
        if not live.becomes_true(lambda: agent.events["joined", None], live.patience(5)):
            raise live.Failed(f"{name} cannot join: {agent.join_errors[-1:]}")
    finally:
        agent.stop()


def odd_versions(context):
    """Ghosts with versions that nobody else speaks, in packets and in a push/pull. Everybody else
    still joins."""
    ghosts = [Ghost(f"ghost-{i}") for i in range(2 * len(ODD_VERSIONS))]
    try:
        for ghost, versions in zip(ghosts, ODD_VERSIONS):
            context.packet(wire.alive(ghost.name, ghost.port, 1, bytes(versions)))
        pushed = [wire.pushed_node(ghost.name, ghost.port, bytes(versions))
                  for ghost, versions in zip(ghosts[len(ODD_VERSIONS):], ODD_VERSIONS)]
        context.streams(wire.push_pull(b"".join(pushed), claimed_nodes=len(pushed)))
        context.let_spread(1)
        if live.counts_only:
            live.wait_until("gossip spreads", lambda: all(
                peer.sees(context.victim.members.copy(), and_others=True) for peer in context.cluster.peers))
        for agent in context.cluster.agents:
            joins(context, f"guest-of-{agent.name}", agent)
        return f"{len(ghosts)} ghosts, 3 joins"
    finally:
        for ghost in ghosts:
            ghost.close()


def forge_lives(context, port, agents):
    """Says that 50 members at this port were alive and are dead."""
    for i in range(50):
        context.packet(wire.alive(f"forged-{i}", port, 1))
        context.packet(wire.accusation(wire.DEAD, f"forged-{i}", "peer-1", 1))
    # A node that hears of a death before the life lists the member until its own probes fail.
    def is_over():
        was_listed = lists_forged(agents)
        time.sleep(2)  # probes that have begun may go on
        return not was_listed and not lists_forged(agents)
    live.wait_until("no node lists a forged member", is_over, 6 * live.PATIENCE)


def lists_forged(agents):
    return any(name.startswith("forged-") for agent in agents for name in agent.members.copy())


def crash(context, agent):
    """Ends the last peer. The others notice."""
    agent.stop()
    context.cluster.agents.remove(agent)
    live.wait_until("the others notice", lambda: all(agent.name in other.failures for other in context.cluster.agents),
                    3 * live.PATIENCE)


def other_cluster(context):
    """The address of a dead member now belongs to a node of the same name in another cluster.
    Healing leaves that cluster alone, and the dead member can return elsewhere. While members still
    gossip to the dead one, clusters without labels would mix, as they do with Go."""
    dead = context.cluster.peers[1]
    crash(context, dead)
    time.sleep(GOSSIP_TO_THE_DEAD + 1)
    neighbor = context.cluster.start("neighbor")
    stranger = context.cluster.start(dead.name, "--join", f"127.0.0.1:{neighbor.port}", port=dead.port, log="stranger")
    try:
        time.sleep(HEALING)
        if context.victim.events["join", "neighbor"] or stranger.events["join", "victim"]:
            raise live.Failed("two clusters became one")
    finally:
        stranger.stop()
        neighbor.stop()
    back = context.cluster.start(dead.name, "--join", f"127.0.0.1:{context.victim.port}", log="back")
    context.cluster.agents.append(back)


def complaints(agent):
    return agent.log.read_text(errors="replace").count("unexpected node")


def taken_addresses(context):
    """Healing contacts neither members that nobody heard, nor a dead member whose address now
    belongs to a member with another name."""
    nowhere, dead = seeds.Seed(seeds.turn_away), context.cluster.peers[1]
    crash(context, dead)
    heir = context.cluster.start("heir", "--join", f"127.0.0.1:{context.victim.port}", port=dead.port)
    try:
        forge_lives(context, int(nowhere.address.rsplit(":", 1)[1]), [*context.cluster.agents, heir])
        before, complaints_before = len(nowhere.streams), complaints(heir)
        time.sleep(HEALING)
        # A probe that began while one of them was alive may still ping it over a stream, once.
        if (connections := len(nowhere.streams) - before) > 1:
            raise live.Failed(f"{connections} connections to the forged address in {HEALING} s")
        if messages := complaints(heir) - complaints_before:
            raise live.Failed(f"{messages} messages to the dead name")
        heir.leave()
    finally:
        nowhere.close()
        heir.stop()
    context.cluster.agents.append(context.cluster.start(dead.name, "--join", f"127.0.0.1:{context.victim.port}", log="back"))
