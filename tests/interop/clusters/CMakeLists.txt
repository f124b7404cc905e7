# Clusters of Go and C++ nodes; the scenarios are in interop/clusters.

foreach(script interop-basic.sh interop-encrypted.sh interop-go-joins.sh)
    interop_test(mixed "scripts/${script}" QUICK ${PROJECT_SOURCE_DIR}/scripts/${script} --bin ${bin})
endforeach()
interop_test(mixed "scripts/interop-udp-only.sh" ${PROJECT_SOURCE_DIR}/scripts/interop-udp-only.sh --bin ${bin} --seconds 5)

interop_test(mixed "a Go registry cannot tell that one member is ours" ${PROJECT_SOURCE_DIR}/scripts/interop swap-short --bin ${bin})

# What scripts/demo runs. Only this test and the next notice if demo-member and the scenario drift
# apart; the second needs no Go, and passes each option that reaches the member.
set(demo ${PROJECT_SOURCE_DIR}/scripts/interop demo --bin ${bin})
interop_test(mixed "the demo" QUICK ${demo})
interop_test(loopback "the demo without Go, and with options" ${demo} --go 0 --cpp 5 --seconds 1
    --label blue --key-bits 256 --compression lz4 --protocol 5 --delegate-versions 2,5,4)

# cluster_test(NAME SCENARIO OPTIONS...): runs `scripts/interop SCENARIO`. Its timeout is shorter
# than ctest's, so that it can still print the logs.
function(cluster_test name scenario)
    interop_test(live "${name}" ${PROJECT_SOURCE_DIR}/scripts/interop ${scenario} --bin ${bin} --timeout 150 ${ARGN})
endfunction()

# The quick scenarios. `scripts/interop` runs more of them, and for longer.
foreach(scenario encrypted go-joins cpp-joins labels labels-encrypted ipv6 large-meta rolling-restart
        mass-restart leave crash name-conflict protocol-versions ghost udp-only partition-heal)
    cluster_test("${scenario}" ${scenario})
endforeach()
cluster_test("tables" tables --release none)  # building a release takes minutes
# Under ThreadSanitizer, compressing 5 MB takes so long that nodes on a busy machine answer too
# late.
set(large_bytes 5000000)
if(sanitized)
    set(large_bytes 300000)
endif()
cluster_test("user-messages" user-messages --large-bytes ${large_bytes})
cluster_test("basic, no node fails in 15 s" basic --seconds 15)
cluster_test("basic, protocol 5, delegate versions, compression none" basic --seconds 1
    --protocol 5 --delegate-versions 2,5,4 --compression none)
cluster_test("hosts of their own" basic --hosts --nodes-go 2 --nodes-cpp 2 --seconds 1)
cluster_test("hosts with packets late and out of order" delay --seconds 5)
cluster_test("Go suspects C++, which refutes" go-suspects-cpp)
cluster_test("C++ suspects Go, which refutes" cpp-suspects-go)
# Among five, gossip can miss a node with a Go node's refutation, which Go does not repeat.
cluster_test("paused nodes refute" refute --go 2 --cpp 2)
cluster_test("metadata change both ways" meta-updates)
cluster_test("basic, label and AES-256, compression none" basic --seconds 1
    --label blue --key-bits 256 --compression none)
cluster_test("Go and C++ refuse each other" merge-refused)
cluster_test("256 user broadcasts both ways" broadcasts-256)
cluster_test("C++ cluster, lz4, label and AES-256" full --go 0 --cpp 5 --compression lz4 --label blue --key-bits 256)
# Nothing may run beside it, because no node may be suspected even for a moment.
cluster_test("key-rotation" key-rotation)
set_tests_properties("interop: key-rotation" PROPERTIES RUN_SERIAL TRUE)

# The module interop/go. With an empty cache, Go first compiles its standard library for -race.
with_recent_go(go_test ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local GOPROXY=off ${GO_EXECUTABLE})
set(options -trimpath -vet=off memberlist-cpp/cluster)
# The package's own module has the lowest memberlist, and that of the test rigs the newest.
set(with_lowest ${go_test} -C ${PROJECT_SOURCE_DIR}/interop/go test)
set(with_newest ${go_test} -C ${PROJECT_SOURCE_DIR}/interop test)
# The race detector crashes if two threads fire timers of one synctest bubble at once
# (golang/go#78156). It finds races between goroutines on one thread, too.
interop_test(mixed "the Go package" ${with_newest} -race -cpu 1 ${options})
interop_test(mixed "the Go package, on all cores" QUICK ${with_newest} ${options})
interop_test(mixed "the Go package, with the lowest memberlist" ${with_lowest} ${options})
with_recent_go(import ${CMAKE_CURRENT_SOURCE_DIR}/go_import.sh ${GO_EXECUTABLE} ${bin}/go-peer)
interop_test(mixed "the Go package, imported from outside the checkout" ${import})

# It downloads modules.
with_recent_go(others ${CMAKE_CURRENT_SOURCE_DIR}/other_memberlists.sh ${GO_EXECUTABLE} ${bin})
interop_test(slow "other versions of memberlist, and a fork" ${others})

# Between them, these have each layer of a packet, and each way in which a member comes and goes.
memberlist_gate_keeps(live
    "interop: udp-only"
    "interop: partition-heal"
    "interop: labels-encrypted"
    "interop: rolling-restart"
    "interop: leave"
    "interop: crash"
    "interop: name-conflict"
    "interop: user-messages"
    "interop: Go suspects C++, which refutes"
    "interop: C++ cluster, lz4, label and AES-256")
