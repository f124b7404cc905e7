# Sourced by the scripts that run nodes: builds the programs where --bin does not say where they
# are.

# The group of packages that scripts/bootstrap installs; empty: its default.
packages=""

# build_programs PRESET GO-NODES TARGET...: installs what is missing, builds the targets, and
# go-peer or the scenario's Go program if GO-NODES is not 0, and sets `bin`. Whatever goes wrong,
# the last line is a verdict.
build_programs() {
    local preset=$1 go_nodes=$2 targets=("${@:3}")
    scripts/bootstrap ${packages:+"$packages"} || end_with_failure "scripts/bootstrap failed, see above"
    if ((go_nodes > 0)); then
        local target=${scenario_go_target:-go_peer}
        can_build_go_target "$target" ||
            skip "no Go nodes, because there is no $(go_needed_by "$target") or its modules are missing"
        targets+=("$target")
    fi
    pass_signals_on report_interrupt
    run_stoppable scripts/build "$preset" "${targets[@]}" ||
        end_with_failure "the build failed, see above: scripts/build $preset ${targets[*]}"
    trap - HUP INT TERM
    bin=build/$preset/bin
    use_sanitizer_options
}

# go_needed_by TARGET
go_needed_by() { if [[ $1 == go_peer ]]; then echo "Go 1.18 or later"; else echo "Go 1.26 or later"; fi; }

# build_dskit_node: sets `dskit_node`, which does not exist without Go or its modules.
build_dskit_node() {
    dskit_node=$PWD/build/dskit-node
    interop/dskit/build.sh || (($? == 77)) || end_with_failure "interop/dskit does not build"
}

# become_isolated COMMAND...: runs it in a network namespace with only loopback.
become_isolated() {
    local isolated=(unshare --net)
    ((EUID == 0)) || isolated+=(--map-root-user)
    "${isolated[@]}" true 2>/dev/null || skip "cannot create a network namespace"
    exec "${isolated[@]}" sh -c 'ip link set lo up && exec "$@"' sh "$@"
}

# need_program NAME: fails unless $bin holds it.
need_program() {
    [[ -x "$bin/$1" ]] || end_with_failure "no $1 in '$bin'; without --bin it is built"
}

skip() {
    loud "SKIPPED: $1"
    echo "SKIPPED: $1"
    exit 77
}

end_with_failure() {
    echo "FAIL: $1"
    exit 1
}

report_interrupt() { echo "FAIL: interrupted"; }
