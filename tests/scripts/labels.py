#!/usr/bin/env python3
"""labels.py BUILD

Checks that every test of BUILD has exactly one of the labels of tests/README.md, and prints how
many tests each label has. A default test may have the labels quick and long beside its own,
and any other test the label full. Programs that BUILD lacks are named; their cases are not known.
"""
import collections
import json
import pathlib
import subprocess
import sys
import tempfile

DEFAULT_LABELS = ("unit", "sim", "loopback", "mixed")
LABELS = (*DEFAULT_LABELS, "live", "slow", "bench")

# ctest writes its log into the folder that it is given, where a ctest may be running already.
with tempfile.TemporaryDirectory() as folder:
    pathlib.Path(folder, "CTestTestfile.cmake").write_text(f'subdirs("{pathlib.Path(sys.argv[1]).resolve()}")\n')
    listing = subprocess.check_output(["ctest", "--test-dir", folder, "--show-only=json-v1"])

counts = collections.Counter()
faults = []
for test in json.loads(listing)["tests"]:
    if "_NOT_BUILT" in test["name"]:
        print(test["name"])
        continue
    labels = next((item["value"] for item in test.get("properties", []) if item["name"] == "LABELS"), [])
    if {"quick", "long"} & set(labels) and any(label in DEFAULT_LABELS for label in labels):
        labels = [label for label in labels if label not in ("quick", "long")]
    elif "full" in labels:
        labels.remove("full")
    if len(labels) == 1 and labels[0] in LABELS:
        counts[labels[0]] += 1
    else:
        faults.append(f"'{test['name']}' has the labels {labels}")
print(", ".join(f"{counts[label]} {label}" for label in LABELS) + f"; {sum(counts.values())} in all")
if faults or not counts:
    sys.exit("\n".join(faults) or "there is no test")
