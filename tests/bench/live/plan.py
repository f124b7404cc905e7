"""How much is measured, and the form of the results."""
import dataclasses
import pathlib
import statistics


@dataclasses.dataclass(frozen=True)
class Plan:
    profile: str = "lan"  # the timings of all nodes
    rounds: int = 5  # of packets, C++ and Go in turn
    ping_rounds: int = 11
    round_ms: int = 500
    rest: tuple = (10, 20, 5)  # nodes of each kind, seconds of a window, windows
    # Members, and seconds until the memory is read. Go collects its garbage every 120.
    table: tuple = (10_000, 150)
    crowd: int = 1_000  # members in the table of a node that is flooded
    requests_seconds: float = 15
    requests_long_seconds: float = 300
    starts: int = 31
    # Of idle clusters, each with the seconds to watch it.
    sizes: tuple = ((10, 20), (30, 60), (100, 20), (300, 15), (1_000, 15))
    changing: int = 100  # nodes in the cluster that some join and others leave
    changes: int = 4  # of each kind
    pause: float = 1  # seconds between two changes
    changes_seconds: int = 35  # from the first change; traffic is measured that long
    many: int = 2_000
    many_seconds: int = 180
    steps_runs: int = 3
    steps_members: int = 100_000
    tables: tuple = (20, 10_000, 21, 5)  # nodes, entries, changes, newcomers
    steady_writes: tuple = (50, 15)  # nodes, seconds at each rate
    push_pull_seconds: float = 30
    detection: tuple = (5, 100, 11)  # nodes of a small and a large cluster, kills per median
    detection_idle_seconds: float = 6  # after clusters have started
    lost_hosts: tuple = (8, 100, 7)  # nodes of a small and a large cluster, losses per median
    seed: tuple = (5_000, 200, 3)  # members, simultaneous joins, rounds
    reliable_batches: int = 12
    payloads: tuple = (11, 0.12)  # rounds, seconds of processor time in each
    payload_rows: str = ""  # a pattern for the names of those that are measured
    service_calls: int = 90  # by each member between two restarts
    guest_members: int = 5_000
    guest_seconds: int = 150  # Go collects its garbage at least every 120
    settle_seconds: float = 1  # that still count after a join, or after failures
    opening_members: tuple = (160, 32)  # of a large and a small cluster that opens a table
    watched_entries: tuple = (100_000, 1_000)  # of a large and a small table
    listed_members: int = 10_000
    captured_frames: int = 60_000


# Only shows that everything works. In so small a cluster, gossip reaches all nodes at once.
QUICK = Plan(profile="local", rounds=1, round_ms=100, crowd=10, starts=1, sizes=((3, 0.3),), changing=3, changes=1, pause=0.2,
             changes_seconds=1, many=4, many_seconds=0.2, steps_runs=1, steps_members=20_000, ping_rounds=1, rest=(3, 0.3, 1),
             table=(10, 0), requests_seconds=0.5, requests_long_seconds=0.5, tables=(3, 100, 1, 1), push_pull_seconds=0.3,
             detection=(3, 4, 1), detection_idle_seconds=0.5, seed=(100, 5, 1), reliable_batches=1, lost_hosts=(3, 4, 1),
             steady_writes=(3, 1), payloads=(1, 0.002), service_calls=9, guest_members=50, guest_seconds=2,
             settle_seconds=0.1, opening_members=(4, 2), watched_entries=(100, 10), listed_members=50, captured_frames=100)


@dataclasses.dataclass(frozen=True)
class Bench:
    """What each row needs."""
    plan: Plan
    programs: pathlib.Path
    folder: pathlib.Path  # for files of the nodes
    release: list[str] | None = None  # a version, and its build of live_payloads

    @property
    def errors(self):
        """What the nodes have logged."""
        return self.folder / "errors.log"


def figure(unit, values):
    median, low, high = (float(f"{value:.4g}") for value in (statistics.median(values), min(values), max(values)))
    return {"unit": unit, "count": len(values), "median": median, "min": low, "max": high}
