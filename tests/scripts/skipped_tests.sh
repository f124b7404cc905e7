#!/usr/bin/env bash
# skipped_tests.sh
#
# Tests that start Chromium or Prometheus exit with code 77 where these are missing. ctest then
# reports them as skipped, not as passed.
source "$(dirname "$0")/../support/shell_tests.sh"

tests=$(cd "$(dirname "$0")/.." && pwd)
# `python3` itself may be a script that needs other programs.
python=$(python3 -c 'import sys; print(sys.executable)')
mkdir "$dir/bin"

# is_skipped WHY SCRIPT ARGUMENTS...: runs a test where no program is installed.
is_skipped() {
    expect "$2 ${*:3}" 77 "SKIPPED: $1" env PATH="$dir/bin" "$python" -B "$tests/$2" --bin "$dir/bin" "${@:3}"
}

for part in cluster serf sizes; do is_skipped "there is no Chromium" page/page_test.py "$part"; done
is_skipped "there is no Prometheus" docs/guide/dashboard.py prometheus
conclude
