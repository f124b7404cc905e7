#!/usr/bin/env bash
# scripts/interop transports [OPTIONS]
#
# Runs our programs with real nodes of four kinds, side by side: dskit plain, with TLS and a label,
# and with Snappy, and Alertmanager with mutual TLS. In each:
#
#   - an agent joins through a Go node, and a Go node through the agent;
#   - while nothing fails, nobody is suspected and nobody logs a warning;
#   - the debug tools and doctor work, and without --transport they and the agent name it;
#   - dskit's rings are shown with the shares that dskit counts, and doctor finds a stale instance;
#   - looking sends an Alertmanager no packets, and costs it neither descriptors nor gigabytes;
#   - each side sees the other's leave as a leave, and its crash as a crash.
#
# Then, with large states, a Go node gets the state through an agent, and doctor finds nothing.
#
#   --seconds N    how long nothing fails (default 30)
#   --cost         instead, print the CPU time and memory of agents beside dskit nodes that have the
#                  same traffic, over --seconds
#   --preset P     the preset to build: dev (default), release, asan, tsan or clang
#   --bin DIR      build nothing of ours; the agent and the debug tools are in DIR
#
# It takes about five minutes, in a network namespace with only loopback. The last line is `PASS`,
# `FAIL: why` or `SKIPPED: why`, with exit code 0, 1 or 77.
source "$(dirname "$0")/../../scripts/common.sh"
for part in build sanitizers; do source "interop/clusters/lib/$part.sh"; done

preset=dev bin="" packages=old-peers seconds=30 script=transports
while (($#)); do
    case "$1" in
        -h | --help) help_from "$0"; exit 0 ;;
        --cost) script=transport_cost; shift; continue ;;
        --preset | --bin | --seconds) (($# >= 2)) || fail "$1 needs a value" ;;
        *) fail "unknown option '$1'; see --help" ;;
    esac
    case "$1" in
        --preset) preset=$2 ;;
        --bin) bin=$(cd "$caller_directory" && realpath -m "$2") ;;
        --seconds) [[ "$2" =~ ^[1-9][0-9]{0,4}$ ]] || fail "$1 takes 1 to 99999"; seconds=$2 ;;
    esac
    shift 2
done
is_preset "$preset" || fail "unknown preset '$preset': dev, release, asan, tsan or clang"
[[ -n "$bin" ]] || build_programs "$preset" 0 memberlist-agent memberlist-debug-{members,ping,recv}
need_program memberlist-agent
build_dskit_node
[[ -x "$dskit_node" ]] || skip "there is no Go, or the modules of interop/dskit are missing"
become_isolated python3 -B -u "tests/interop/guest/$script.py" "$(realpath "$bin")" "$dskit_node" "$seconds"
