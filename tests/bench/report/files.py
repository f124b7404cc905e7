"""The figures and plots in docs/, and the circumstances in which they were measured."""
import datetime
import json
import os
import pathlib
import platform
import re
import subprocess

DOCS = pathlib.Path(__file__).parents[3] / "docs"
PERFORMANCE = DOCS / "performance.md"
BENCHMARKS = DOCS / "internals/benchmarks.md"


def load(name):
    """Returns nothing if this was never measured."""
    path = DOCS / f"{name}.json"
    return json.loads(path.read_text()) if path.exists() else {}


def save(name, results):
    (DOCS / f"{name}.json").write_text(json.dumps(results, ensure_ascii=False) + "\n")


def circumstances(go_peer):
    """When, where and with what a measurement is made. `go_peer` is the Go program."""
    def said_by(*command):
        return subprocess.run(command, check=True, capture_output=True, text=True, cwd=DOCS).stdout.strip()
    processor = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    build = go_peer.read_bytes().partition(b"Go buildinf:")[2]  # the versions follow
    return {"date": f"{datetime.date.today():%-d %B %Y}", "commit": said_by("git", "rev-parse", "--short", "HEAD"),
            "machine": f"{processor[1] if processor else platform.machine()}, {os.cpu_count()} cores, {memory / 2**30:.0f} GiB",
            "versions": [said_by("c++", "--version").splitlines()[0], "Go " + re.search(rb"go([\d.]+)", build)[1].decode(),
                         "Go memberlist " + re.search(rb"hashicorp/memberlist\t(v[\d.]+)", build)[1].decode()]}


def described(circumstances):
    return ", ".join([circumstances["machine"], *circumstances["versions"]])


def page_with(path: pathlib.Path, parts: dict[str, str]) -> str:
    """Returns the page with new text between `<!-- NAME -->` and `<!-- end of NAME -->`, for each of the parts."""
    page = path.read_text()
    for name, text in parts.items():
        start, end = f"<!-- {name} -->\n", f"<!-- end of {name} -->\n"
        page = f"{page[:page.index(start)]}{start}{text.strip()}\n\n{page[page.index(end):]}"
    return page


def pyplot():
    import matplotlib  # only Debian's Python has it
    matplotlib.use("svg")
    matplotlib.rcParams["svg.hashsalt"] = "memberlist"  # the same file for the same numbers
    from matplotlib import pyplot
    return pyplot


def save_plot(figure, name):
    figure.savefig(DOCS / f"{name}.svg", bbox_inches="tight", metadata={"Date": None})
