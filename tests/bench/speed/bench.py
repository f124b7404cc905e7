#!/usr/bin/python3
"""bench.py: what scripts/bench runs once everything is built. See scripts/bench --help. Needs Debian's Python, for matplotlib."""
import argparse
import json
import os
import pathlib
import re
import subprocess
import sys

from memory import measure_memory
from rows import BESIDE_OPENSSL, ROWS

HERE = pathlib.Path(__file__).parent
sys.path.append(str(HERE.parent / "report"))
import files  # noqa: E402
import page  # noqa: E402
import single_operations  # noqa: E402

CORE = "1"
# So that the number of instructions does not depend on the processor.
PLAIN_PROCESSOR = {"GLIBC_TUNABLES": "glibc.cpu.hwcaps=-AVX2,-AVX512F,-AVX,-ERMS,-FSRM", "OPENSSL_ia32cap": "~0x200000200000000:0x0"}


def on_one_core(command, **environment):
    return subprocess.run(["taskset", "-c", CORE, *command], env=os.environ | environment, check=True, capture_output=True, text=True).stdout


def exactly(name):
    """A regular expression for both google-benchmark and Go, neither of which lets a space be escaped."""
    return name.replace(".", "[.]")


def measure_cpp(options, name):
    """Returns nanoseconds and allocations per operation."""
    text = on_one_core([f"{options.bin}/speed", f"{options.folder}/inputs", f"--benchmark_filter=^{exactly(name)}/", "--benchmark_min_time=0.3",
                        "--benchmark_format=json"])
    row = json.loads(text[text.index("{"):])["benchmarks"][0]
    return row["real_time"] / row["operations"], row["allocations"]


def measure_go(options, name):
    text = on_one_core([f"{options.folder}/speed-go", "-test.run", "TestSpeed"], SPEED_INPUTS=f"{options.folder}/inputs",
                       SPEED_ROWS=f"^{exactly(name)}$")
    _, _, nanoseconds, allocations = next(line for line in text.splitlines() if line.startswith("ROW")).split("\t")
    return float(nanoseconds), float(allocations)


def measure_pairs(options):
    """Returns [[C++, Go], ...] for each row, measured in turn."""
    rows = {name: [] for name in ROWS if re.search(options.rows or "", name)}
    for pair in range(options.pairs):
        for name, pairs in rows.items():
            pairs.append([measure_cpp(options, name), measure_go(options, name)])
        print(f"pair {pair + 1} of {options.pairs}", file=sys.stderr, flush=True)
    return rows


def measure_beside_openssl(options):
    """Returns {our row: [[ours, OpenSSL alone], ...]} in nanoseconds, measured in turn."""
    return {ours: [[measure_cpp(options, name)[0] for name in (ours, alone)] for _ in range(options.pairs)]
            for ours, alone in BESIDE_OPENSSL.items()}


def count_instructions(options, name):
    """Returns instructions per operation."""
    output = f"{options.folder}/callgrind.out"
    counted = subprocess.run(
        ["valgrind", "--tool=callgrind", "--collect-atstart=no", f"--callgrind-out-file={output}", f"{options.bin}/speed",
         f"{options.folder}/inputs", "--count", name, "1"], env=os.environ | PLAIN_PROCESSOR, check=True, capture_output=True, text=True)
    total = re.findall(r"^(?:summary|totals): (\d+)", pathlib.Path(output).read_text(), re.MULTILINE)[-1]
    return round(int(total) / int(counted.stdout))


def check_instructions(options):
    """Returns the exit code."""
    compiler = subprocess.run(["c++", "--version"], check=True, capture_output=True, text=True).stdout.splitlines()[0]
    path = HERE / "instructions.json"
    known = json.loads(path.read_text()) if path.exists() else {"compiler": compiler, "rows": {}}
    if known["compiler"] != compiler and not options.update:
        print(f"SKIPPED: {path.name} was written with {known['compiler']}, and this is {compiler}")
        return 77 if options.check else 0
    counts = {name: count_instructions(options, name) for name in ROWS if re.search(options.rows or "", name)}
    if options.update:
        path.write_text(json.dumps({"compiler": compiler, "rows": known["rows"] | counts}, indent=2) + "\n")
    worse = {name: count for name, count in counts.items() if count > known["rows"].get(name, count) * 1.05}
    for name, count in counts.items():
        before = known["rows"].get(name, count)
        print(f"{count:12,}  {name}{f'  ({count / before - 1:+.1%})' if count != before else ''}")
    if worse and not options.update:
        print(f"BEYOND THE LIMIT of 5 % more instructions: {', '.join(worse)}. If that is worth it: scripts/bench --instructions --update")
        return 1 if options.check else 0
    print("within the limit of 5 % more instructions")
    return 0


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--folder", required=True)
    parser.add_argument("--pairs", type=int, default=7)
    parser.add_argument("--rows")
    parser.add_argument("--memory", action="store_true")
    parser.add_argument("--instructions", action="store_true")
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    if options.instructions:
        return check_instructions(options)
    circumstances = files.circumstances(options.bin / "plain-peer")
    if options.memory:
        page.write("benchmarks", files.load("benchmarks") | {"memory_circumstances": circumstances, "memory": measure_memory(options.bin)})
        return 0
    rows = measure_pairs(options)
    if options.rows:
        print(single_operations.table(rows))
        return 0
    page.write("benchmarks", {"circumstances": circumstances, "rows": rows, "beside_openssl": measure_beside_openssl(options),
                              "memory_circumstances": circumstances,
                              "memory": measure_memory(options.bin)})
    return 0


if __name__ == "__main__":
    sys.exit(main())
