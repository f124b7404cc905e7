#!/usr/bin/env bash
# scripts/interop guest [OPTIONS]
#
# Checks that a cluster is no worse for having C++ members than for having as many Go members. Each
# part runs two clusters of two Go nodes side by side. One gets six memberlist-agents, the other six
# more Go nodes.
#
# The parts `alertmanager` and `alertmanager-tls` require, with the agents:
#
#   - none of 30 silences may take longer than 1.5 s to reach the other Alertmanager;
#   - notifications may be at most 1 s slower, and no more of them may be sent twice;
#   - an Alertmanager may send at most 10 % more bytes in packets and, without TLS, in all;
#   - the two may log no more warnings, although an agent is told to broadcast on a topic.
#
# Two figures about push/pulls are only reported, and need a --state-seconds of several minutes: the
# bytes of an Alertmanager's answers on streams, and when a new Alertmanager has silences if its
# seed is an added member.
#
# In the parts `serf` and `consul` (a server and a client), the added members join, pass on 30 user
# events, idle, and leave. With the agents:
#
#   - at most three more events may be lost or take longer than 1.5 s; gossip misses some by chance;
#   - the two nodes may log no more warnings, show no more members as failed, and run a catch-all
#     handler (in Consul, a watch on events) no more often than the events and members explain;
#   - they may send at most 10 % more bytes in packets; a Consul server's count includes its RPC;
#   - the same holds for the whole run, with joins, leaves and the answers on streams. After the
#     joins, streams go to random members, so the two count with their even share of all answers.
#     The push/pulls that they begin themselves do not depend on who answers, and are left out;
#   - the joins may not take one more stream each;
#   - after the joins, there may be no more streams than Go members could open.
#
# In the parts `dskit`, `dskit-60` and `dskit-60-at-once`, two nodes on Grafana's dskit write ring
# heartbeats for 30 s. In the last two, one has 60 instances of 512 tokens, whose heartbeats travel
# one by one or in one message of 160 kB. With the agents, neither node may miss one of the other's,
# or log more warnings.
#
#   --part NAME          run only this part; may be repeated
#   --consul FILE        the program (default: build/consul, or else the one in $PATH)
#   --preset P           the preset to build: dev (default), release, asan, tsan or clang
#   --bin DIR            build nothing of ours; memberlist-agent is in DIR
#   --relay BOOL         pass --relay to the agents beside Alertmanager and dskit
#   --state-seconds N    how long to watch Alertmanager's push/pulls at the end (default 3)
#   --keep               keep the output of all programs even after PASS
#
# A part takes up to a minute and a half, in a network namespace with only loopback, and is skipped
# if its program is missing. `scripts/bootstrap old-peers` installs Alertmanager and Serf. The last
# line is `PASS`, `FAIL: why` or `SKIPPED: why`, with exit code 0, 1 or 77.
source "$(dirname "$0")/../../scripts/common.sh"
for part in build sanitizers; do source "interop/clusters/lib/$part.sh"; done

preset=dev bin="" consul=consul packages=old-peers options=()
[[ ! -x build/consul ]] || consul=$PWD/build/consul
while (($#)); do
    case "$1" in
        -h | --help) help_from "$0"; exit 0 ;;
        --keep) options+=("$1"); shift; continue ;;
        --part | --consul | --preset | --bin | --relay | --state-seconds) ;;
        *) fail "unknown option '$1'; see --help" ;;
    esac
    (($# >= 2)) || fail "$1 needs a value"
    case "$1" in
        --part) [[ "$2" =~ ^(alertmanager(-tls)?|serf|consul|dskit(-60(-at-once)?)?)$ ]] || fail "unknown part '$2'; see --help"
            options+=("$1" "$2") ;;
        --consul) consul=$(cd "$caller_directory" && realpath -m "$2")
            [[ -f "$consul" && -x "$consul" ]] || fail "--consul: '$2' is not a program" ;;
        --preset) preset=$2 ;;
        --bin) bin=$(cd "$caller_directory" && realpath -m "$2") ;;
        --relay) [[ "$2" =~ ^(true|false)$ ]] || fail "--relay takes true or false"; options+=("$1" "$2") ;;
        --state-seconds) [[ "$2" =~ ^[0-9]{1,4}$ ]] || fail "$1 takes 0 to 9999"; options+=("$1" "$2") ;;
    esac
    shift 2
done
is_preset "$preset" || fail "unknown preset '$preset': dev, release, asan, tsan or clang"
[[ -n "$bin" ]] || build_programs "$preset" 0 memberlist-agent
need_program memberlist-agent

dskit_node=dskit-node
[[ "${options[*]}" == *--part* && "${options[*]}" != *dskit* ]] || build_dskit_node
become_isolated python3 -B -u tests/interop/guest/main.py "$bin/memberlist-agent" \
    --consul "$consul" --dskit "$dskit_node" "${options[@]}"
