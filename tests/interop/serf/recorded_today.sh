#!/usr/bin/env bash
# recorded_today.sh BIN: records messages of Serf, and runs the tests of recorded messages on them.
source "$(dirname "$0")/../../support/shell_tests.sh"
prefer_own_network "$@"

bin=$1
[[ -x "$bin/serf-recorder" ]] || skip "no serf-recorder in $bin. Install Go 1.26 or later and build again"
"$bin/serf-recorder" >"$dir/recorded.json"
SERF_RECORDED=$dir/recorded.json "$bin/unit_serf" 'recorded messages are read and written as by Serf' | tee "$dir/result"
grep -q 'All tests passed' "$dir/result"
