#!/usr/bin/env bash
# selection.sh
#
# What scripts/test asks of CMake and ctest, which are stubs here.
source "$(dirname "$0")/../support/shell_tests.sh"

copy_scripts
# shellcheck disable=SC2016  # for the stub
write_stub cmake 'echo "$CMAKE_BUILD_PARALLEL_LEVEL jobs"'
write_stub ctest ''
export PATH=$dir/bin:$PATH CMAKE_BUILD_PARALLEL_LEVEL=5
unset CTEST_PARALLEL_LEVEL
script=$dir/project/scripts/test

# selects TARGET OPTIONS ARGUMENTS...: OPTIONS is a pattern for the last ones of ctest.
selects() {
    expect "'${*:3}' builds $1" 0 "--target $1\$" "$script" "${@:3}"
    expect "'${*:3}' selects $2" 0 "results.xml $2\$" "$script" "${@:3}"
}

default='--label-regex ..unit.sim.loopback.mixed..'
selects quick '--label-regex ..quick..'
selects all "$default" --all
selects all "$default" --all asan
selects all "$default -LE quick" asan --all -LE quick
selects all '-R probe' -R probe
selects all --tests-regex=probe --tests-regex=probe
selects all '-L live' -L live --all
expect "the quick run names the rest" 0 "scripts/test --all runs the rest" "$script"
expect "the user's number of jobs holds" 0 "^5 jobs" "$script"
expect "and tests follow it" 0 "--parallel 15 " "$script"
expect "unless they have their own" 0 "--parallel 4 " env CTEST_PARALLEL_LEVEL=4 "$script"
expect "without one, CMake still gets a number" 0 "^[0-9]+ jobs" env -u CMAKE_BUILD_PARALLEL_LEVEL "$dir/project/scripts/build"
expect "a wrong number is named" 1 "LEVEL must be .* not 'many'" env CMAKE_BUILD_PARALLEL_LEVEL=many "$script"
conclude
