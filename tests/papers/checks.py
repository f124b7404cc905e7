"""What must hold in every run of the experiments, however small: the main effects that the papers report.

Not checked, because it does not hold here (tools/sim/README.md): that Lifeguard has fewer false positives than
LHA-Suspicion alone, and that LHA-Probe and Buddy System prevent some by themselves.
"""
from published import FIRST_DETECTION, SENDS_PER_PERIOD, convergence


def near(value, wanted, tolerance):
    return abs(value / wanted - 1) <= tolerance


def checks(results):
    """Yields (what must hold, whether it does, the numbers)."""
    for size, load in results["load"].items():
        yield f"{size} members send two packets per period", near(load["mean"], SENDS_PER_PERIOD, 0.05), load["mean"]
    for size, crash in results["detection"].items():
        yield f"{size} members detect a crash after e/(e-1) periods", near(crash["first"], FIRST_DETECTION, 0.15), crash["first"]
        yield f"news reaches half of {size} members within four periods", crash["heard"] < 4, crash["heard"]
    sizes = {name: series[-1] for name, series in results["joins"].items()}
    yield "suspicions keep a group together that loses packets", sizes["SWIM+Inf.+Susp."] > 2 * sizes["SWIM+Inf."], sizes

    false_positives = {name: sums["fp"] for name, sums in results["interval"].items()}
    swim = false_positives["SWIM"]
    yield "SWIM has false positives", swim > 0, false_positives
    yield "LHA-Suspicion has less than a fifth of them", false_positives["LHA-Suspicion"] < swim / 5, false_positives
    yield "Lifeguard has less than a tenth of them", false_positives["Lifeguard"] < swim / 10, false_positives
    medians = {name: detections["first"][0] for name, detections in results["threshold"].items()}
    yield "Lifeguard detects as fast as SWIM", near(medians["Lifeguard"], medians["SWIM"], 0.05), medians
    yield "a lower alpha detects faster", medians["2, 6"] < 0.7 * medians["Lifeguard"], medians

    for size, losses in results["spread"].items():
        for loss, times in losses.items():
            model = convergence(size, loss, 0.9999)
            # The model counts whole gossip intervals; small clusters need less than one.
            is_near = times["almost_all"] is not None and model / 10 < times["almost_all"] < model
            yield f"gossip among {size} nodes at {100 * loss:.0f} % loss is faster than Serf's model, but not ten times", is_near, times


def report(results):
    """Prints every check. Returns whether all hold."""
    outcomes = list(checks(results))
    for what, holds, numbers in outcomes:
        print(f"{'ok    ' if holds else 'FAILED'}  {what}: {numbers}")
    return all(holds for _, holds, _ in outcomes)
