# A cluster of the last release is upgraded node by node, and then goes back. No node fails.

scenario_go=1 scenario_cpp=3 scenario_timeout=240 scenario_takes="release" scenario_packages=test
check_counts() { ((cpp_count >= 2)) || fail "this scenario needs two C++ nodes"; }
# Not every release has the preset agent.
prepare_scenario() { build_release "$release" "${preset/agent/dev}"; }

declare -A is_upgraded=()
program_of() {
    case $(kind_of "$1") in
        go) echo "$go_peer" ;;
        *) if [[ -n "${is_upgraded[$1]:-}" ]]; then echo "$bin/memberlist-agent"; else echo "$release_bin/memberlist-agent"; fi ;;
    esac
}

flags_of() { flags=(--meta "$(meta_of "$1")" --send-every 500ms); }

run_scenario() {
    local name
    start_all
    check_together "all C++ nodes run $release"
    for name in $(of_kind cpp); do
        is_upgraded[$name]=1
        restart "$name"
        check_together "$name runs this version"
    done
    for name in $(of_kind cpp); do
        unset "is_upgraded[$name]"
        restart "$name"
        check_together "$name runs $release again"
    done
    check_members
}

# restart NAME: it leaves, and rejoins through a node that runs the other version, where there is
# one.
restart() {
    local seed others
    others=$(others_than "$1")
    leave "$1"
    wait_until "all others saw $1 leave" everyone_lists_all
    for seed in $others; do
        [[ $(program_of "$seed") == "$(program_of "$1")" || $(kind_of "$seed") == go ]] || break
    done
    start_node "$1" "$seed"
}

# check_together WHAT: all nodes list each other and hear each other by packet and by stream.
check_together() {
    wait_until "$1, and every node lists all ${#nodes[@]}" everyone_lists_all
    wait_until "every node hears all others by packet and by stream" everyone_hears_everyone_since "$(since_start)"
}
