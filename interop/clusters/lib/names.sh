# Sourced by scripts/interop and matrix.sh: the names that scripts/interop takes.

# The scenarios that take less than 30 s.
quick=(
    basic encrypted go-joins cpp-joins labels labels-encrypted key-rotation ipv6 large-meta user-messages
    rolling-restart mass-restart leave crash name-conflict
)
# What scripts/interop runs without arguments, in this order.
matrix=(
    "${quick[@]}" protocol-versions ghost plaintext-to-encrypted udp-only tcp-only pause tables partition-heal
    partition-heal-go packet-loss-10 packet-loss-25 packet-loss-40 delay-200 delay-262 delay-525
    serf-tcp-only serf-partition-heal serf-delay-262 swap scheduler upgrade old-peers serf guest transports twenty soak
)
# For --jobs: the scenarios that take longest, in that order, and those that need the machine for
# themselves, because no node may be suspected even for a moment.
longest=(
    soak twenty old-peers delay-525 delay-262 packet-loss-40 packet-loss-10 packet-loss-25 serf
    serf-tcp-only serf-delay-262 serf-partition-heal swap scheduler
    partition-heal-go udp-only partition-heal tables pause large-meta tcp-only upgrade delay-200
)
solitary=(key-rotation guest transports)

# is_among NAME OTHER...
is_among() { [[ " ${*:2} " == *" $1 "* ]]; }

# add_targets_of NAME: adds what it needs beyond the agent and go-peer to `targets`, `go_targets`
# and `packages`.
add_targets_of() {
    case "$1" in
        full) targets+=(memberlist-debug-members) ;;
        demo) [[ "$preset" == agent ]] || targets+=(demo-member) ;;
        old-peers) targets+=(memberlist-debug-codec memberlist-debug-ping) packages=old-peers ;;
        guest) packages=old-peers ;;
        transports) targets+=(memberlist-debug-{members,ping,recv}) packages=old-peers ;;
        swap) targets+=(example_ported_registry) && add_go_targets go_serf ;;
        swap-short) targets+=(example_ported_registry) ;;
        scheduler) targets+=(example_scheduler) && add_go_targets go_scheduler go_serf ;;
        serf | serf-*) add_go_targets go_serf datacenter ;;
    esac
}

add_go_targets() {
    local target
    for target in "$@"; do is_among "$target" "${go_targets[@]}" || go_targets+=("$target"); done
}

# command_of NAME: sets `command` to the script and the arguments that run it. Most names are the
# name of a file in scenarios/, the others add options to one.
command_of() {
    local options=()
    case "$1" in
        packet-loss-10 | packet-loss-25 | packet-loss-40) options=(packet-loss --loss "${1##*-}") ;;
        delay-200) options=(delay) ;;
        delay-262) options=(delay --delay 262 --jitter 38 --seconds 60) ;;
        delay-525) options=(delay --delay 525 --jitter 75 --seconds 60) ;;
        partition-heal-go) options=(partition-heal --nodes-go 4 --nodes-cpp 0) ;;
        twenty) options=(soak --nodes-go 10 --nodes-cpp 10 --seconds 600) ;;
        soak) options=(soak --seconds 3600) ;;
        old-peers | serf | consul | guest | transports) command=("interop/clusters/$1.sh"); return ;;
        *) options=("$1") ;;
    esac
    command=(interop/clusters/cluster.sh "${options[@]}")
}

# takes_memberlist: whether the script in `command` knows that option.
takes_memberlist() { [[ "${command[0]}" == */cluster.sh ]]; }

is_scenario() {
    [[ " ${matrix[*]} consul " == *" $1 "* ]] || [[ "$1" =~ ^[a-z0-9-]+$ && -f "interop/clusters/scenarios/$1.sh" ]]
}

# print_names: every name, with what it does, and the matrix.
print_names() {
    local file name command
    for file in interop/clusters/scenarios/*.sh; do
        printf '  %-24s%s\n' "$(basename "$file" .sh)" "$(sed -n '1s/^# //p' "$file")"
    done
    printf '  %-24s%s\n' old-peers "Debian's serf and alertmanager, with older versions of memberlist."
    printf '  %-24s%s\n' serf "Our nodes as members of Serf clusters, with the newest Serf and Debian's."
    printf '  %-24s%s\n' consul "Our nodes as clients in a Consul datacenter. Needs a Consul, see --help."
    printf '  %-24s%s\n' guest "Compares added agents with added Go members in Alertmanager, Serf, Consul and dskit."
    printf '  %-24s%s\n' transports "Our programs with dskit's transport, and with Alertmanager's for TLS."
    printf '\nScenarios with options set:\n'
    for name in "${matrix[@]}"; do
        command_of "$name"
        [[ "${command[*]}" == "interop/clusters/cluster.sh $name" || "$name" =~ ^(old-peers|serf|guest|transports)$ ]] ||
            printf '  %-24s%s\n' "$name" "${command[*]:1}"
    done
    printf '\nThe matrix, beginning with those of --quick:\n'
    fold -s -w 100 <<<"${matrix[*]}" | sed 's/^/  /'
}
