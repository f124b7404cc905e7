#!/usr/bin/python3 -B
"""scale_page.py [--check]: writes its parts of docs/internals/benchmarks.md and docs/performance.md, from docs/scale.json, which
scripts/sim scale measures. --check only compares."""
import json
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench" / "report"))
import files  # noqa: E402

FIGURES = files.DOCS / "scale.json"
ORDER = ("quiet", "churn", "crashes", "split", "start", "restart", "long-split", "replace", "crash-loop", "accuser", "keys")
PROFILES = {"lan": "LAN", "wan": "WAN", "local": "Local"}

TEXT = """## Large clusters

`scripts/sim scale` [simulates](../../tools/sim/README.md) large clusters, and disturbs them. The nodes have LAN settings, the
network has a delay of a millisecond, and each node has three of the first sixteen nodes as its seeds.
[Performance](../performance.md#scale) has the figures for quiet clusters. These are the disturbances:

{details}

Each row is a single run, at the commit that `docs/scale.json` records for it. "Agreed after" is the time from the end of the disturbance until
every node lists exactly the running nodes and suspects none. "Bound" is the most that the run allows for that. "False deaths" counts how
often a node declared a running member dead, as it must in a partition. A figure in bold is a failure.

{events}

### Limits of these runs

- **No simulated cluster has more than 10,000 nodes.** The simulator holds the member list of every node, so its memory grows with the square
  of their number. The largest run needs 17 GB.
- **Larger clusters recover more slowly when every node has news about all others,** as after a partition or when all start at once. With
  several thousand nodes, allow a minute or two.
- **A member that keeps accusing all others can cause a few false deaths,** so the run `accuser` allows some. Go nodes repeat such
  accusations, which makes false deaths more likely.
"""


def load():
    return json.loads(FIGURES.read_text()) if FIGURES.exists() else {"runs": [], "sizing": []}


def save(figures):
    """Replaces the figures and the page. A row per line, so that a diff shows what has changed."""
    figures["runs"].sort(key=key)
    lists = ('"%s": [\n%s\n]' % (name, ",\n".join(map(json.dumps, rows))) for name, rows in figures.items())
    FIGURES.write_text("{" + ",\n".join(lists) + "}\n")
    for page, content in pages(figures).items():
        page.write_text(content)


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

def sizing_table(rows):
    head = ("<Preset", "Nodes", "Traffic per second", "Declared dead after", "All know after another")
    return table(head, [(PROFILES[row["profile"]], f"{row['nodes']:,}", size(row["probe_bytes"] + row["exchange_bytes"]),
                         seconds(row["detection"]), seconds(row["spread"])) for row in rows])


def events_table(runs):
    def cells(row):
        if "stopped" in row:
            return title(row), f"{row['nodes']:,}", "", f"stopped: {row['stopped']}", "", ""
        settled = row["settled"]
        return (title(row), f"{row['nodes']:,}", seconds(row["bound"]),
                marked("never", True) if settled is None else marked(seconds(settled), settled > row["bound"]),
                marked(f"{row['false_deaths']:,}", exceeds(row["false_deaths"], row["false_deaths_max"])),
                size(row["bytes"] / row["nodes"]))
    head = ("<Run", "Nodes", "Bound", "Agreed after", "False deaths", "Sent per node")
    return table(head, [cells(row) for row in runs])


def details(runs):
    what = {row["run"]: row["what"] for row in runs if "what" in row}
    return "\n".join(f"- **{name}:** {text}" for name, text in what.items())


def pages(figures: dict) -> dict[pathlib.Path, str]:
    runs = figures["runs"]
    section = TEXT.format(events=events_table(runs), details=details(runs))
    return {files.BENCHMARKS: files.page_with(files.BENCHMARKS, {"large clusters": section}),
            files.PERFORMANCE: files.page_with(files.PERFORMANCE, {"sizing": sizing_table(figures["sizing"])})}


def plot(figures):
    figure, axes = files.pyplot().subplots(1, 2, figsize=(9, 3.2))
    draw_sizing(figures, *axes)
    for plot in axes:
        plot.set(xscale="log", xlabel="nodes")
        plot.legend()
    figure.tight_layout()
    files.save_plot(figure, "scale-sizing")


def draw_sizing(figures, traffic, detection):
    for profile, name in PROFILES.items():
        rows = [row for row in figures["sizing"] if row["profile"] == profile]
        nodes = [row["nodes"] for row in rows]
        traffic.plot(nodes, [row["probe_bytes"] + row["exchange_bytes"] for row in rows], "o-", label=name)
        detection.plot(nodes, [row["detection"] + row["spread"] for row in rows], "o-", label=name)
    traffic.set(yscale="log", ylabel="bytes that a node sends per second")
    detection.set(ylim=0, ylabel="seconds until all know of a crash")


def main():
    figures, checks = load(), sys.argv[1:] == ["--check"]
    for page, content in pages(figures).items():
        if not checks:
            page.write_text(content)
        elif page.read_text() != content:
            print(f"docs/{page.relative_to(files.DOCS)} does not show the figures in docs/scale.json; run tests/sim/scale_page.py")
            return 1
    if not checks:
        plot(figures)
    return 0


if __name__ == "__main__":
    sys.exit(main())
