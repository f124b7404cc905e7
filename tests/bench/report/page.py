#!/usr/bin/python3 -B
"""page.py [--check]: writes its parts of docs/internals/benchmarks.md and docs/performance.md, from the figures in docs/, which
scripts/bench and scripts/bench --live measure.

--check only compares.
"""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1] / "speed"))
import files  # noqa: E402
import running_nodes  # noqa: E402
import single_operations  # noqa: E402

PARTS = {"benchmarks": single_operations, "benchmarks-live": running_nodes}


def machines_table(origins: list[tuple[str, dict]]) -> str:
    subjects: dict[str, list[str]] = {}
    for subject, circumstances in origins:
        subjects.setdefault(files.described(circumstances), []).append(subject)
    rows = [f"| {machine} | {'; '.join(dict.fromkeys(names))} |" for machine, names in sorted(subjects.items())]
    return "\n".join(["| Machine and versions | Its figures |", "|---|---|", *rows])


def pages() -> dict[pathlib.Path, str]:
    measured = [(part, results) for name, part in PARTS.items() if (results := files.load(name))]
    origins = [origin for part, results in measured for origin in part.origins(results)]
    parts = {"machine": f"The figures come from release builds on these machines:\n\n{machines_table(origins)}\n\n"
                        "[benchmarks.json](benchmarks.json) and [benchmarks-live.json](benchmarks-live.json) hold the figures of\n"
                        "`scripts/bench`, except those about dskit, and name the commit of each."}
    for part, results in measured:
        parts |= part.summary(results)
    reference = "\n".join(part.reference(results) for part, results in measured)
    return {files.PERFORMANCE: files.page_with(files.PERFORMANCE, parts),
            files.BENCHMARKS: files.page_with(files.BENCHMARKS, {"benchmarks": reference})}


def write(name, results):
    """Replaces the figures of one part, and with them its plots and the pages."""
    files.save(name, results)
    for page, text in pages().items():
        page.write_text(text)
    if PARTS[name] is single_operations:
        single_operations.plot(results)


def main():
    for page, text in pages().items():
        if sys.argv[1:] != ["--check"]:
            page.write_text(text)
        elif page.read_text() != text:
            print(f"docs/{page.relative_to(files.DOCS)} does not show the figures beside it; run tests/bench/report/page.py")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
