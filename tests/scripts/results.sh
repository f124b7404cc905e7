#!/usr/bin/env bash
# results.sh
#
# scripts/checks/results, with what a real ctest writes about tests that pass, fail, are skipped or
# lack their program.
set -euo pipefail

results=$(cd "$(dirname "$0")/../.." && pwd)/scripts/checks/results
work=$(mktemp -d "${TMPDIR:-/tmp}/results.XXXXXX")
trap 'rm -r "$work"' EXIT
cd "$work"
cat >CTestTestfile.cmake <<'END'
add_test(passes sh -c true)
add_test(fails sh -c false)
add_test(explains sh -c "echo 'ok      one' && echo 'FAILED  two: heard twice' && false")
add_test(skips sh -c "echo '*** SKIPPED: needs root ***' && exit 77")
add_test(lost ./no-such-program)
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
END

# expect PATTERN EXIT-CODE OUTPUT
expect() {
    local output code=0
    rm -f results.xml
    ctest --output-junit results.xml -R "$1" >/dev/null 2>&1 || true
    output=$("$results" results.xml) || code=$?
    [[ "$code" == "$2" && "$output" == "$3" ]] || { echo "FAILED  $1: exit code $code, and: $output"; exit 1; }
    echo "ok      $1"
}

expect 'passes|skips' 0 $'SKIPPED: skips (needs root)\n1 passed, 0 failed, 1 skipped'
expect 'passes|fails' 1 $'FAILED: fails\n1 passed, 1 failed, 0 skipped'
expect explains 1 $'FAILED: explains\n    FAILED  two: heard twice\n0 passed, 1 failed, 0 skipped'
expect 'passes|lost' 1 $'FAILED: lost\n1 passed, 1 failed, 0 skipped'
expect nothing 1 '0 passed, 0 failed, 0 skipped'
