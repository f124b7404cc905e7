"""The plots of the report in build/papers. The same numbers give the same files."""
import matplotlib
import published

matplotlib.use("svg")
matplotlib.rcParams["svg.hashsalt"] = "memberlist"
from matplotlib import pyplot  # noqa: E402

MEASURED, OTHER, PUBLISHED = "#4477aa", "#cc6677", "#999999"


def save(figure, path):
    figure.tight_layout()
    figure.savefig(path, metadata={"Date": None})
    pyplot.close(figure)


def columns(rows, *keys):
    """The sizes, and then the values of each key."""
    return [int(size) for size in rows], *([row[key] for row in rows.values()] for key in keys)


def draw_swim(results, path):
    figure, ((load, detection), (spread, joins)) = pyplot.subplots(2, 2, figsize=(9, 6.5))
    sizes, mean, deviation = columns(results["load"], "mean", "deviation")
    load.errorbar(sizes, mean, deviation, fmt="o", color=MEASURED, capsize=3)
    load.axhline(published.SENDS_PER_PERIOD, color=PUBLISHED, linestyle="--")
    load.set(title="Figure 2: packets sent per period", xlabel="members", ylim=(0, 5))
    sizes, first, heard = columns(results["detection"], "first", "heard")
    detection.plot(sizes, first, "o", color=MEASURED)
    detection.axhline(published.FIRST_DETECTION, color=PUBLISHED, linestyle="--")
    detection.set(title="Figure 3a: periods until the first detection", xlabel="members", ylim=(0, 3))
    spread.plot(sizes, heard, "o", color=MEASURED, label="measured")
    spread.plot(sizes, [published.spread_median(size) for size in sizes], "--", color=PUBLISHED, label="published, or the paper's model")
    spread.set(title="Figure 3b: periods until half have heard", xlabel="members", ylim=(0, 4))
    spread.legend()
    for (name, series), color in zip(results["joins"].items(), (MEASURED, OTHER)):
        joins.plot(range(1, len(series) + 1), series, color=color, label=name)
        joins.axhline(published.GROUP_SIZE[name], color=color, linestyle="--", linewidth=0.8)
    joins.set(title="Figure 4: members, with 10 % loss", xlabel="seconds; dashed: published end")
    joins.legend()
    save(figure, path)


def draw_lifeguard(results, path):
    figure, axes = pyplot.subplots(1, 2, figsize=(9, 3.8))
    for index, (plot, title) in enumerate(zip(axes, ("Figure 2: false positives per run", "Figure 3: those at healthy members"))):
        for name, sums in results["interval"].items():
            slow = [int(count) for count in sums["by_slow"]]
            plot.plot(slow, [row[index] for row in sums["by_slow"].values()], "o-", markersize=3, label=name)
        plot.set_yscale("symlog", linthresh=0.01)
        plot.set(title=title, xlabel="slow members", ylim=(0, None))
    axes[1].legend(fontsize=7)
    save(figure, path)


def draw_serf(results, path):
    figure, axes = pyplot.subplots(figsize=(6, 3.8))
    losses = next(iter(results["spread"].values()))
    model_sizes = [30, 100, 300, 1_000, 3_000, 10_000, 30_000, 100_000]
    for loss, color in zip(losses, (MEASURED, "#ddaa33", OTHER)):
        points = [(int(size), rows[loss]["almost_all"]) for size, rows in results["spread"].items() if rows[loss]["almost_all"]]
        axes.plot(*zip(*points), "o", color=color, label=f"{100 * float(loss):.0f} % loss")
        axes.plot(model_sizes, [published.convergence(size, float(loss), 0.9999) for size in model_sizes], "--", color=color)
    axes.set(xscale="log", xlabel="members; dashed: Serf's model", ylabel="seconds until 99.99 % know", ylim=(0, None))
    axes.legend()
    save(figure, path)


def draw(results, folder):
    draw_swim(results, folder / "swim.svg")
    draw_lifeguard(results, folder / "lifeguard.svg")
    draw_serf(results, folder / "serf.svg")
