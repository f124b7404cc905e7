#!/usr/bin/python3 -B
"""scale_page.py [--check]: writes docs/scale.md from docs/scale.json, which scripts/sim scale measures. --check only compares."""
import json
import pathlib
import sys

DOCS = pathlib.Path(__file__).parents[2] / "docs"
FIGURES, PAGE = DOCS / "scale.json", DOCS / "scale.md"
ORDER = ("quiet", "churn", "crashes", "split", "start", "restart", "long-split", "replace", "crash-loop", "accuser", "keys")
PROFILES = {"lan": "LAN", "wan": "WAN", "local": "Local"}

TEXT = """# Large clusters

`scripts/sim scale` generated this page. The clusters are simulated with LAN settings, on virtual time ([src/sim](../src/sim/README.md)), and
the nodes run the same code as in production. Packets take a millisecond, and none are lost unless a run says so.

Measured {origins}.

## What to expect of a cluster

`sim-run --size N --profile lan|wan|local` prints this table for any number of nodes. The figures come from formulas, and
`tests/sim/sizing_test.cpp` compares them with simulated clusters. They assume members without metadata; metadata would enlarge the push/pulls
(full state exchanges) and the member table. Traffic is what a node sends while nothing happens, without the headers of UDP, TCP and IP; it
receives as much.

{sizing}

- **Declared dead:** the average time from a crash until the first node declares the member dead.
- **All know:** the time that this news, like any other, then takes to reach all nodes.
- **Table:** the memory that each node needs for its list of members.

![By number of nodes: the bytes that each node sends per second, and the seconds until all nodes know about a crash](scale-sizing.svg)

## How clusters recover from faults

Each run disturbs a cluster. Afterwards, the nodes have to agree again within a bound: every node must list exactly the running nodes, all as
alive. False deaths are allowed only in runs that split the network or that start or restart many nodes at once, and a few in the run
`accuser` (see below). Each node uses three of the first sixteen nodes as its seeds. Those sixteen are disturbed only in runs that affect all
nodes. To repeat a single run, use `scripts/sim scale --run NAME --nodes N`.

{events}

A figure in bold is a failure: the nodes agreed too late, or there were more false deaths than the run allows. "False deaths" counts how often
a node declared a running member dead. "Processor time" is what it took to simulate the run.

**Lean runs.** Simulating 10,000 nodes that all have news about each other would take more than 30 GB, judging by the run with 5,000. At that
size, `start` and `split` therefore use `--lean`: compression is off, and each node keeps at most 512 queued broadcasts and 128 lost members.
The rows for 1,000 nodes show what difference that makes.

**The partition of 10,000 nodes misses its bound.** Of these nodes, 9,963 agreed within 34 seconds after the partition ended, and all but two
within 48 seconds. These two needed 4.2 minutes. Nodes make extra push/pulls only while their gossip has a backlog, and a lean queue is soon
empty. We think that the two then had to wait for their regular push/pull, which comes every five minutes at this size. This run also predates
a change: nodes with a backlog now make an occasional extra push/pull even if they seem to have caught up. That cut the time for `long-split`
with 3,000 nodes from 63 to 22 seconds.

With 3,000 nodes, we ran only `long-split`, because it is harder than `split`. Each row is a single run.

In the run `accuser`, a few false deaths are a matter of chance. Each node passes a message on L times, to random nodes, so the message misses
any one node with a chance of e^-L; L is 12 for 100 to 999 nodes, and 16 for 1,000 to 9,999. In a cluster of 300, the accuser makes 300 nodes
suspect 300 members, six times. Each of these 540,000 suspicions needs a refutation. We expect 540,000 × e^-12 = 3.3 refutations to be missed,
so the run allows four false deaths. Nobody confirms these suspicions, so a node that misses a refutation has about a minute to hear of it
some other way. That holds for clusters of C++ nodes. A Go node that finds a suspect in a push/pull accuses it, too, which shortens the
suspicion on all nodes. When our nodes did the same, the accuser caused six false deaths in a cluster of 1,000.

The runs:

{details}

## What simulating them costs

Each cluster starts with all nodes listing each other, and runs undisturbed until each node has made one push/pull. That takes 90 seconds of
virtual time with 100 nodes, and five minutes with 10,000. The table shows what one minute of virtual time costs on average, on one core. It
lists processor time, because the time on the clock depends on what else the machine does. The goal is to simulate a minute of 10,000 nodes
in less than five minutes and with less than 16 GB.

{cost}

![By number of nodes: the time and memory that the simulation takes](scale-cost.svg)
"""


def load():
    return json.loads(FIGURES.read_text()) if FIGURES.exists() else {"runs": [], "sizing": []}


def save(figures):
    """Replaces the figures and the page. A row per line, so that a diff shows what has changed."""
    figures["runs"].sort(key=key)
    lists = ('"%s": [\n%s\n]' % (name, ",\n".join(map(json.dumps, rows))) for name, rows in figures.items())
    FIGURES.write_text("{" + ",\n".join(lists) + "}\n")
    PAGE.write_text(text(figures))


def key(row):
    return ORDER.index(row["run"]), row["nodes"], row.get("is_lean", False)


def title(row):
    return row["run"] + (" (lean)" if row.get("is_lean") else "")


# --- numbers in words -----------------------------------------------------------------------------

def seconds(value):
    if value >= 120:
        return f"{value / 60:.1f}".removesuffix(".0") + " min"
    return f"{value:.1f} s" if value < 10 else f"{value:.0f} s"


def size(value):
    for unit in ("B", "KB", "MB"):
        if value < 1_000:
            return f"{value:.0f} {unit}" if value >= 10 or unit == "B" else f"{value:.1f} {unit}"
        value /= 1_000
    return f"{value:.1f} GB"


def table(head, rows):
    alignments = ["---" if name.startswith("<") else "---:" for name in head]
    lines = [[name.removeprefix("<") for name in head], alignments, *rows]
    return "\n".join("| " + " | ".join(line) + " |" for line in lines)


def sentence(row):
    """For the terminal."""
    text = f"{title(row)}, {row['nodes']:,} nodes: "
    if "stopped" in row:
        return text + f"STOPPED, because {row['stopped']}"
    agreed = "did not agree" if row["settled"] is None else f"agreed after {seconds(row['settled'])}"
    return text + (f"{'within its bound' if row['is_met'] else 'OUT OF ITS BOUND'}; {agreed} (bound {row['bound']:.0f} s), "
                   f"{row['false_deaths']:,} false deaths; took {row['processor_seconds']:.1f} s, {size(row['memory_bytes'])}")


def exceeds(count, count_max):
    """None: there is no limit."""
    return count_max is not None and count > count_max


def marked(text, is_bad):
    return f"**{text}**" if is_bad else text


# --- the parts of the page ------------------------------------------------------------------------

def origins(runs):
    """When and where the rows were measured. They may be of different days."""
    rows = {}
    for row in runs:
        rows.setdefault("on {date} at commit {commit}, {build} build: {machine}".format(**row), []).append(f"{title(row)} {row['nodes']:,}")
    if len(rows) < 2:
        return "".join(rows) or "never"
    return "at different times:\n\n" + "\n".join(f"- {origin} ({', '.join(names)})" for origin, names in rows.items())


def sizing_table(rows):
    head = ("<Timing", "Nodes", "Traffic per second", "of which push/pulls", "Push/pull every", "Declared dead", "All know", "Table")
    return table(head, [(PROFILES[row["profile"]], f"{row['nodes']:,}", size(row["probe_bytes"] + row["exchange_bytes"]), size(row["exchange_bytes"]),
                         seconds(row["exchange_interval"]), seconds(row["detection"]), seconds(row["spread"]), size(row["table_bytes"])) for row in rows])


def events_table(runs):
    def cells(row):
        if "stopped" in row:
            return title(row), f"{row['nodes']:,}", "", f"stopped: {row['stopped']}", "", "", "", ""
        settled = row["settled"]
        return (title(row), f"{row['nodes']:,}", seconds(row["bound"]),
                marked("never", True) if settled is None else marked(seconds(settled), settled > row["bound"]),
                marked(f"{row['false_deaths']:,}", exceeds(row["false_deaths"], row["false_deaths_max"])),
                size(row["bytes"] / row["nodes"]), seconds(row["processor_seconds"]), size(row["memory_bytes"]))
    head = ("<Run", "Nodes", "Bound", "Agreed after", "False deaths", "Sent per node", "Processor time", "Memory")
    return table(head, [cells(row) for row in runs if row["run"] != "quiet"])


def details(runs):
    what = {row["run"]: row["what"] for row in runs if "what" in row and row["run"] != "quiet"}
    return "\n".join(f"- **{name}:** {text}" for name, text in what.items())


def quiet(runs):
    return [row for row in runs if row["run"] == "quiet" and "stopped" not in row]


def per_minute(row):
    """Processor time for a minute of virtual time."""
    return row["processor_seconds"] / row["virtual_seconds"] * 60


def cost_table(runs):
    head = ("Nodes", "Processor time per quiet minute", "Events per second", "Memory", "Memory per node")
    return table(head, [(f"{row['nodes']:,}", seconds(per_minute(row)), f"{row['events_per_second']:,}", size(row["memory_bytes"]),
                         size(row["memory_bytes"] / row["nodes"])) for row in quiet(runs)])


def text(figures):
    runs = figures["runs"]
    return TEXT.format(origins=origins(runs), sizing=sizing_table(figures["sizing"]), events=events_table(runs), details=details(runs),
                       cost=cost_table(runs))


def plot(figures):
    sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench" / "report"))
    import files
    pyplot = files.pyplot()
    for name, draw in (("scale-sizing", draw_sizing), ("scale-cost", draw_cost)):
        figure, axes = pyplot.subplots(1, 2, figsize=(9, 3.2))
        draw(figures, *axes)
        for plot in axes:
            plot.set(xscale="log", xlabel="nodes")
            plot.legend()
        figure.tight_layout()
        files.save_plot(figure, name)


def draw_sizing(figures, traffic, detection):
    for profile, name in PROFILES.items():
        rows = [row for row in figures["sizing"] if row["profile"] == profile]
        nodes = [row["nodes"] for row in rows]
        traffic.plot(nodes, [row["probe_bytes"] + row["exchange_bytes"] for row in rows], "o-", label=name)
        detection.plot(nodes, [row["detection"] + row["spread"] for row in rows], "o-", label=name)
    traffic.set(yscale="log", ylabel="bytes that a node sends per second")
    detection.set(ylim=0, ylabel="seconds until all know of a crash")


def draw_cost(figures, time, memory):
    rows = quiet(figures["runs"])
    nodes = [row["nodes"] for row in rows]
    for plot, name, values, goal in ((time, "processor seconds per quiet minute", [per_minute(row) for row in rows], 300),
                                     (memory, "GB", [row["memory_bytes"] / 1e9 for row in rows], 16)):
        plot.plot(nodes, values, "o-", label="measured")
        plot.plot([10_000], [goal], "v", color="gray", label="goal")
        plot.set(yscale="log", ylabel=name)


def main():
    figures = load()
    if sys.argv[1:] != ["--check"]:
        PAGE.write_text(text(figures))
        plot(figures)
    elif PAGE.read_text() != text(figures):
        print("docs/scale.md does not show the figures in docs/scale.json; run tests/sim/scale_page.py")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
