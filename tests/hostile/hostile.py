#!/usr/bin/env python3
"""hostile.py --bin BIN --group GROUP [--counts] [--attack TEXT] [--program go-peer] [--address-space MIB] [factors] [--impossible CHECK]

Attacks one of three live agents. After each attack it checks the cost (peak and remaining resident memory, descriptors, CPU
seconds, bytes of log and output), the counted drop reasons, whether the agent still answers a ping, and whether its peers still
list it. Attacks with a bound on silence also have a bystander, which pings the agent every 20 ms and measures the longest time
without an answer. Prints a line for each attack with the measured values. Exits with 1 if a promise was broken.

--counts lets only counts and conditions decide, so that the result holds on a busy machine and with sanitizers. It has no bound on
memory, address space, CPU time or silence, sends less where the amount only serves to measure those, and gives the agents longer
timeouts. The groups healing and million have no such mode.

--program go-peer attacks Go nodes instead, for comparison; some attacks make no sense for them, and many promises do not hold.
--address-space limits the memory of each agent; 0 does not, and Go nodes are never limited, because they reserve more than they
use. The factors are for builds with sanitizers, which need more memory and time. --impossible sets a bound that cannot be met. Every attack must then fail the check,
which shows that the check works.
"""
import argparse
import collections
import dataclasses
import pathlib
import resource
import sys
import tempfile
import time

import attacks
import bystander
import live
import streams
import wire

MIB = 1 << 20
WAITED_MAX = 60  # seconds without a core that do not count when an attack should be over
MEASURED = ("peak", "kept", "cpu", "silence")  # the bounds that --counts does not have


class Silent(live.Failed):
    """The victim did not answer pings for too long."""


@dataclasses.dataclass
class Costs:
    peak: int
    grown: int
    descriptors: int
    cpu: float
    drops: collections.Counter
    silence: float  # seconds
    waited: float  # seconds of the silence in which it waited for a core
    log: int
    output: int
    suspicions: int  # of the victim, by its peers
    deaths: int  # the same

    def __str__(self):
        drops = " ".join(f"{reason}+{count}" for reason, count in sorted(self.drops.items()) if count)
        return (f"peak +{self.peak / MIB:.1f} MiB, then +{self.grown / MIB:.1f}; {self.descriptors:+d} descriptors; "
                f"cpu {self.cpu:.2f} s; silent {1000 * (self.silence - self.waited):.0f} ms (and {1000 * self.waited:.0f} ms "
                f"without a core); log {self.log / MIB:.2f} MiB; output {self.output / MIB:.2f} MiB; "
                f"{self.suspicions} suspicions, {self.deaths} deaths; {drops or 'no drops'}")


def count_of(drops, reasons):
    return sum(drops[reason] for reason in reasons.split("|"))


def check(attack, cluster, costs, failures_before, options):
    """Checks every promise about one attack and raises Failed for the first broken one."""
    bounds = {"peak": ("peak memory, MiB", costs.peak / MIB, attack.peak_mib * options.memory_factor),
              "kept": ("memory kept, MiB", costs.grown / MIB, attack.kept_mib * options.memory_factor),
              "descriptors": ("descriptors kept", costs.descriptors, attack.descriptors),
              "cpu": ("CPU seconds", costs.cpu, attack.cpu * options.cpu_factor),
              "silence": ("seconds without an answer to pings", costs.silence - costs.waited,
                          (attack.silence or 0) * options.cpu_factor),
              "log": ("log, MiB", costs.log / MIB, attack.log_mib),
              "output": ("standard output, MiB", costs.output / MIB, attack.output_mib)}
    for name, (what, seen, bound) in bounds.items():
        if options.counts and name in MEASURED:
            continue
        if options.impossible == name:
            bound = -1000
        if seen > bound:
            raise (Silent if name == "silence" else live.Failed)(f"{what}: {seen:.2f}, the bound is {bound:.2f}")
    drops = {"operation_canceled": 1} if options.impossible == "drops" else attack.drops
    for reason, count in drops.items():
        if (seen := count_of(costs.drops, reason)) < count:
            raise live.Failed(f"drops of {reason}: {seen}, expected at least {count}")
    for agent in cluster.agents:
        failures = agent.failures[failures_before.get(agent.name, 0):]
        if attack.has_strangers:
            failures = [name for name in failures if name in cluster.names]
        if failed := [name for name in failures if name not in attack.may_fail]:
            raise live.Failed(f"{agent.name} declared {failed} failed")


def check_place(cluster, attack, sealed, options):
    """The victim answers pings and all agents list it. A victim with a key answers only members, so
    the lists must do."""
    if options.impossible == "place":
        names = cluster.names + ("nobody",)
        if not live.becomes_true(lambda: all(agent.sees(names) for agent in cluster.agents), 0.5):
            raise live.Failed("not all see nobody, too")
    if not sealed:
        live.wait_until("it answers a ping", cluster.victim.answers_ping)
    live.wait_until("all see all again", lambda: cluster.is_whole(attack.has_strangers))


class Meter:
    """Measures what the victim uses and does from now on."""

    def __init__(self, cluster):
        self.cluster, self.victim = cluster, cluster.victim
        self.drops, self.opinions = self.victim.drops(), self.opinions_now()
        self.before = self.used()
        self.victim.forget_peak()

    def used(self):
        victim = self.victim
        return {"grown": victim.rss(), "descriptors": victim.descriptors(), "cpu": victim.cpu(), "log": victim.log_bytes(),
                "output": victim.written}

    def opinions_now(self):
        """Returns how often the victim was suspected and declared dead."""
        return (sum(agent.events["suspect", "victim"] for agent in self.cluster.agents),
                sum(agent.failures.count("victim") for agent in self.cluster.agents))

    def has_drops(self, attack: attacks.Attack) -> bool:
        drops = self.victim.drops() - self.drops
        return all(count_of(drops, reason) >= count for reason, count in attack.drops.items())

    def costs(self, silence=0, waited=0):
        more = {name: now - self.before[name] for name, now in self.used().items()}
        suspicions, deaths = (now - before for now, before in zip(self.opinions_now(), self.opinions))
        return Costs(peak=self.victim.peak_rss() - self.before["grown"], drops=self.victim.drops() - self.drops, silence=silence,
                     waited=waited, suspicions=suspicions, deaths=deaths, **more)


def settle(attack, meter, options):
    """Waits until the costs have fallen to what the attack may cost, but not for ever. The victim
    reads input at once but updates its counters later, and closes streams when they time out."""
    def has_settled():
        costs = meter.costs()
        return (meter.has_drops(attack)
                and costs.descriptors <= attack.descriptors and costs.grown <= attack.kept_mib * options.memory_factor * MIB
                and (not attack.silence or meter.victim.is_idle()))
    pid, started = meter.victim.process.pid, time.monotonic()
    waits = live.waited_for_core(pid)
    limit = attack.settles * (options.cpu_factor if attack.silence else 1)
    while not has_settled():
        waited = min(live.waited_for_core(pid) - waits, WAITED_MAX)
        if time.monotonic() - started - waited > limit:
            break
        time.sleep(0.05)


def act(attack, context, meter, options):
    """Attacks, and returns the costs and a remark."""
    if options.counts:
        context.has_drops = lambda: meter.has_drops(attack)
        remark = attack.act(context)
        meter.victim.next_stats()
        live.becomes_true(lambda: meter.has_drops(attack) and meter.costs().descriptors <= attack.descriptors, live.HANG)
        return meter.costs(), remark
    if not attack.silence:
        remark = attack.act(context)
        settle(attack, meter, options)
        return meter.costs(), remark
    ping = context.sealed_message("ping", "--seq-no", "1", "--node", "victim") if context.sealed else wire.ping(1, "victim")
    with bystander.Bystander(meter.victim, ping) as watching:
        remark = attack.act(context)
        settle(attack, meter, options)
        return meter.costs(*watching.longest_silence()), remark


def run(attack, cluster, context, options):
    failures_before = {agent.name: len(agent.failures) for agent in cluster.agents}
    started = time.monotonic()
    costs, remark = act(attack, context, Meter(cluster), options)
    print(f"        {attack.name}: {costs}; {time.monotonic() - started:.1f} s{'; ' + remark if remark else ''}", flush=True)
    attack.finish(context)
    check(attack, cluster, costs, failures_before, options)
    check_place(cluster, attack, context.sealed, options)


def run_together(attacks_of_one, group, options, folder):
    """Runs these attacks in a new cluster and returns the broken promises."""
    # A folder of its own: a node would read the snapshot of an earlier cluster.
    folder = tempfile.mkdtemp(dir=folder)
    problems = []
    arguments = group.arguments + (["--encrypt", wire.KEY] if group.sealed else [])
    if options.counts:
        at = arguments.index("--profile") if "--profile" in arguments else len(arguments)
        arguments[at:at + 2] = ["--profile", group.counts_profile]
    if options.program == "memberlist-agent":
        # As in Go. The attacks forge small incarnations, which an agent would ignore as old.
        arguments += ["--incarnation", "1"]
    has_limit = not options.counts and options.address_space and options.program == "memberlist-agent"
    limits = group.limits + ([f"--as={options.address_space * MIB}"] if has_limit else [])
    cluster = live.Cluster(options.bin / options.program, folder, *arguments, limits=limits)
    try:
        context = attacks.Context(cluster, options.bin, group.sealed)
        for attack in attacks_of_one:
            try:
                attack.prepare(context)
                run(attack, cluster, context, options)
                print(f"ok      {attack.name}", flush=True)
            except (live.Failed, OSError) as problem:
                problems.append(problem)
                print(f"FAILED  {attack.name}: {problem}", flush=True)
        for agent in cluster.agents:
            if agent.process.poll() is not None:
                problems.append(live.Failed(f"{agent.name} ended by itself"))
                print(f"FAILED  {problems[-1]}: {agent.log_end()}")
    finally:
        cluster.stop()
    return problems


def run_steadily(attacks_of_one, group, options, folder):
    """Repeats the attacks once if the only problems were unanswered pings or a port that was taken. A
    busy machine can cause both; a step that is really too slow fails again."""
    problems = run_together(attacks_of_one, group, options, folder)
    if problems and not options.impossible and all(isinstance(problem, (Silent, live.PortTaken)) for problem in problems):
        print("once more, because other programs can cause this", flush=True)
        problems = run_together(attacks_of_one, group, options, folder)
    return len(problems)


def run_group(options, folder):
    group = attacks.GROUPS[options.group]
    chosen = [attack for attack in group.attacks if options.attack in attack.name]
    alone = [attack for attack in chosen if group.own_clusters or attack.own_cluster]
    together = [attack for attack in chosen if attack not in alone]
    clusters = ([together] if together else []) + [[attack] for attack in alone]
    failures = sum(run_steadily(some, group, options, folder) for some in clusters)
    if options.impossible:
        print(f"{failures} of {len(chosen)} attacks failed, and all should")
        return 0 if failures >= len(chosen) else 1
    return 1 if failures else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--group", choices=sorted(attacks.GROUPS), required=True)
    parser.add_argument("--counts", action="store_true", help="no bounds on memory and time")
    parser.add_argument("--attack", default="", help="only those with this text in their name")
    parser.add_argument("--program", default="memberlist-agent")
    parser.add_argument("--address-space", type=int, default=attacks.ADDRESS_SPACE)
    parser.add_argument("--memory-factor", type=float, default=1)
    parser.add_argument("--cpu-factor", type=float, default=1)
    parser.add_argument("--impossible", choices=("peak", "kept", "descriptors", "cpu", "silence", "log", "output", "drops",
                                                 "place"))
    options = parser.parse_args()
    if options.counts and not attacks.GROUPS[options.group].counts_profile:
        parser.error(f"the group {options.group} has no mode --counts")
    if options.counts and options.impossible in MEASURED:
        parser.error(f"--counts has no bound on {options.impossible}")
    live.counts_only = options.counts
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = streams.IDLE_CONNECTIONS + 200
    if soft < wanted and (hard == resource.RLIM_INFINITY or hard >= wanted):
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
    with tempfile.TemporaryDirectory(prefix="hostile.") as folder:
        sys.exit(run_group(options, folder))


if __name__ == "__main__":
    main()
