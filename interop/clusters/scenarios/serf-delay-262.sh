# Serf with packets 262 ms late: the C++ node heals a partition and finds a restarted member.
#
# The jitter is so small that every round trip exceeds the probe timeout of 500 ms.

source interop/clusters/lib/serf_nodes.sh

prepare_host() { delay 262 10 "$1"; }

run_scenario() {
    start_all
    check_reconnects $(of_kind cpp)
    end_delay
}
