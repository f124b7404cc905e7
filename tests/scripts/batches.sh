#!/usr/bin/env bash
# batches.sh
#
# scripts/checks/batches, with a script in place of a Catch2 program.
set -euo pipefail

checks=$(cd "$(dirname "$0")/../../scripts/checks" && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/batches.XXXXXX")
trap 'rm -r "$work"' EXIT
cd "$work"
for number in $(seq 41); do
    echo "add_test([[case $number]] $work/program name$number)"
    echo "set_tests_properties([[case $number]] PROPERTIES LABELS unit WORKING_DIRECTORY $work)"
done >CTestTestfile.cmake

# ends_with COUNTS CODE [LABEL]: CODE runs in the program, where $cases is the number of its cases.
ends_with() {
    # shellcheck disable=SC2016  # the program expands these
    printf '#!/bin/sh\necho "$1" >>calls\ncases=$(echo "$1" | tr , "\\n" | wc -l)\n%s\n' "$2" >program
    chmod +x program
    rm -f calls
    local code=0
    "$checks/batches" results.xml --label-regex "${3:-unit}" >output || code=$?
    [[ "$code $("$checks/results" results.xml | tail -n 1)" == "$1, 0 skipped" ]]
}
# holds STATEMENT COMMAND...
holds() {
    "${@:2}" || { echo "FAILED  $1"; cat output; exit 1; }
    echo "ok      $1"
}

# shellcheck disable=SC2016  # the program expands it
passes='echo "All tests passed (1 assertion in $cases test cases)"'
holds "each case counts" ends_with "0 41 passed, 0 failed" "$passes"
holds "and runs once" test "$(tr , '\n' <calls | sort)" = "$(seq -f name%g 41 | sort)"
holds "in two processes" test "$(wc -l <calls)" = 2
holds "a leak after the last case fails its batch" ends_with "1 40 passed, 1 failed" "$passes; test \$cases = 40"
holds "so does a case that the program does not know" ends_with "1 1 passed, 40 failed" "cases=1; $passes"
holds "and a program that ends early" ends_with "1 0 passed, 41 failed" "exit 0"
holds "a run without cases fails" ends_with "1 0 passed, 0 failed" "$passes" other
