#!/usr/bin/env bash
# lanes.sh
#
# scripts/ci in a copy of the scripts, with stubs for all that it calls.
set -euo pipefail

work=$(mktemp -d "${TMPDIR:-/tmp}/lanes.XXXXXX")
trap 'rm -r "$work"' EXIT
cp -r "$(dirname "$0")/../../scripts" "$work/scripts"
cd "$work"
mkdir -p bin build/dev interop tests/{unit,new}
touch tests/{unit,new}/CMakeLists.txt

# stub FILE [CODE]: notes that it was called.
stub() {
    printf '#!/bin/sh\necho "%s $*" >>calls\n%s\n' "$(basename "$1")" "${2:-}" >"$1"
    chmod +x "$1"
}
for script in bench bootstrap build checks/file-sizes checks/layering demo docs format interop lint package sim; do
    stub "scripts/$script"
done
passed="echo '<testsuite><testcase name=\"a\" status=\"run\"/></testsuite>'"
printf '#!/bin/sh\necho go1.26.0\n' >bin/go && chmod +x bin/go
stub scripts/test "$passed >build/dev/results.xml"
stub bin/ctest "while [ \"\$1\" != --output-junit ]; do shift; done; $passed >\"\$2\""
stub scripts/checks/batches "$passed >\"\$1\""

ci() {
    code=0
    rm -f calls
    PATH=$work/bin:$PATH scripts/ci "$@" >output 2>&1 || code=$?
}
# holds STATEMENT COMMAND...
holds() {
    "${@:2}" || { echo "FAILED  $1"; cat output; exit 1; }
    echo "ok      $1"
}

ci
holds "it passes if every lane does" test "$code" = 0
holds "it calls scripts/test" grep -qx 'test ' calls
holds "and then the default tests of any folder but those for sanitizers" grep -q 'mixed tests in tests/new (dev)' output
holds "it builds them first" grep -q '^build dev .* tests/new/all$' calls
holds "the unit tests run with sanitizers" grep -q 'tests in tests/unit .*(asan)' output
holds "and in batches" grep -q '^batches .*label-regex ^(unit|loopback). --label-exclude ^(full|long)' calls
holds "but the long ones without" grep -q 'long tests in tests/unit (dev)' output
holds "the other lanes leave out the label full" test "$(grep '^ctest' calls | grep -vc 'label-exclude [^ ]*full')" = 1
holds "checks without a build come first" test "$(grep -m 1 -oE '^(lint|test|build)' calls)" = lint
calls=$(cut -d " " -f 1 calls)

stub scripts/format "exit 1"
ci
holds "it fails if a lane does" test "$code" = 1
holds "the other lanes still run" test "$(cut -d " " -f 1 calls)" = "$calls"
holds "the last line counts the failure" grep -qxE '[0-9]+ passed, 1 failed, 0 skipped' <(tail -n 1 output)

stub scripts/format
stub bin/ctest
ci
holds "tests that leave no results fail" test "$code" = 1

ci --full
holds "--full runs all default tests" grep -qx 'test --all' calls
holds "and those with other memberlists" grep -q 'slow tests in .*tests/interop/clusters' output
holds "and all live clusters with sanitizers" grep -q 'live tests in .* tests/interop/clusters (asan)' output
holds "and the long unit tests, too" grep -q 'long tests in tests/unit (asan)' output
holds "only the gate's five lanes leave out tests" test "$(grep -c '^ctest .*label-exclude' calls)" = 5

ci --full papers
holds "a part runs alone" test "$(grep -cE '^(test|lint|ctest) ' calls)" = 1
ci nosuch
holds "an unknown part is refused before anything runs" test "$code" = 1 -a ! -e calls

git init -q .
printf '%s\n' build calls output >.gitignore
# repeats PROGRAMS: of these three parts, --full runs those that call these programs.
repeats() {
    ci --full checks demo packages
    touch calls
    [[ "$(grep -oE '^(lint|demo|package)' calls | xargs)" == "$1" ]]
}
stub scripts/package "test -e build/repaired"
holds "--full runs all parts at first" repeats "lint demo package"
touch build/repaired
holds "it resumes with the part that failed" repeats package
holds "then nothing is left" repeats ""
holds "and it passes" test "$code" = 0
echo text >README.md
holds "prose repeats only the parts that read it" repeats "lint package"
echo code >new.cpp
holds "code repeats all" repeats "lint demo package"
ci demo
holds "without --full, a part always runs" grep -q '^demo' calls
