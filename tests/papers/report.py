"""Writes build/papers/README.md from results.json. After a new run, check the remarks below against the tables."""
import plots
import published
from experiments import OURS

PAGE = """# The papers, repeated

`scripts/papers` repeats, in the [simulator](../../tools/sim/README.md) with seed {seed}, the experiments of the papers on SWIM (Das, Gupta,
Motivala, DSN 2002) and Lifeguard (Dadgar, Phillips, Currey, DSN 2018), and the convergence model on Serf's site. It takes a few hours on
two cores. Published values are in parentheses.

- **Reproduced:** SWIM's message load and detection time; in the Lifeguard paper, SWIM's false positives, the median and 99 % detection
  times, and the traffic within 20 %.
- **Not reproduced:** the size of SWIM's group under packet loss; how far Lifeguard's parts reduce false positives; Serf's model.

## SWIM

Here, memberlist is reduced to the paper's protocol: a period of two seconds, one helper, and news that travels only with pings and acks.
A message is sent 3⌈ln(N + 1)⌉ times, and a suspicion lasts that many periods, as nearly as Go's formulas allow.

![The figures of the SWIM paper](swim.svg)

### Figure 2: packets per member and period

{load}

### Figure 3: periods until a crash is detected and known

"First detection" is 1 if the first probe that fails begins within a period after the crash. The last two columns count from the end of that
probe. The paper gives no numbers for them, so we compare with its model, ln(N − 1) / 2. News is faster here, because the first member passes
it on at once, with its next ping.

{detection}

### Figure 4: joins under packet loss

17 processes join five seconds apart, while 10 % of the packets are lost. The table shows how many remain after 175 seconds. The paper does
not say how lost joins and refutations are repeated, which probably explains the difference. SWIM:Basic needs multicast, and is left out.

{joins}

## Lifeguard

Of 128 members, C become slow for D ms, which the paper calls an anomaly: their sends and receives block, while their suspicions run out.
Between anomalies, they need 30 µs to read a packet. "SWIM" has none of Lifeguard's three parts; the next three rows have one each. α is 5
and β is 6, except in table VII and in "{ours}", where α is 4 and our extensions are on. Go's rules differ from the paper's:

| | paper | Go |
|---|---|---|
| confirmations for the shortest suspicion | 3 | α − 2 |
| timeout of the direct ping | grows with the health score | constant |
| highest health score | 8 | 7 |
| a failed probe costs | 1 point, 2 if a nack is missing | 1 point per missing nack |
| a helper sends its nack after | 80 % of the timeout | the whole timeout |

### Table IV: false positives

FP counts how often any member declared a healthy one failed; FP− counts only healthy observers. The paper has {published_runs:,} runs of two
minutes per row, over {cells} combinations of C, D and the pause between anomalies. We run {interval_runs} combinations, once each.

{false_positives}

Lifeguard is no better here than LHA-Suspicion alone, and LHA-Probe does not help. Judging by the code, almost all false positives occur in
anomalies that outlast every probe. We do not know what LHA-Probe prevented in the paper, nor why LHA-Suspicion leaves more here. FP− is
largely chance, because one false death can count 126 times.

### Figures 2 and 3: false positives by C

The paper reports 50 to 100 times fewer FP with Lifeguard, and 10 to 100 times fewer FP−.

![False positives by the number of slow members](lifeguard.svg)

{by_slow}

### Table V: detection

Seconds until the first healthy member, and until all, have declared a slow one failed. Each row has {samples:,} slow members, with D = 16,384
and 32,768 ms, so the 99.9 % columns depend on one or two of them.

{threshold}

### Table VI: message load

Per run of table IV, without IP, UDP and TCP headers. The paper's packets were compressed; these are not.

{messages}

### Table VII: tuning

Percentages of SWIM's values (α = 5, β = 1). FP and FP− come from {tuning_runs} runs per row, or {interval_runs} for "5, 6".

{tuning}

## Serf's convergence model

Median seconds until a leave has spread by gossip alone, with LAN settings. Gossip is two to five times as fast as in the model, where all
members gossip at the same moment and news waits a full interval at each step.

![Gossip in the simulator and in Serf's model](serf.svg)

{spread}
"""


def number(value, digits):
    return f"{value:,.{digits}f}"


def cell(measured, reference=None, digits=2):
    if measured is None:
        return f"never ({number(reference, digits)})" if reference is not None else "never"
    return number(measured, digits) + ("" if reference is None else f" ({number(reference, digits)})")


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
    return table(("C", "FP, SWIM", "FP, Lifeguard", "fewer", "FP−, SWIM", "FP−, Lifeguard", "fewer"),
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


def write(results, folder):
    plots.draw(results, folder)
    fields = {make.__name__: make(results) for make in TABLES}
    runs = results["interval"]["SWIM"]["runs"]
    page = PAGE.format(**results["origin"], **fields, ours=OURS,
                       interval_runs=runs, published_runs=published.RUNS, cells=published.CELLS,
                       # Table VII has half as many, except after scripts/papers --full.
                       tuning_runs=runs if runs == published.CELLS else runs // 2, samples=results["threshold"]["SWIM"]["samples"])
    (folder / "README.md").write_text(page)
