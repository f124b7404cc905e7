"""The section on single operations and memory, which bench.py measures."""
import statistics

import files

# These rows are in docs/performance.md, all others in docs/internals/benchmarks.md.
MAIN_ROWS = ("ping answered", "ping answered, AES-256", "20 alives, known", "push/pull, decode", "push/pull, merge new")
SPEED = """\
`scripts/bench --pairs {pairs}` gives both libraries the same input, in turns on one core. These are medians of CPU time without sockets, and of
the ratios, with their range. "20 alives" is a packet with news about 20 of 1,000 members; a push/pull has 10,000 members with 64 bytes of
metadata. [benchmarks.md](internals/benchmarks.md) has the other operations.

{rows}
"""
MEMORY = """\
`scripts/bench --memory` measures the resident memory (RSS) of four programs, 20 seconds after they have learned of the members. A bare node
only creates a node and counts its members (`tests/bench/plain_node.cpp` and `interop/plain-peer`). The agents are `memberlist-agent --serf`
and `serf agent`. Each member has 64 bytes of metadata, which are five tags, and compression is off. The script checks that each program
knows all members.

{rows}

Without members, most of the memory is shared program code. Each figure is a single run. Go's figures vary widely, because they depend on
when it has last collected its garbage. Our bare node raises `limits.members_bytes` to 32 MiB, because the default has room for only 94,000
such members. Our Serf node has room for 46,000, so the last row has no agents.

![Memory by number of members](benchmarks-memory.svg)
"""
# The programs of speed/memory.py, with their colors and lines in the plot.
MEMORY_COLUMNS = (("bare node, C++", "#4477aa", "o-"), ("bare node, Go", "#cc6677", "o-"),
                  ("Serf agent, C++", "#4477aa", "s--"), ("Serf agent, Go", "#cc6677", "s--"))
REFERENCE = """\
## Single operations

{rows}

![Go's CPU time divided by ours, for each operation](../benchmarks-speed.svg)

Sealing reaches {seal} of the speed of OpenSSL alone, and opening {open}. The rest goes into framing, random nonces and keeping OpenSSL's
errors from the application.
"""


def origins(results: dict) -> list[tuple[str, dict]]:
    return [("speed of single operations", results["circumstances"]), ("resident memory", results["memory_circumstances"])]


def summary(results: dict) -> dict[str, str]:
    rows = {name: results["rows"][name] for name in MAIN_ROWS}
    return {"speed": SPEED.format(pairs=len(rows[MAIN_ROWS[0]]), rows=table(rows)), "memory": MEMORY.format(rows=memory_table(results["memory"]))}


def reference(results: dict) -> str:
    rows = {name: pairs for name, pairs in results["rows"].items() if name not in MAIN_ROWS}
    return REFERENCE.format(rows=table(rows), **beside_openssl(results["beside_openssl"]))


def beside_openssl(rows):
    """How close sealing and opening come to the speed of OpenSSL alone."""
    shares = [statistics.median(alone / ours for ours, alone in pairs) for pairs in rows.values()]
    return {name: f"{100 * share:.0f} %" for name, share in zip(("seal", "open"), shares)}


def duration(nanoseconds):
    for limit, unit, factor in ((1e4, "ns", 1), (1e7, "µs", 1e3)):
        if nanoseconds < limit:
            return f"{nanoseconds / factor:.0f} {unit}"
    return f"{nanoseconds / 1e6:.1f} ms"


def ratios(pairs):
    return [go[0] / cpp[0] for cpp, go in pairs]


def table(rows):
    lines = ["| Operation | C++ | Go | Times as fast | Allocations, C++/Go |", "|---|---:|---:|---:|---:|"]
    for name, pairs in rows.items():
        cpp, go = (statistics.median(pair[side][0] for pair in pairs) for side in (0, 1))
        allocations = "/".join(f"{statistics.median(pair[side][1] for pair in pairs):,.0f}" for side in (0, 1))
        spread = ratios(pairs)
        lines.append(f"| {name} | {duration(cpp)} | {duration(go)} | **{statistics.median(spread):.1f}** ({min(spread):.1f}–{max(spread):.1f}) | "
                     f"{allocations} |")
    return "\n".join(lines)


def memory_table(memory):
    lines = [f"| Other members | {' | '.join(label for label, *_ in MEMORY_COLUMNS)} |", "|---:|" + "---:|" * len(MEMORY_COLUMNS)]
    for members, sizes in memory.items():
        cells = [f"{size:.1f} MB" for size in sizes] + [""] * (len(MEMORY_COLUMNS) - len(sizes))
        lines.append(f"| {int(members):,} | {' | '.join(cells)} |")
    return "\n".join(lines)


def plot(results):
    pyplot = files.pyplot()
    names = list(results["rows"])[::-1]
    figure, axes = pyplot.subplots(figsize=(8, 8))
    axes.barh(names, [statistics.median(ratios(results["rows"][name])) for name in names], color="#4477aa")
    axes.axvline(1, color="black", linewidth=0.8)
    axes.set(xscale="log", xlabel="Go's processor time divided by ours")
    files.save_plot(figure, "benchmarks-speed")
    figure, axes = pyplot.subplots(figsize=(6, 3.5))
    for side, (label, color, line) in enumerate(MEMORY_COLUMNS):
        points = {max(1, int(count)): sizes[side] for count, sizes in results["memory"].items() if side < len(sizes)}
        axes.plot(list(points), list(points.values()), line, label=label, color=color)
    axes.set(xscale="log", yscale="log", xlabel="members", ylabel="MB")
    axes.legend()
    files.save_plot(figure, "benchmarks-memory")
