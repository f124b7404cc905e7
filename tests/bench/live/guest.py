"""The row about a guest in a large Serf pool, which interop/rpc-peer/pool.go imitates."""

import contextlib
import time

import kernel
from nodes import NETWORKS, wait_until
from payloads import Contestant, Program, Work, commands
from plan import Bench, figure
from single import NODE_CORE, SENDER_CORE

# A guest's operation adds up the roles of the living members, and the events so far. Each second,
# the pool replaces a "web" with a "cache", and sends an event.
SUM_PER_MEMBER = len("web")
SUM_PER_SECOND = len("cache") - len("web") + 1


class Guest(Contestant):
    """A guest with a pool of its own, whose processor time does not count."""

    def start(self) -> None:
        host = f"127.{next(NETWORKS)}.0.1"
        command = [self.bench.programs / "rpc-peer", "payloads", "pool"]
        self.pool = Program(self.stack, self.bench, command, "responder", host, SENDER_CORE)
        self.programs.append(self.launch("caller", host, NODE_CORE))

    def rss_mb(self) -> float:
        return kernel.memory_mb(self.programs[0].process.pid, "Rss")

    def wait_for_all_news(self) -> None:
        wait_until(f"{self.command[0]} knows all members and events",
                   lambda: self.programs[0].operate(1) == self.work.handled_bytes, 10)


def watch_churn(guests: dict[str, Guest], seconds: int) -> dict[str, dict]:
    began = time.monotonic()
    joined = {column: guest.cpu_seconds() for column, guest in guests.items()}
    memory = {column: [] for column in guests}
    for guest in guests.values():
        guest.pool.begin(seconds)
    for _ in range(seconds):
        time.sleep(1)
        for column, guest in guests.items():
            memory[column].append(guest.rss_mb())
    push_pulls = {column: guest.pool.result() for column, guest in guests.items()}
    minutes = (time.monotonic() - began) / 60
    return {column: {"join": figure("ms", [1000 * joined[column]]),
                     "cpu": figure("ms", [1000 * (guest.cpu_seconds() - joined[column]) / minutes]),
                     "memory": figure("MB", memory[column]),
                     "push-pulls": figure("", [push_pulls[column]])}
            for column, guest in guests.items()}


def measure_guest(bench: Bench) -> dict[str, dict]:
    """The check of the members comes last, so that its time and garbage count nowhere else."""
    members, seconds = bench.plan.guest_members, bench.plan.guest_seconds
    work = Work("guest", "guest", b"%d" % members, SUM_PER_MEMBER * members + SUM_PER_SECOND * seconds)
    with contextlib.ExitStack() as stack:
        guests = {column: Guest(stack, bench, work, command) for column, command in commands(bench, work.task).items()}
        figures = watch_churn(guests, seconds)
        for guest in guests.values():
            guest.wait_for_all_news()
    return {column: {"guest": figures[column]} for column in guests}
