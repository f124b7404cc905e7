"""The section on running nodes, which `scripts/bench --live` measures."""
import files

PROGRAMS = ("C++", "Go")
COLUMNS = (*PROGRAMS, "mixed", "foca", "al8n", "echo")
# What a line of the table is about, and where its figures are. The numbers of nodes are those of
# the full Plan (bench/live/plan.py).
PEER_LINES = (
    ("10 idle nodes: CPU time per node and minute", "rest/cpu"),
    ("10 idle nodes: wake-ups per node and second", "rest/wake-ups"),
    ("10 idle nodes: memory per node", "rest/memory"),
    ("CPU time per ping, one in flight", "lone ping"),
    ("CPU time per ping, 128 in flight", "ping"),
    ("the same with AES-256", "ping, AES-256"),
    ("private memory, 150 s after learning of 10,000 members", "table"),
)
MAIN_LINES = (
    ("flooded with messages of 200 bytes: share received", "plain/received"),
    ("100 nodes: until all know of a join", "join"),
    ("100 nodes: until all know of a leave", "leave"),
    ("100 nodes: until all know of a crash", "failed"),
    ("100 nodes: bytes sent per node and second meanwhile", "bytes"),
)
OTHER_LINES = (
    ("flood: CPU time per message", "plain/cpu"),
    ("flood with AES-256: share received", "AES-256/received"),
    ("flood with AES-256: CPU time per message", "AES-256/cpu"),
    ("flood with 1,000 members: share received", "1,000 members/received"),
    ("flood with 1,000 members: CPU time per message", "1,000 members/cpu"),
    ("from the program's start until it has joined", "start"),
    ("2,000 nodes that start together: time observed, less than 180 s if memory runs short", "many/seconds"),
    ("2,000 nodes: memory of all by then", "many/memory"),
    ("2,000 nodes: members that each lists, on average", "many/listed"),
    ("2,000 nodes: nodes that list all others by then", "many/informed"),
    ("2,000 nodes: false suspicions until then", "many/suspicions"),
    ("100,000 changing members: longest step", "step"),
)
SUMMARY = """\
`scripts/bench --live` runs real processes on loopback, with LAN settings. These are medians; CPU time includes the kernel's, and memory is
the PSS unless it says private. foca and al8n's memberlist are Rust crates, in [minimal programs](../interop/README.md#rust-peers); the echo
only answers packets. The idle clusters run at the same time, and the programs answer pings in turns. The last row is a single run, with 64
bytes of metadata and no compression. foca's program reads one packet per system call, and ours reads batches. The time per ping varies by up
to a factor of two between turns.

{peers}

A mixed cluster is half Go:

{table}

The times for 100 nodes are medians of four changes; those for a crash vary by seconds. C++ nodes send up to four bytes more per ping and
ack, because their numbers are unguessable. Go's count from 1, and become as long after 18 hours. That makes about 8 B per second. The bytes
in the table are from one run, and the cause of the remaining difference is unknown.
"""
SIZES = """\

In the idle clusters below, bytes count whole IP packets. From 300 nodes on, push/pulls are so rare that the 15 s of the measurement miss
most of them; [the computed figures](performance.md#scale) include them.

{table}

{stops}![CPU time and traffic by number of nodes](benchmarks-sizes.svg)
"""
REQUESTS = """\

## Requests

`scripts/bench --live --only requests` runs a caller and a responder on loopback, each on one core, with `tcp_tw_reuse={reuse}`. The caller
starts a request whenever one ends, and the replies are random bytes. The C++ nodes use `Config::production()`, an AES-256 key and a timeout
of 5 s. Go uses `net/rpc` on one TLS connection, without timeouts. Each row is a single run on: {machine}.

{rates}

The resident memory (RSS) is read early, after a fifth of the run, and at its end. The C++ responder remembers the requests that came in
packets, so that it handles none twice. Its memory grows until they are 30 s old or count as 32 MiB.

{memory}
"""
REQUEST_RATES = {"duration": "seconds", "requests per second": "rate", "in the slowest fifth of the run": "slowest",
                 "share of the rate with 64 B": "share", "failures": "failed"}
REQUEST_MEMORY = {"caller, early": "caller/early", "caller, at the end": "caller/late",
                  "responder, early": "responder/early", "responder, at the end": "responder/late"}


def origins(results: dict) -> list[dict]:
    return list(results.values())


def summary(results: dict) -> dict[str, str]:
    columns = by_column(results)
    return {"running nodes": SUMMARY.format(peers=table(columns, PEER_LINES), table=table(columns, MAIN_LINES))}


def reference(results: dict) -> str:
    columns = by_column(results)
    text = f"## Running nodes\n\n{table(columns, OTHER_LINES)}\n"
    if measured_sizes(columns):
        stops = "".join(f"{name} was not measured with {columns[name]['stop']}.\n\n" for name in PROGRAMS if "stop" in columns[name])
        text += SIZES.format(table=sizes_table(columns), stops=stops)
    if "requests" in results:
        text += REQUESTS.format(reuse=columns["C++"]["tcp_tw_reuse"], machine=results["requests"]["machine"],
                                rates=requests_table(columns, REQUEST_RATES), memory=requests_table(columns, REQUEST_MEMORY))
    return text


def section(results):
    """All figures, for the terminal."""
    return "\n".join([*summary(results).values(), reference(results)])


def by_column(results):
    """Joins the figures of all rows."""
    columns = {name: {"sizes": {}} for name in COLUMNS}
    for row in results.values():
        for name, figures in row["figures"].items():
            columns[name].update(figures)
    return columns


def shown(figures, path):
    """Returns the median with its unit, or nothing if it was not measured."""
    for part in path.split("/"):
        figures = figures.get(part, {})
    if not figures:
        return ""
    median = figures["median"]
    return f"{f'{median:,.0f}' if median >= 100 else f'{median:.3g}'} {figures['unit']}".strip()


def table(columns, wanted):
    names = [name for name in COLUMNS if any(shown(columns[name], path) for _, path in wanted)]
    lines = [f"| | {' | '.join(names)} |", "|---|" + "---:|" * len(names)]
    for label, path in wanted:
        cells = [shown(columns[name], path) for name in names]
        if any(cells):
            lines.append(f"| {label} | {' | '.join(cells)} |")
    return "\n".join(lines)


def measured_sizes(columns):
    return sorted({int(size) for name in PROGRAMS for size in columns[name]["sizes"]})


def sizes_table(columns):
    lines = ["| nodes | CPU time per node and second, C++ | Go | bytes per node and second, C++ | Go |", "|---:|---:|---:|---:|---:|"]
    for size in measured_sizes(columns):
        cells = [shown(columns[name], f"sizes/{size}/{quantity}") for quantity in ("cpu", "bytes") for name in PROGRAMS]
        lines.append(f"| {size:,} | {' | '.join(cells)} |")
    return "\n".join(lines)


def requests_table(columns: dict, wanted: dict[str, str]) -> str:
    lines = [f"| | open requests | reply | {' | '.join(wanted)} |", "|---|" + "---:|" * (2 + len(wanted))]
    for name in PROGRAMS:
        runs = columns[name]["requests"]
        small_rates = {run["open"]: run["rate"]["median"] for run in runs if run["bytes"] == 64}
        for run in runs:
            share = {"unit": "%", "median": 100 * run["rate"]["median"] / small_rates[run["open"]]}
            cells = [shown(run | {"share": share}, path) for path in wanted.values()]
            lines.append(f"| {name} | {run['open']} | {run['bytes']:,} B | {' | '.join(cells)} |")
    return "\n".join(lines)


def plot(results):
    columns = by_column(results)
    ticks = measured_sizes(columns)
    if not ticks:
        return  # a logarithmic axis needs values
    pyplot = files.pyplot()
    figure, both = pyplot.subplots(1, 2, figsize=(9, 3.5))
    for axes, quantity, label in zip(both, ("cpu", "bytes"), ("CPU time per node and second, µs", "bytes sent per node and second")):
        for name, color in zip(PROGRAMS, ("#4477aa", "#cc6677")):
            sizes = columns[name]["sizes"]
            axes.plot([int(size) for size in sizes], [figures[quantity]["median"] for figures in sizes.values()], "o-", label=name,
                      color=color)
        axes.set(xscale="log", xlabel="nodes", ylabel=label, ylim=(0, None))
        axes.set_xticks(ticks, [f"{size:,}" for size in ticks])
        axes.minorticks_off()
        axes.legend()
    figure.tight_layout()
    files.save_plot(figure, "benchmarks-sizes")
