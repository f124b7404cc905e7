"""The section on running nodes, which `scripts/bench --live` measures."""

PROGRAMS = ("C++", "Go")
COLUMNS = (*PROGRAMS, "mixed", "foca", "al8n", "echo", "chitchat")
# What a line of the table is about, and where its figures are. The numbers of nodes are those of
# the full Plan (bench/live/plan.py).
PEER_LINES = (
    ("10 idle nodes: CPU time per node and minute", "rest/cpu"),
    ("10 idle nodes: wake-ups per node and second", "rest/wake-ups"),
    ("CPU time per ping, one in flight", "lone ping"),
    ("CPU time per ping, 128 in flight", "ping"),
    ("the same with AES-256", "ping, AES-256"),
)
MEMORY_LINES = (
    ("10 idle nodes on one host: PSS per node", "rest/memory"),
    ("private memory, 150 s after learning of 10,000 members", "table"),
)
MAIN_LINES = (
    ("flooded with messages of 200 bytes: share received", "plain/received"),
    ("100 nodes: until all know of a join", "join"),
    ("100 nodes: until all know of a leave", "leave"),
    ("100 nodes: until all know of a crash", "failed"),
    ("100 nodes: bytes sent per node and second while members change", "bytes"),
)
OTHER_LINES = (
    ("flood: CPU time per message", "plain/cpu"),
    ("flood with AES-256: share received", "AES-256/received"),
    ("flood with AES-256: CPU time per message", "AES-256/cpu"),
    ("flood with 1,000 members: share received", "1,000 members/received"),
    ("flood with 1,000 members: CPU time per message", "1,000 members/cpu"),
    ("from the program's start until it has joined, median of 31 starts", "start"),
    ("100,000 changing members: longest step", "step"),
)
MANY_LINES = (
    ("members that each node lists at the end, as a rounded average", "many/listed"),
    ("nodes that lack no member at the end", "many/informed"),
    ("false suspicions of all nodes together", "many/suspicions"),
    ("memory (PSS) of all nodes at the end", "many/memory"),
)
SUMMARY = """\
`scripts/bench --live` runs real processes on loopback, with LAN settings. These are medians; CPU time includes the kernel's. foca and
al8n's memberlist are Rust crates, in [minimal programs](../interop/README.md#rust-peers); the echo only answers packets. The idle clusters
run at the same time, for five windows of 20 s, and the programs answer pings in turns. foca's program reads one packet per system call, and
ours reads batches. The time per ping varies by up to a factor of two between turns.

{peers}

A mixed cluster is half Go:

{table}

The times for 100 nodes are medians of four changes, and the bytes are from one run. C++ nodes send up to four bytes more per ping and
ack, because their numbers are unguessable. Go's count from 1, and become as long after 18 hours.
"""
PAYLOADS = """\
`scripts/bench --live --only payloads` measures the CPU time of one operation, at both ends and with the kernel's. **Above a ratio of 1, the
peer is faster.**

{table}

Other programs take these multiples of the peer's time:

{others}

Each end is a process on one core, with the default allocator. The nodes use `own_cluster()` with AES-256, without periodic push/pulls. One
blocking caller sends records of orders over loopback, and compares each reply with its request. `net/rpc` uses one TLS connection, and does
not compress. The TCP echo shows the limit: it only encrypts, with AES-256-GCM on a blocking socket. The Go members have
[our Go package](../interop/go/README.md). The members do not change during the loop. The table is that of a single node, and its values have
32 bytes.

After a warm-up, the programs take {rounds} turns. The figures are medians of the times, and of each turn's ratios. Wake-ups make up much of a
small request's time, so those ratios depend on the machine and its load.
"""
ASYNC = """\

With 64 at a time, the caller starts a request whenever one ends, with `start_request()` or with `net/rpc`'s `Client.Go()`.
"""
SERVICE = """\

The service is ten processes on two cores. In each turn, one of them leaves and starts again. Then all ask each other at once: each sends
ten sizes, evenly spaced on a logarithmic scale, to each of the other nine. The time is per request, and includes the restart.
"""
TIMEOUTS = """\

Requests have a timeout of 1 s, except with `net/rpc` and the TCP echo, which have none.{timeouts}
"""
BUFFERS = """\

Once a node of any program has started, the script clamps the buffers of its UDP sockets to the {size:,} bytes that a stock Linux kernel
allows.{others}
"""
GUEST = """\
## A guest among 5,000 Serf members

`scripts/bench --live --only guest` joins a Serf pool with our library and with Go's Serf. **Above a ratio of 1, Go is better.**

{table}

The guests run at the same time on one core, with LAN settings, AES-256 and LZW, and log no routine messages. Each has a pool of its own,
which one process on another core imitates over loopback. Each member has an address and ten tags, and answers pings and push/pulls, but
starts no push/pull. Each second brings a join, a departure and a user event, which the guest hears repeatedly in 16 packets; one of them is
a ping. The script checks that the guests have followed these changes.

This is a single run of {seconds} s after the join, so it ends before Go's first periodic push/pull. CPU time includes the kernel's. RSS is
read each second, and includes the code that both programs have for other benchmarks; the table has the median.
"""
GUEST_LINES = (
    ("CPU time to start and join", "guest/join"),
    ("CPU time per minute after that", "guest/cpu"),
    ("resident memory (RSS)", "guest/memory"),
    ("push/pulls, including the join", "guest/push-pulls"),
)
LOOKUPS = """\
## Finding members among 5,000

`scripts/bench --live --only lookups` measures CPU time in the pool above, with several roles and without churn. **Above a ratio of 1, Go is
better.**

{table}

Go's program loops over Serf's `Members()`, which shares each member's tags. `find_members()` decodes the tags of those that it finds, so its
time grows with their number. The agents are `memberlist-agent --serf` and `serf agent`; Serf's own command asks both. Their time includes the
gossip while that command runs. The figures are medians of {rounds} turns, and of each turn's ratios.

Twenty idle [watches of Consul](consul.md) add at most {memory:.1f} MB to the RSS of a client in that pool. Their threads take {cpu} of CPU
time per minute, and the whole process takes {process}. That is a single run of {seconds} s, without periodic push/pulls. An imitated server
answers each watch every 25 s with the same three instances.
"""
LOOKUP_LINES = {
    "find cache": "`find_members()`: the 50 living members with one role",
    "find web": "the same for a role of 500 members",
    "agent, tag": "the agent's time for `serf members -tag`, which lists 50",
    "agent, all": "the agent's time for `serf members`, which lists all",
}
MEMBERSHIP = """\
## Loops, joins and failures among 5,000

`scripts/bench --live --only membership` measures CPU time in the same pool, without churn or periodic push/pulls. **Above a ratio of 1, Go is
better.**

{table}

The loop reads one tag of each member, from `shared_members()` or from Go's `Members()`. For the second row, the pool changes one member's
tags. The guest waits for that event and then loops, and the time includes both.

For the last two rows, each turn has a new pool and a new guest. The guest keeps a snapshot file, and a thread reads its `EventChannel`; Go's
has `SnapshotPath` and an `EventCh` of the same size. The time runs from the program's start, or from the news of the failures, until a second
after the member list is right. The figures are medians of {rounds} turns, and of each turn's ratios.

The script checks each loop's result, and that our channel and our file get every join and failure. Go's Serf drops what its inner queues
have no room for, and so does less work. In the median, its channel got {join[events]} joins and {failures[events]} failures, and its file
{join[lines]} and {failures[lines]}.
"""
MEMBERSHIP_LINES = {
    "loop": "a loop over all members",
    "loop after a change": "a change of one member, and then that loop",
    "join": "starting and joining, with a channel and a snapshot file",
    "failures": "1,000 failures at once, with the same",
}
PAYLOAD_ROWS = ("payloads", "payloads-async", "payloads-tables", "payloads-consul")
# For each work: what it is, and the peer.
PAYLOAD_LINES = {
    **{size: (f"echo of JSON, {size}", "`net/rpc`") for size in ("100 B", "1 kB", "4 kB", "64 kB", "1 MB")},
    "64 kB, plain": ("echo of JSON, 64 kB, `compression = none`", "`net/rpc`"),
    **{f"{size}, async": (f"echo of JSON, {size}, 64 at a time", "`net/rpc`") for size in ("100 B", "4 kB")},
    "service": ("a service: ten members, JSON of 4 to 300 kB, rolling restarts", "`net/rpc`"),
    "consul": ("a watch of Consul: one of 2,000 instances changes", "`consul/api`"),
    "push-pull": ("push/pull, 1 MB of random bytes", "Go's `Join()`"),
    "members": ("loop over `snapshot()`, 1,000 members", "Go's `Members()`"),
    "read": ("table of 10,000 entries: `entries(key)`", "our Go package"),
    "write": ("table of 10,000 entries: `set()`", "our Go package"),
}
MEMORY = """\

[Performance](../performance.md#memory) gives the resident memory of one process. These two measures are lower: the proportional set size
(PSS) divides shared program code among the processes, and private memory leaves it out. The last row is a single run, with 64 bytes of
metadata and no compression. These rows compare `memberlist-agent` with the bare Go node.

{table}
"""
MANY = """\

### 2,000 nodes on an overloaded machine

The agents start at once, each joins one of eight seeds, and the run ends after {seconds}. They need more CPU time than the machine has, so they
run at a lower priority than the seeds (`nice 19`). Go is not measured at this size. [Large clusters](#large-clusters) shows how soon nodes
agree without such an overload.

{table}
"""
SIZES = """\

## Idle nodes by the size of the cluster

CPU time is relative to each program's smallest cluster. Bytes count whole IP packets. The measurement lasts a minute with 30 nodes. With the
other sizes, it lasts 15 or 20 s, and can miss most push/pulls.

{table}
{stops}"""
REQUESTS = """\

## Requests

`scripts/bench --live --only requests` runs a caller and a responder on loopback, each on one core, with `tcp_tw_reuse={reuse}`. The caller
starts a request whenever one ends, and the replies are random bytes. The C++ nodes use `Config::production()`, an AES-256 key and a timeout
of {timeout} s. Go uses `net/rpc` on one TLS connection, without timeouts. Each row is a single run. The script also prints the memory of both
ends; a busy C++ responder needs more than Go's, because it [remembers requests](topics.md#connections).

{rates}
"""
MEMORY_DURING_REQUESTS = """\

## Memory during requests

The resident memory (RSS) is read early, after a fifth of the run, and at its end. The C++ responder remembers the requests that came in
packets, so that it handles none twice. Its memory grows until they are 30 s old or count as 32 MiB.

{memory}
"""
REQUEST_RATES = {"duration": "seconds", "requests per second": "rate", "in the slowest fifth of the run": "slowest",
                 "share of the rate with 64 B": "share", "failures": "failed"}
REQUEST_MEMORY = {"caller, early": "caller/early", "caller, at the end": "caller/late",
                  "responder, early": "responder/early", "responder, at the end": "responder/late"}
DETECTION = """\

## Detection time

`scripts/bench --live --only detection` kills processes with SIGKILL, and measures the time until the last surviving member reports the
failure. All nodes have LAN settings, and the C++ agents have `--detect-closed-ports true`; without it, they wait for the same timeouts as Go.
A mixed cluster is half Go. Each figure comes from
11 kills: one in each of 11 clusters of 5 nodes, or about one per second in a cluster that begins with 100. The large clusters with agents
are about a minute old by then, and the others at least 6 s.

{table}
"""
DETECTION_LINES = (
    ("5 nodes: median", "detection/small"),
    ("5 nodes: slowest", "detection/small, slowest"),
    ("100 nodes: median", "detection/large"),
    ("100 nodes: slowest", "detection/large, slowest"),
)
LOST = """\

## Lost hosts

`scripts/bench --live --only lost` stops processes with SIGSTOP, so that they neither answer nor refuse, and measures the time until the last
member reports the failure. "Go" has LAN settings, and "fast" is the timing of `Config::fast()`. Each figure is the median of seven losses.
[A table below](#with-fast-timing) has the false deaths at that timing.

{table}
"""
LOST_LINES = (("8 nodes", "lost/small"), ("100 nodes", "lost/large"))
STREAMS = """\

## Streams

`scripts/bench --live --only streams` sends 200 joins at once, each from its own address, to a new seed on one core. The seed lists 5,000
members with 64 bytes of metadata. A refused join is repeated after a second. While members change, one leaves or changes its metadata about
every 2 ms, 200 times. Joins and messages use LZW and AES-256. These are medians of three rounds.

{table}
"""
STREAMS_LINES = (
    ("seed: CPU time per join", "streams/join"),
    ("seed: joins served at the first try", "streams/join, first try"),
    ("seed while members change: CPU time per join", "streams/changing"),
    ("seed while members change: joins served at the first try", "streams/changing, first try"),
    ("`send_reliable` of 64 KiB of random bytes: CPU time of both ends", "streams/reliable"),
)
TABLES = """\

## Tables

`scripts/bench --live --only tables` runs 20 nodes with a table, and then 20 of the Rust crate [chitchat](../../interop/README.md#rust-peers).
Both have a gossip interval of 200 ms and no encryption. Chitchat spreads changes only at that interval; tables also send them in between.
Each node writes 500 entries, with keys of 13 bytes and values of 32 random hexadecimal digits. The times are medians of 21 changes and of
five newcomers, which stay in the cluster. Bytes count all IP packets, including probes and push/pulls. For steady writes, each of
50 nodes overwrites one entry for 15 seconds; the time is the median until all nodes have one node's write, or a later one.

{table}
"""
TABLES_LINES = (
    ("until a change has reached all nodes", "tables/change"),
    ("from a newcomer's start until it has 10,000 entries", "tables/newcomer"),
    ("bytes per node and second at rest", "tables/bytes"),
    ("each node writes once a second: until a change has reached all nodes", "tables/change at 1"),
    ("each node writes once a second: bytes per node and second", "tables/bytes at 1"),
    ("each node writes ten times a second: until a change has reached all nodes", "tables/change at 10"),
    ("each node writes ten times a second: bytes per node and second", "tables/bytes at 10"),
)
COSTS = """\

## Large inputs

`scripts/bench --live --only costs` measures CPU time, as medians of turns and of their ratios.

{table}

The table opens in `testing::Network`, where each member sets one entry. The listed members have ten tags and never answer. Captures have
60,000 frames. Among 5,000 members, `owner()` with a filter that accepts three makes {allocations} allocations on average.
"""
# For each work: what it is, and its baseline.
COSTS_LINES = {
    "opening": ("160 members open a table at once, per delivered entry", "32 members"),
    "watch": ("an agent begins to watch one of 100,000 keys", "1,000 keys"),
    "route": ("an agent answers `GET /v1/members` with 10,000 members", "`serf agent`, over its RPC"),
    "command": ("the command `members` prints them", "`serf members`"),
    "dials": ("the codec reads unanswered dials", "`tcpdump -nr`"),
    "gossip": ("the codec decodes plain gossip with `--json`", "`tcpdump -nr`, which decodes only headers"),
}
# For each row: its text, its lines, and the column by which the others are divided.
COMPARISONS = {"detection": (DETECTION, DETECTION_LINES, "Go"), "lost": (LOST, LOST_LINES, "Go"),
               "streams": (STREAMS, STREAMS_LINES, "Go"),
               "tables": (TABLES, TABLES_LINES, "chitchat")}


# What the manual calls the figures of a row, if not by the row's name.
SUBJECTS = {"messages": "floods of messages", "start": "the time to start", "steps": "the longest step", "rest": "idle nodes",
            "table": "private memory", "many": "2,000 nodes", "detection": "detection time", "lost": "lost hosts",
            "payloads": "requests and members", "payloads-tables": "reading and writing a table", "payloads-consul": "a watch of Consul",
            "guest": "a guest among Serf members",
            "lookups": "finding members", "membership": "loops, joins and failures", "costs": "large inputs",
            "requests": "rates of requests", "tables": "tables beside chitchat", "changes": "joins and leaves", "sizes": "idle nodes"}


def subject(row: str) -> str:
    """Rows such as "changes-go" and "changes-cpp" share a subject."""
    return SUBJECTS.get(row) or SUBJECTS.get(row.partition("-")[0], row)


def origins(results: dict) -> list[tuple[str, dict]]:
    """Returns each subject with the circumstances of its measurement."""
    return [(subject(name), row) for name, row in results.items()]


def without_releases(results: dict) -> dict:
    """`--release` adds a column such as "C++ 0.9.0". The manual describes only the present code."""
    return {name: row | {"figures": {column: figures for column, figures in row["figures"].items() if not is_release(name, column)}}
            for name, row in results.items()}


def is_release(row: str, column: str) -> bool:
    return row in (*PAYLOAD_ROWS, "guest") and column.startswith("C++ ")


def summary(results: dict, shows_releases: bool = False) -> dict[str, str]:
    if not shows_releases:
        results = without_releases(results)
    columns = by_column(results)
    parts = {"running nodes": SUMMARY.format(peers=table(columns, PEER_LINES), table=table(columns, MAIN_LINES)) + buffers(results)}
    if payloads := payloads_by_column(results):
        parts["payloads"] = payloads_section(payloads)
    if "lookups" in results:
        parts["lookups"] = lookups_section(columns["C++"]["lookups"], columns["Go"]["lookups"])
    if "membership" in results:
        parts["membership"] = membership_section(columns["C++"]["membership"], columns["Go"]["membership"])
    if "guest" in results:
        ours = columns["C++"]["guest"]
        parts["guest"] = GUEST.format(table=table(columns | ratios(columns, "guest", "Go"), GUEST_LINES),
                                      seconds=ours["memory"]["count"])
    return parts


def buffers(results: dict) -> str:
    """Claims the clamp only for the rows that were measured with it."""
    clamped = [name for name, row in results.items() if "socket_bytes" in row]
    if not clamped:
        return ""
    size = results[clamped[0]]["socket_bytes"]
    others = " Figures without `socket_bytes` in `benchmarks-live.json` are measured with the host's limits."
    return BUFFERS.format(size=size, others=others if len(clamped) < len(results) else "")


def turns_table(ours: dict, peer: dict, labels: dict[str, str]) -> str:
    lines = ["| | C++ | Go | C++ / Go |", "|---|---:|---:|---:|"]
    lines += [f"| {label} | {shown(ours, f'{work}/cpu')} | {shown(peer, f'{work}/cpu')} | {ours[work]['ratio']['median']:.2f} |"
              for work, label in labels.items()]
    return "\n".join(lines)


def membership_section(ours: dict, peer: dict) -> str:
    kept = {step: {count: f"{peer[step][count]['median']:,.0f}" for count in ("events", "lines")} for step in ("join", "failures")}
    return MEMBERSHIP.format(table=turns_table(ours, peer, MEMBERSHIP_LINES), rounds=ours["loop"]["cpu"]["count"], **kept)


def lookups_section(ours: dict, peer: dict) -> str:
    watches = ours["watches"]
    return LOOKUPS.format(table=turns_table(ours, peer, LOOKUP_LINES), rounds=ours["find cache"]["cpu"]["count"],
                          memory=watches["memory"]["max"], cpu=shown(watches, "cpu"), process=shown(watches, "process"),
                          seconds=watches["memory"]["count"])


def costs_section(costs: dict) -> str:
    lines = ["| Work | Baseline | Time | Baseline's time | Ratio |", "|---|---|---:|---:|---:|"]
    for work, labels in COSTS_LINES.items():
        cells = [*labels, shown(costs, f"{work}/ours"), shown(costs, f"{work}/baseline"), ratio_to_peer(costs, work)]
        lines.append(f"| {' | '.join(cells)} |")
    return COSTS.format(table="\n".join(lines), allocations=shown(costs, "owner/allocations"))


def payloads_by_column(results: dict) -> dict[str, dict]:
    """Joins the rows that share a table."""
    columns: dict[str, dict] = {}
    for row in PAYLOAD_ROWS:
        for name, column in results.get(row, {}).get("figures", {}).items():
            columns.setdefault(name, {}).update(column["payloads"])
    return columns


def ratio_to_peer(column: dict, work: str) -> str:
    return f"{column[work]['ratio']['median']:.2f}" if work in column else ""


def payloads_section(columns: dict[str, dict]) -> str:
    peer = columns.pop("Go")
    ours = columns["C++"]
    others = {name: column for name, column in columns.items() if name != "C++"}
    lines = ["| Work | Peer | C++ time | Peer's time | C++ / peer |", "|---|---|---:|---:|---:|"]
    other_lines = [f"| Work | {' | '.join(others)} |", "|---|" + "---:|" * len(others)]
    for work, labels in PAYLOAD_LINES.items():
        if work not in peer:
            continue
        cells = [*labels, shown(ours, f"{work}/cpu"), shown(peer, f"{work}/cpu"), ratio_to_peer(ours, work)]
        lines.append(f"| {' | '.join(cells)} |")
        if any(multiples := [ratio_to_peer(column, work) for column in others.values()]):
            other_lines.append(f"| {labels[0]} | {' | '.join(multiples)} |")
    any_work = next(iter(peer.values()))
    text = PAYLOADS.format(table="\n".join(lines), others="\n".join(other_lines), rounds=any_work["cpu"]["count"])
    if any(work.endswith("async") for work in peer):
        text += ASYNC
    if "service" in peer:
        text += SERVICE
    if "timeouts" in any_work:
        timeouts = [f"{run['timeouts']:,} of {run['calls']:,} ({name}, {work})"
                    for name, column in columns.items() for work, run in column.items() if run["timeouts"]]
        remark = f" The time of these requests, which timed out, is charged to the successful ones: {'; '.join(timeouts)}."
        text += TIMEOUTS.format(timeouts=remark if timeouts else "")
    return text


def reference(results: dict) -> str:
    columns = by_column(results)
    text = f"## Running nodes\n\n{table(columns, OTHER_LINES)}\n"
    text += MEMORY.format(table=table(columns, MEMORY_LINES))
    text += MANY.format(seconds=shown(columns["C++"], "many/seconds"), table=table(columns, MANY_LINES))
    if "requests" in results:
        timeout = columns["C++"].get("timeout", 5)  # figures that name none were measured with 5 s
        text += REQUESTS.format(reuse=columns["C++"]["tcp_tw_reuse"], timeout=timeout, rates=requests_table(columns, REQUEST_RATES))
    for row, (template, lines, baseline) in COMPARISONS.items():
        if row in results:
            text += template.format(table=table(columns | ratios(columns, row, baseline), lines))
    if "costs" in results:
        text += costs_section(columns["C++"]["costs"])
    return text


def ratios(columns: dict, row: str, baseline: str) -> dict[str, dict]:
    """Returns further columns: the medians of a row divided by the baseline's, except for counts."""
    divisors = {key: figure["median"] for key, figure in columns[baseline].get(row, {}).items() if figure["unit"] and figure["median"]}
    return {f"{name} / {baseline}": {row: {key: {"unit": "", "median": column[row][key]["median"] / divisors[key]} for key in divisors}}
            for name, column in columns.items() if name != baseline and row in column}


def details(results: dict) -> str:
    """The figures that the manual leaves out."""
    columns = by_column(results)
    text = ""
    if measured_sizes(columns):
        stops = "".join(f"\n{name} was not measured with {columns[name]['stop']}.\n" for name in PROGRAMS if "stop" in columns[name])
        text += SIZES.format(table=sizes_table(columns), stops=stops)
    if "requests" in results:
        text += MEMORY_DURING_REQUESTS.format(memory=requests_table(columns, REQUEST_MEMORY))
    return text


def section(results):
    """All figures, for the terminal."""
    return "\n".join([*summary(results, shows_releases=True).values(), reference(results) + details(results)])


def by_column(results):
    """Joins the figures of all rows."""
    columns = {name: {"sizes": {}} for name in COLUMNS}
    for row in results.values():
        for name, figures in row["figures"].items():
            columns.setdefault(name, {}).update(figures)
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
    names = [name for name in columns if any(shown(columns[name], path) for _, path in wanted)]
    lines = [f"| | {' | '.join(names)} |", "|---|" + "---:|" * len(names)]
    for label, path in wanted:
        cells = [shown(columns[name], path) for name in names]
        if any(cells):
            lines.append(f"| {label} | {' | '.join(cells)} |")
    return "\n".join(lines)


def measured_sizes(columns):
    return sorted({int(size) for name in PROGRAMS for size in columns[name]["sizes"]})


def relative_cpu(sizes: dict, size: str) -> str:
    smallest = size in sizes and sizes[min(sizes, key=int)]["cpu"]["median"]
    return f"{sizes[size]['cpu']['median'] / smallest:.2f}" if smallest else ""


def sizes_table(columns):
    lines = ["| nodes | relative CPU time per node, C++ | Go | bytes per node and second, C++ | Go |", "|---:|---:|---:|---:|---:|"]
    for size in measured_sizes(columns):
        cells = [relative_cpu(columns[name]["sizes"], str(size)) for name in PROGRAMS]
        cells += [shown(columns[name], f"sizes/{size}/bytes") for name in PROGRAMS]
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
