"""Writes docs/papers/README.md from results.json and remarks.md."""
import re

import plots
import published
from experiments import OURS

PAGE = """# The papers, repeated

`scripts/papers` repeats three sets of published experiments in the [simulator](../../src/sim/README.md): those of the papers on SWIM (Das,
Gupta, Motivala, DSN 2002) and Lifeguard (Dadgar, Phillips, Currey, DSN 2018), and the convergence simulator on Serf's site. The simulated
nodes run the same protocol code as real ones. These results are from {date}, commit {commit} and seed {seed}. The runs took {minutes} minutes
while other programs ran.

A cell such as "12.34 / 12.44 (−1 %)" shows the measured value, the published one and the deviation. A cell with one value has no published
counterpart. The remarks on the results come from [remarks.md](remarks.md).

## Summary

## SWIM

The paper's prototype was not memberlist, so memberlist is reduced to the paper's protocol: a period of two seconds, one helper (K = 1), and
news that travels only with pings and acks. There are no streams, no push/pulls and no separate gossip. A message about a member is sent
3⌈ln(N + 1)⌉ times, and a suspicion lasts that many periods. Both are rounded to what Go's formulas can express.

![The figures of the SWIM paper](swim.svg)

### Figure 2: message load

How many packets a member sends per period while nothing happens.

{load}

### Figure 3: detection and dissemination

A member crashes. All times are in periods. "First detection" counts as the paper's model does: it is 1 if the first probe that fails begins
within a period after the crash. memberlist suspects the member when that probe ends, which is the "time until suspected". The last two columns
count from there. For "half have heard", the paper has a plot (figure 3b) but no numbers, so we compare with its model, ln(N − 1) / 2.

{detection}

### Figure 4: joins under packet loss

17 processes join one after the other, five seconds apart, while 10 % of the packets are lost. Once declared failed, a process stays out.
The table shows the size of the group after 175 seconds. SWIM:Basic is left out: it needs multicast, which memberlist does not have.

{joins}

## Lifeguard

The setup is the paper's: 128 members on one machine. C of them become slow at the same time, for D ms; the paper calls this an anomaly.
"SWIM" is memberlist without Lifeguard's three parts. The rows "LHA-Probe", "LHA-Suspicion" and "Buddy System" have one part each, and
"Lifeguard" has all three. α is 5 and β is 6, except where a table says otherwise.

During an anomaly, a slow member's sends and receives block, while its suspicions run out as usual. In Go's memberlist, one goroutine sends all
probes, so it stands still from its first blocked probe until the anomaly ends. By then every answer is too late, so the slow member suspects a
healthy one. The simulator does the same. Between two anomalies, a slow member needs 30 µs to read a packet; Go would spend most of that on
decompressing it ([benchmarks](../benchmarks.md)). If the next anomaly begins after a few milliseconds, some packets are still unread.

Go's code differs from the paper in five points. The rows with the paper's names follow the paper:

| | paper | Go's code |
|---|---|---|
| confirmations that shorten a suspicion to its minimum | 3 | α − 2 |
| timeout of the direct ping | grows with the health score | constant |
| highest health score | 8 | 7 |
| a failed probe costs | 1 point, and 1 more if a nack is missing | 1 point for each missing nack |
| a helper sends its nack after | 80 % of the timeout | the whole timeout; by then, a healthy node's probe has ended |

The rows "{ours}" use a default `Config`: α is 4, and the extensions of Go's protocol are on. These rows are from
{origin_of_ours[date]}, commit {origin_of_ours[commit]} and seed {origin_of_ours[seed]}; `scripts/papers --ours` repeats only them.

### Table IV: false positives

FP counts how often any member declared a healthy one failed; FP− counts only healthy observers. The paper had {published_runs:,} runs of two minutes
per row: ten for each of {cells} combinations of C, D and the time between two anomalies. We had {interval_runs}: one for each of {interval_runs} combinations,
spread evenly.

{false_positives}

### Figures 2 and 3: false positives by the number of slow members

![False positives against the number of slow members](lifeguard.svg)

{by_slow}

### Table V: detection

Seconds from the beginning of an anomaly until the first healthy member declares a slow one failed, and until all healthy members have. Each row
has {samples:,} slow members, with D = 16,384 and 32,768 ms. Shorter anomalies end before a suspicion can run out.

{threshold}

### Table VI: message load

Per run, in the runs of table IV. Bytes do not include the headers of UDP, TCP and IP. Packets are not compressed here; they were in the paper.

{messages}

### Table VII: tuning

Percentages of SWIM's values (α = 5, β = 1) in the same runs. FP and FP− come from {tuning_runs} runs per row, except for "5, 6", which has {interval_runs}. The
times come from {samples:,} slow members per row, as in table V.

{tuning}

## Serf's convergence model

The simulator on Serf's site has a formula for how fast gossip spreads. Here, a member leaves a cluster with Go's LAN settings, and the table
shows how many seconds the news takes: the median of several leaves. Push/pulls are off, so gossip may miss some members. A leave that reached
fewer than 99.99 % of them counts only in the column "half".

![Gossip in the simulator and in Serf's model](serf.svg)

{spread}
"""


def number(value, digits):
    return f"{value:,.{digits}f}"


def cell(measured, reference=None, digits=2):
    if measured is None:
        return f"never / {number(reference, digits)}" if reference is not None else "never"
    if reference is None:
        return number(measured, digits)
    deviation = round(100 * (measured / reference - 1))
    return f"{number(measured, digits)} / {number(reference, digits)} ({deviation:+d} %)".replace("+0 ", "0 ").replace("-", "−")


def table(head, rows):
    lines = [f"| {' | '.join(head)} |", "|---" + "|---:" * (len(head) - 1) + "|"]
    return "\n".join(lines + [f"| {' | '.join(map(str, row))} |" for row in rows])


# --- SWIM ---------------------------------------------------------------------------------------

def load(results):
    return table(("members", "mean", "standard deviation", "periods with fewer than 5, %"),
                 [(size, cell(row["mean"], published.SENDS_PER_PERIOD), cell(row["deviation"]),
                   cell(100 * row["below_5"], 99 if size == "28" else None, 1)) for size, row in results["load"].items()])


def detection(results):
    return table(("members", "first detection", "time until suspected", "half have heard", "99 % have heard"),
                 [(size, cell(row["first"], published.FIRST_DETECTION), cell(row["elapsed"]),
                   cell(row["heard"], published.spread_median(int(size))), cell(row["heard_99"])) for size, row in results["detection"].items()])


def joins(results):
    return table(("protocol", "members"), [(name, cell(sizes[-1], published.GROUP_SIZE[name], 1)) for name, sizes in results["joins"].items()])


# --- Lifeguard ----------------------------------------------------------------------------------

def shares(results, key, column):
    """Rows of a run's mean and its percentage of SWIM, with their published counterparts."""
    swim, base = results["interval"]["SWIM"][key], published.INTERVAL["SWIM"][column]
    for name, sums in results["interval"].items():
        row = published.INTERVAL.get(name)
        yield name, sums[key], row and row[column] / published.RUNS, 100 * sums[key] / swim if swim else None, row and 100 * row[column] / base


def two_measures(results, head, first, second):
    rows = []
    for (name, mean, mean_reference, share, share_reference), (_, *other) in zip(shares(results, *first), shares(results, *second)):
        rows.append((name, cell(mean, mean_reference), cell(share, share_reference), cell(*other[:2]), cell(*other[2:])))
    return table(("", *head), rows)


def false_positives(results):
    return two_measures(results, ("FP per run", "% of SWIM", "FP− per run", "% of SWIM"), ("fp", 0), ("fp_healthy", 1))


def messages(results):
    swim, rows = results["interval"]["SWIM"], []
    for name, sums in results["interval"].items():
        row = published.INTERVAL.get(name, (None,) * 4)
        packets, mebibytes = row[2] and 1e3 * row[2] / published.RUNS, row[3] and 2**10 * row[3] / published.RUNS
        rows.append((name, cell(sums["packets"] / 1e3, packets, 1), cell(sums["bytes"] / 2**20, mebibytes, 1),
                     *(cell(100 * sums[key] / swim[key], row[column] and 100 * row[column] / published.INTERVAL["SWIM"][column], 1)
                       for key, column in (("packets", 2), ("bytes", 3)))))
    return table(("", "thousand packets", "MiB", "packets, % of SWIM", "bytes, % of SWIM"), rows)


def by_slow(results):
    def fewer(swim, lifeguard):
        return "none left" if lifeguard == 0 and swim > 0 else "–" if lifeguard == 0 else f"{swim / lifeguard:,.0f} times"
    swim, lifeguard = (results["interval"][name]["by_slow"] for name in ("SWIM", "Lifeguard"))
    return table(("C", "FP, SWIM", "FP, Lifeguard", "fewer (published: 50 to 100 times)", "FP−, SWIM", "FP−, Lifeguard", "fewer (published: 10 to 100 times)"),
                 [(slow, cell(swim[slow][0]), cell(lifeguard[slow][0]), fewer(swim[slow][0], lifeguard[slow][0]),
                   cell(swim[slow][1]), cell(lifeguard[slow][1]), fewer(swim[slow][1], lifeguard[slow][1])) for slow in swim])


PERCENTILES = ("first, median", "99 %", "99.9 %", "all, median", "99 %", "99.9 %")


def threshold(results):
    rows = []
    for name in results["interval"]:
        references = sum(published.THRESHOLD.get(name, ((None,) * 3,) * 2), ())
        times = results["threshold"][name]["first"] + results["threshold"][name]["full"]
        rows.append((name, *(cell(time, reference) for time, reference in zip(times, references))))
    return table(("", *PERCENTILES), rows)


def tuning(results):
    references = {f"{alpha}, {beta}": row for (alpha, beta), row in published.TUNING.items()}
    return table(("α, β", *PERCENTILES, "FP", "FP−"),
                 [(name, *(cell(*pair, 1) for pair in zip(row, references.get(name, (None,) * 8))))
                  for name, row in sorted(results["tuning"].items())])


# --- Serf ---------------------------------------------------------------------------------------

def spread(results):
    rows = []
    for size, losses in results["spread"].items():
        times = [cell(losses["0"]["half"], published.convergence(int(size), 0, 0.5))]
        times += [cell(row["almost_all"] if 2 * row["arrived"] > row["runs"] else None, published.convergence(int(size), float(loss), 0.9999))
                  for loss, row in losses.items()]
        rows.append((f"{int(size):,}", *times))
    for size in (10_000, 30_000, 100_000):
        if str(size) not in results["spread"]:
            model = [published.convergence(size, 0, 0.5)] + [published.convergence(size, loss, 0.9999) for loss in (0, 0.05, 0.25)]
            rows.append((f"{size:,}, model only", *(number(value, 2) for value in model)))
    return table(("members", "half", "99.99 %", "at 5 % loss", "at 25 % loss"), rows)


TABLES = (load, detection, joins, false_positives, by_slow, threshold, messages, tuning, spread)


def sections(text):
    """What comes before the first heading below the title, then each heading and its text in turn."""
    return re.split(r"^(##+ .*)$", text, flags=re.MULTILINE)


def with_remarks(page, remarks):
    """Appends each section of `remarks` to the section of the page that has the same heading."""
    _, *parts = sections(remarks)
    texts = dict(zip(parts[::2], parts[1::2]))
    before, *parts = sections(page)
    for heading, text in zip(parts[::2], parts[1::2]):
        bodies = [body.strip() for body in (text, texts.pop(heading, "")) if body.strip()]
        before = "\n\n".join([before.rstrip(), heading, *bodies])
    if texts:
        raise ValueError(f"remarks.md has headings that the page does not have: {', '.join(texts)}")
    return before + "\n"


def write(results, folder):
    plots.draw(results, folder)
    fields = {make.__name__: make(results) for make in TABLES}
    runs = results["interval"]["SWIM"]["runs"]
    page = PAGE.format(**results["origin"], **fields, ours=OURS, origin_of_ours=results["origin_of_ours"],
                       interval_runs=runs, published_runs=published.RUNS, cells=published.CELLS,
                       # Table VII has half as many, except after scripts/papers --full.
                       tuning_runs=runs if runs == published.CELLS else runs // 2, samples=results["threshold"]["SWIM"]["samples"])
    remarks = folder / "remarks.md"
    (folder / "README.md").write_text(with_remarks(page, remarks.read_text()))
