#!/usr/bin/env bash
# scripts/interop consul [OPTIONS]
#
# Runs Consul servers and our nodes on loopback, and checks what the servers say about the nodes and
# their services (docs/consul.md). With three servers, it also replaces C++ instances under a C++
# caller, lets the servers lose their quorum, and measures how soon a change of health arrives.
# Takes eight minutes. Not part of the matrix, because it takes eight minutes of processor time to
# build Consul.
#
#   --consul FILE  the program (default: build/consul, or else the one in $PATH)
#   --preset P     the preset to build: dev (default), release, asan, tsan or clang
#   --bin DIR      build nothing; memberlist-agent, consul_program and example_consul_service are in
#                  DIR
#   --keep         keep the output of all programs even after PASS
#
# The last line is `PASS`, `FAIL: why` or `SKIPPED: why`. Exit code 0 after PASS, 1 after FAIL or a
# wrong option, 77 after SKIPPED.
source "$(dirname "$0")/../../scripts/common.sh"
source interop/clusters/lib/build.sh

preset=dev bin="" consul="" arguments=()
while (($#)); do
    case "$1" in
        -h | --help) help_from "$0"; exit 0 ;;
        --consul) consul=$(cd "$caller_directory" && realpath -m "${2:-}"); shift ;;
        --preset) preset=${2:-}; shift ;;
        --bin) bin=$(cd "$caller_directory" && realpath -m "${2:-}"); shift ;;
        --keep) arguments+=("$1") ;;
        *) fail "unknown option '$1'; see --help" ;;
    esac
    shift
done
is_preset "$preset" || fail "unknown preset '$preset': dev, release, asan, tsan or clang"
[[ -n "$consul" || ! -x build/consul ]] || consul=$PWD/build/consul
[[ -n "$consul" ]] || consul=$(command -v consul) ||
    skip "there is no Consul; build it: (cd interop/consul && go build -ldflags=-checklinkname=0 -o ../../build/consul github.com/hashicorp/consul)"
[[ -n "$bin" ]] || build_programs "$preset" 0 memberlist-agent consul_program example_consul_service
command -v dig >/dev/null || skip "there is no dig; Debian's package is called dnsutils"
tests/consul/consul_client.py "$bin" "$consul" || exit 1
tests/consul/consul_services.py "$bin" "$consul" || exit 1
tests/consul/consul_changes.py "$bin" "$consul" || exit 1
tests/consul/consul_rollout.py "$bin" "$consul" || exit 1
exec tests/consul/consul.py --bin "$bin" --consul "$consul" "${arguments[@]}"
