# The short form of `swap`, without faults: only the order of the hooks, and the records.

source interop/clusters/lib/swap_registry.sh

story() {
    join_and_write
    leave_and_count
}

run_scenario() {
    tell_twice story --go-peer "$go_peer"
    check_nothing_differs
}
