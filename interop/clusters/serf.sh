#!/usr/bin/env bash
# scripts/interop serf [OPTIONS] [SCENARIO...]
#
# Runs clusters of Serf's agents and `memberlist-agent --serf` on loopback: the newest Serf, and
# Debian's older one where it is installed. tests/interop/serf/scenarios.py describes the scenarios;
# without a name, all run at the same time, in about a minute. With MEMBERLIST_TEST_BOUNDS=1, the
# bounds on time apply, too.
#
#   --preset P     the preset to build: dev (default), release, asan, tsan or clang
#   --bin DIR      build nothing; memberlist-agent and serf are in DIR
#   --keep         keep the output of all programs even after PASS
#
# The last line is `PASS`, `FAIL: which` or `SKIPPED: why`. Exit code 0 after PASS, 1 after FAIL or
# a wrong option, 77 after SKIPPED.
source "$(dirname "$0")/../../scripts/common.sh"
source interop/clusters/lib/build.sh

preset=dev bin="" arguments=()
while (($#)); do
    case "$1" in
        -h | --help) help_from "$0"; exit 0 ;;
        --preset) preset=${2:-}; shift ;;
        --bin) bin=$(cd "$caller_directory" && realpath -m "${2:-}"); shift ;;
        *) arguments+=("$1") ;;
    esac
    shift
done
is_preset "$preset" || fail "unknown preset '$preset': dev, release, asan, tsan or clang"
[[ -n "$bin" ]] || scenario_go_target=go_serf build_programs "$preset" 1 memberlist-agent datacenter
exec tests/interop/serf/serf.py --bin "$bin" "${arguments[@]}"
