# Serf with both kinds on each side: the C++ nodes heal a partition and find a restarted member.

source interop/clusters/lib/serf_nodes.sh
scenario_go=3 scenario_cpp=2 scenario_profile=local

run_scenario() {
    start_all
    check_reconnects go-1 cpp-1
}
