"""What the kernel knows about processes and the network."""
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Iterator


def cpu_seconds(pid):
    """The processor time of a process, including threads that have ended. The number of its clock
    is what clock_getcpuclockid() returns."""
    return time.clock_gettime(~pid << 3 | 2)


def cpu_seconds_by_thread(pid: int) -> dict[int, float]:
    return {int(thread.name): int((thread / "schedstat").read_text().split()[0]) / 1e9
            for thread in pathlib.Path(f"/proc/{pid}/task").iterdir()}


def shared_memory_mb(pid):
    """The memory of a process (PSS). Pages that several processes share are divided among them."""
    return memory_mb(pid, "Pss")


def private_memory_mb(pid):
    return memory_mb(pid, "Anonymous")


def memory_mb(pid, kind):
    text = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text()
    return int(re.search(rf"^{kind}: +(\d+)", text, re.MULTILINE)[1]) * 1024 / 1e6


def available_memory_mb() -> float:
    return int(re.findall(r"MemAvailable: +(\d+)", pathlib.Path("/proc/meminfo").read_text())[0]) * 1024 / 1e6


def wake_ups(pid):
    """How often the threads of a process have waited."""
    return sum(int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", status.read_text(), re.MULTILINE)[1])
               for status in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))


def sent_packets():
    return loopback_counters()[9]


def sent_bytes():
    """Includes IP headers."""
    return loopback_counters()[8]


def loopback_counters():
    return [int(number) for number in re.search(r"^ *lo:(.*)", pathlib.Path("/proc/net/dev").read_text(), re.MULTILINE)[1].split()]


@contextlib.contextmanager
def without_port_reuse() -> Iterator[int]:
    """Makes the ports of closed connections wait on loopback, as on other networks. That takes a
    namespace of our own, so it yields the value of tcp_tw_reuse that is in effect."""
    setting = pathlib.Path("/proc/sys/net/ipv4/tcp_tw_reuse")
    with contextlib.ExitStack() as stack:
        if "OWN_NETWORK" in os.environ and os.access(setting, os.W_OK):
            stack.callback(setting.write_text, setting.read_text())
            setting.write_text("0")
        else:
            print("cannot set tcp_tw_reuse to 0, so a waste of ports may not show", file=sys.stderr)
        yield int(setting.read_text())


def use_own_network():
    """Restarts this program in a network namespace. Its loopback interface counts only our packets,
    and all its ports are free."""
    if "OWN_NETWORK" in os.environ:
        return
    enter = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
    if subprocess.run([*enter, "true"], stderr=subprocess.DEVNULL).returncode != 0:
        print("cannot create a network namespace, so the traffic of other programs counts, too", file=sys.stderr)
        return
    os.environ["OWN_NETWORK"] = "yes"
    os.execvp(enter[0], [*enter, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", *sys.argv])
