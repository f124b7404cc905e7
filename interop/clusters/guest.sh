#!/usr/bin/env bash
# scripts/interop guest [OPTIONS]
#
# Checks that a cluster is no worse for having C++ members than for having as many Go members. It
# covers Alertmanager (Debian's), not Serf or Consul.
#
# Two clusters of two Alertmanagers run side by side. One gets six memberlist-agents, the other six
# more Alertmanagers. With the agents:
#
#   - none of 30 silences may take longer than 1.5 s to reach the other Alertmanager;
#   - notifications may be at most 1 s slower, and no more of them may be sent twice;
#   - an Alertmanager may send at most 10 % more bytes in packets;
#   - the two may log no more warnings, although an agent is told to broadcast on a topic.
#
# Two figures about push/pulls are only reported, and need a --state-seconds of several minutes: the
# bytes of an Alertmanager's answers on streams, and when a new Alertmanager has silences if its
# seed is an added member. Agents have no application state to give it.
#
#   --preset P           the preset to build: dev (default), release, asan, tsan or clang
#   --bin DIR            build nothing; memberlist-agent is in DIR
#   --relay BOOL         pass --relay to the agents; with false, the check fails
#   --state-seconds N    how long to watch the push/pulls at the end (default 3)
#   --keep               keep the output of all programs even after PASS
#
# It takes about a minute, in a network namespace of its own. The last line is `PASS`, `FAIL: why`
# or `SKIPPED: why`, with exit code 0, 1 or 77. `scripts/bootstrap old-peers` installs Alertmanager.
source "$(dirname "$0")/../../scripts/common.sh"
for part in build sanitizers; do source "interop/clusters/lib/$part.sh"; done

preset=dev bin="" packages=old-peers options=()
while (($#)); do
    case "$1" in
        -h | --help) help_from "$0"; exit 0 ;;
        --keep) options+=("$1"); shift; continue ;;
        --preset | --bin | --relay | --state-seconds) ;;
        *) fail "unknown option '$1'; see --help" ;;
    esac
    (($# >= 2)) || fail "$1 needs a value"
    case "$1" in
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

isolated=(unshare --net)
((EUID == 0)) || isolated+=(--map-root-user)
"${isolated[@]}" true 2>/dev/null || skip "cannot create a network namespace"
exec "${isolated[@]}" sh -c 'ip link set lo up && exec "$@"' sh \
    python3 -B interop/clusters/guest/main.py "$bin/memberlist-agent" "${options[@]}"
