# Tests with real processes on loopback: memberlist-agent alone, in clusters of its own, and with
# Go's memberlist. Each takes two of the four slots of the test presets, so that at most two run at
# a time: on a busy machine nodes look slow to each other, and these tests measure that.

# is_recent_go(RESULT PROGRAM): sets RESULT to whether PROGRAM is a Go that can build interop/. It
# is also a VALIDATOR for find_program.
function(is_recent_go result program)
    execute_process(COMMAND ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local "${program}" env GOVERSION
        RESULT_VARIABLE exit_code OUTPUT_VARIABLE version ERROR_QUIET)
    set(${result} FALSE PARENT_SCOPE)
    if(exit_code EQUAL 0 AND version MATCHES "^go([0-9.]+)" AND CMAKE_MATCH_1 VERSION_GREATER_EQUAL 1.26)
        set(${result} TRUE PARENT_SCOPE)
    endif()
endfunction()

# The Go programs of interop/ are built wherever a suitable Go is found: by scripts/build, or else
# by CMake in the same places. It is checked each time, because it may have been replaced or removed
# since.
find_program(GO_EXECUTABLE go PATHS /usr/local/go/bin VALIDATOR is_recent_go)
set(go_offline ${CMAKE_COMMAND} -E env GOTOOLCHAIN=local GOPROXY=off)
set(go_builds_peer FALSE)
is_recent_go(go_is_recent "${GO_EXECUTABLE}")
if(go_is_recent)
    execute_process(COMMAND ${go_offline} ${GO_EXECUTABLE} list -deps ./go-peer
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/interop RESULT_VARIABLE go_result OUTPUT_QUIET ERROR_VARIABLE go_error)
    if(go_result EQUAL 0)
        set(go_builds_peer TRUE)
    endif()
endif()

# go_program(TARGET FOLDER): builds interop/FOLDER as bin/FOLDER.
function(go_program target folder)
    file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/interop/${folder}/*.go)
    add_custom_command(
        OUTPUT ${CMAKE_BINARY_DIR}/bin/${folder}
        COMMAND ${go_offline} ${GO_EXECUTABLE} build -trimpath -buildvcs=false
            -o ${CMAKE_BINARY_DIR}/bin/${folder} ./${folder}
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/interop
        DEPENDS ${sources} ${PROJECT_SOURCE_DIR}/interop/go.mod ${PROJECT_SOURCE_DIR}/interop/go.sum
        COMMENT "Building ${folder}"
        VERBATIM)
    add_custom_target(${target} ALL DEPENDS ${CMAKE_BINARY_DIR}/bin/${folder})
endfunction()

if(go_builds_peer)
    # Serf's agent, as it is.
    add_custom_command(
        OUTPUT ${CMAKE_BINARY_DIR}/bin/serf
        COMMAND ${go_offline} ${GO_EXECUTABLE} build -trimpath -buildvcs=false
            -o ${CMAKE_BINARY_DIR}/bin/serf github.com/hashicorp/serf/cmd/serf
        WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/interop
        DEPENDS ${PROJECT_SOURCE_DIR}/interop/go.mod ${PROJECT_SOURCE_DIR}/interop/go.sum
        COMMENT "Building serf"
        VERBATIM)
    add_custom_target(go_serf ALL DEPENDS ${CMAKE_BINARY_DIR}/bin/serf)
    go_program(go_peer go-peer)
    go_program(oracle oracle)
    go_program(recorder recorder)
    go_program(serf_recorder serf-recorder)
    go_program(datacenter datacenter)
else()
    message(WARNING "No go-peer, so the tests with Go nodes will be SKIPPED. They need Go 1.26 or later and the "
        "modules that scripts/bootstrap downloads. ${go_error}")
endif()

# interop_test(NAME [TIMEOUT SECONDS] COMMAND ...): the timeout only ends tests that hang. Under
# ThreadSanitizer, some take two minutes on a busy machine.
function(interop_test name)
    cmake_parse_arguments(arg "" "TIMEOUT" "COMMAND" ${ARGN})
    if(NOT arg_TIMEOUT)
        set(arg_TIMEOUT 300)
    endif()
    add_test(NAME "interop: ${name}" COMMAND ${arg_COMMAND})
    set_tests_properties("interop: ${name}" PROPERTIES
        PROCESSORS 2 COST 100 TIMEOUT ${arg_TIMEOUT} SKIP_RETURN_CODE 77)
endfunction()

# cluster_test(NAME SCENARIO OPTIONS...): runs `scripts/interop SCENARIO`. Its timeout is shorter
# than ctest's, so that it can still print the logs.
function(cluster_test name scenario)
    interop_test("${name}" TIMEOUT 180
        COMMAND ${PROJECT_SOURCE_DIR}/scripts/interop ${scenario} --bin ${CMAKE_BINARY_DIR}/bin --timeout 150 ${ARGN})
endfunction()

# The quick scenarios. `scripts/interop` runs more of them, for longer, and with faults between
# hosts.
foreach(scenario encrypted go-joins cpp-joins labels labels-encrypted ipv6 large-meta rolling-restart
        mass-restart leave crash name-conflict protocol-versions ghost)
    cluster_test("${scenario}" ${scenario})
endforeach()
# Under ThreadSanitizer, compressing 5 MB takes so long that nodes on a busy machine answer too
# late.
set(large_bytes 5000000)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=")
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
cluster_test("paused nodes refute" refute --go 2 --cpp 3)
cluster_test("metadata change both ways" meta-updates)
cluster_test("basic, label and AES-256, compression none" basic --seconds 1
    --label blue --key-bits 256 --compression none)
cluster_test("Go and C++ refuse each other" merge-refused)
cluster_test("256 user broadcasts both ways" broadcasts-256)
cluster_test("C++ cluster, lz4, label and AES-256" full --go 0 --cpp 5 --compression lz4 --label blue --key-bits 256)
# Nothing may run beside it, because no node may be suspected even for a moment.
cluster_test("key-rotation" key-rotation)
set_tests_properties("interop: key-rotation" PROPERTIES RUN_SERIAL TRUE)

# Debian programs with older versions of memberlist. The test watches them for two minutes and takes
# hardly any CPU time, so other tests run beside it. With sanitizers, half a minute is enough for
# the code on our side.
set(old_peer_seconds 120)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=")
    set(old_peer_seconds 30)
endif()
foreach(peer serf alertmanager)
    interop_test("old peer ${peer}"
        COMMAND ${PROJECT_SOURCE_DIR}/scripts/interop old-peers --bin ${CMAKE_BINARY_DIR}/bin
            --peer ${peer} --seconds ${old_peer_seconds})
    # First, because they take longest and leave the rest of the machine to other tests.
    set_tests_properties("interop: old peer ${peer}" PROPERTIES PROCESSORS 1 COST 1000)
endforeach()

# Our nodes as members of Serf clusters, with the newest Serf and Debian's.
interop_test("serf"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/serf/serf.py --bin ${CMAKE_BINARY_DIR}/bin)

interop_test("what Serf sends today is read and written as by Serf"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/serf/recorded_today.sh ${CMAKE_BINARY_DIR}/bin)

# The scripts themselves.
interop_test("a sanitizer's report fails a scenario"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sanitizer_report_fails.sh ${CMAKE_BINARY_DIR}/bin)
interop_test("an interrupted build stops" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/interrupted_build.sh)
interop_test("every script ends with a verdict" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/script_verdicts.sh)
interop_test("tests that lack a program are skipped" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/skipped_tests.sh)

# The command lines of both programs, as interop/README.md describes them.
foreach(program memberlist-agent go-peer)
    foreach(part bad-input life)
        interop_test("${program}, ${part}"
            COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/agent_cli.sh ${CMAKE_BINARY_DIR}/bin/${program} ${part})
    endforeach()
endforeach()

interop_test("memberlist-agent, output that cannot be written"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/agent_output.sh ${CMAKE_BINARY_DIR}/bin/memberlist-agent)

interop_test("memberlist-agent, commands for a running agent"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/agent_control.sh ${CMAKE_BINARY_DIR}/bin)

interop_test("memberlist-agent, HTTP on TCP"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/agent_http.sh ${CMAKE_BINARY_DIR}/bin)

interop_test("memberlist-agent --serf, commands, keys and the RPC"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/agent_serf.sh ${CMAKE_BINARY_DIR}/bin)

interop_test("hosts of a service as seeds"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/service_seed.sh ${CMAKE_BINARY_DIR}/bin)

interop_test("the address on the default route is advertised"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/default_route.sh ${CMAKE_BINARY_DIR}/bin)

# The debug tools with live Go nodes. Unit tests are in tests/unit/tools.
foreach(part codec recv live ping)
    interop_test("debug tools, ${part}"
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/debug_tools.sh ${CMAKE_BINARY_DIR}/bin ${part})
endforeach()

interop_test("debug tools, members"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/debug_members.sh ${CMAKE_BINARY_DIR}/bin)

foreach(part members network)
    interop_test("doctor finds faults of ${part}"
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/doctor.sh ${CMAKE_BINARY_DIR}/bin ${part})
endforeach()

# The guide: the commands in its pages, the manifest for Kubernetes, the alert rules and the
# dashboard. The commands mostly wait, so other pages run beside them.
file(GLOB pages CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/guide/*.md)
foreach(page ${pages})
    file(STRINGS ${page} transcripts REGEX "^(```|<!-- )console$")
    if(transcripts)
        get_filename_component(name ${page} NAME_WE)
        interop_test("transcripts, ${name}" TIMEOUT 600
            COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide/transcripts.py --bin ${CMAKE_BINARY_DIR}/bin ${name}.md)
        set_tests_properties("interop: transcripts, ${name}" PROPERTIES PROCESSORS 1)
    endif()
endforeach()
interop_test("pods of the manifest for Kubernetes"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide/kubernetes.py --bin ${CMAKE_BINARY_DIR}/bin)
interop_test("the dashboard and the alerts use metrics that exist"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide/dashboard.py --bin ${CMAKE_BINARY_DIR}/bin metrics)
interop_test("Prometheus evaluates the dashboard and the alerts"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide/dashboard.py --bin ${CMAKE_BINARY_DIR}/bin prometheus)
interop_test("the dashboard and the alerts use metrics that exist, with --serf"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide/dashboard.py --bin ${CMAKE_BINARY_DIR}/bin --serf metrics)
interop_test("Prometheus evaluates the dashboard and the alerts, with --serf"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guide/dashboard.py --bin ${CMAKE_BINARY_DIR}/bin --serf prometheus)

# Messages on topics between Go and C++ nodes.
interop_test("topics" COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/topics.sh ${CMAKE_BINARY_DIR}/bin)

# Only nodes of this library understand LZ4. A node that uses it must not harm Go nodes.
interop_test("lz4 beside Go" TIMEOUT 180
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lz4_beside_go.sh ${CMAKE_BINARY_DIR}/bin)

# Random cases through this library and through memberlist. With sanitizers, 20,000 take ten
# minutes.
if(tests_one_thread)
    add_subdirectory(differential)
    set(cases 20000)
    if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=")
        set(cases 4000)
    endif()
    interop_test("differential ${cases}" TIMEOUT 600
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/differential/run.sh ${CMAKE_BINARY_DIR}/bin --cases ${cases})
endif()
# The recorder still produces the golden vectors.
interop_test("recorder reproduces the golden vectors"
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/recorder_reproduces.sh ${CMAKE_BINARY_DIR}/bin ${PROJECT_SOURCE_DIR}/tests/golden)

# Attacks by non-members and members on one of three nodes, and what they may cost (SECURITY.md).
# With sanitizers the limits on memory, CPU time and silence are higher, the address space is not
# limited, and ASan keeps less freed memory than by default.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(hostile_factors "")
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=")
    set(hostile_factors --memory-factor 8 --cpu-factor 8 --address-space 0)
endif()
set(hostile ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/hostile/hostile.py --bin ${CMAKE_BINARY_DIR}/bin)
function(hostile_test name)
    add_test(NAME "hostile: ${name}" COMMAND ${ARGN})
    set_tests_properties("hostile: ${name}" PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 240
        ENVIRONMENT "ASAN_OPTIONS=quarantine_size_mb=16")
endfunction()
foreach(group lengths bombs streams floods members keys bounds places topics seeds names replays ghosts outsiders
        merges lz4 crowds payloads ciphertexts text logs versions healing descriptors
        serf)
    hostile_test("${group}" ${hostile} --group ${group} ${hostile_factors})
endforeach()
# It waits most of the time, so other tests run beside it.
set_tests_properties("hostile: healing" PROPERTIES PROCESSORS 1 COST 1000)
# These keep the processors busy and measure how long the node is silent.
foreach(group merges lz4 crowds payloads ciphertexts)
    set_tests_properties("hostile: ${group}" PROPERTIES RUN_SERIAL TRUE)
endforeach()
# Each of the checks can fail.
foreach(check peak kept descriptors cpu silence log output drops place)
    hostile_test("an impossible limit on ${check} fails" ${hostile} --group lengths --impossible ${check})
endforeach()
