# Tests of the simulator itself, and of clusters in it.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
memberlist_test_program(sim_tests ${sources})
target_link_libraries(sim_tests PRIVATE memberlist_sim)
# Sanitizers are many times slower, so they skip the large clusters.
set(measured_nodes 64)
set(cases "")
if(sanitized)
    set(measured_nodes 20)
    set(cases "~[large]")
endif()
memberlist_test_cases(sim_tests sim sim ${cases})

# long_test(NAME COMMAND...): takes too long for the gate, and for sanitizers.
function(long_test name)
    if(NOT sanitized)
        memberlist_test(sim "${name}" ${ARGN})
        memberlist_only_in_full("${name}")
    endif()
endfunction()

# Every run of the tests uses these seeds; `scripts/ci seeds` tries fresh ones. One job each,
# because ctest runs tests side by side.
set(band sim-run --jobs 1)
memberlist_test(sim "sim: a band of seeds in small clusters" ${band} --seeds 1..60 --nodes 3..12)
long_test("sim: more seeds in small clusters" ${band} --seeds 61..300 --nodes 3..12)
# These few seeds have all kinds of faults.
memberlist_test(sim "sim: a band of seeds in clusters of 8 to 64" ${band} --seeds 20..22 --nodes 8..64)
long_test("sim: more seeds in clusters of 8 to 64" ${band} --seeds 1..30 --nodes 8..64)
memberlist_test(sim "sim: a band of seeds with a hostile member" ${band} --hostile --seeds 1..10 --nodes 3..12)
long_test("sim: more seeds with a hostile member" ${band} --hostile --seeds 11..40 --nodes 3..12)
memberlist_test(sim "sim: twenty seeds run twice have equal effects"
    sim-run --jobs 1 --seeds 1..20 --nodes 4..16 --twice)
memberlist_test(sim "sim: a band of join runs, each twice" ${band} --joins --seeds 1..30 --nodes 2..6 --twice)
long_test("sim: more join runs" ${band} --joins --seeds 31..500 --nodes 2..6)
memberlist_test(sim "sim: a verdict is recognized although the same step revives the member"
    sim-run --seed 20818328 --nodes 52 --hostile --no-minimize)

# Small variants of the runs of docs/internals/benchmarks.md; each has to keep its bound.
foreach(run start quiet churn crashes split restart long-split replace crash-loop accuser keys)
    memberlist_test(sim "sim: large ${run}" sim-run --measure ${measured_nodes} --run ${run})
endforeach()
long_test("sim: 3000 quiet nodes agree" sim-run --measure 3000 --run quiet)
memberlist_test(sim "sim: large clusters are documented as measured" ${CMAKE_CURRENT_SOURCE_DIR}/scale_page.py --check)

add_executable(serf_cluster serf_cluster.cpp)
target_include_directories(serf_cluster PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(serf_cluster PRIVATE memberlist::serf memberlist::testing memberlist_warnings)
memberlist_test(sim "sim: clusters of 64 Serf nodes" serf_cluster 1)
long_test("sim: clusters of 64 Serf nodes, more seeds" serf_cluster 2 3)

foreach(checker messaging_cluster settings_cluster tables_cluster)
    add_executable(${checker} ${checker}.cpp)
    target_include_directories(${checker} PRIVATE ${PROJECT_SOURCE_DIR}/src)
    target_link_libraries(${checker} PRIVATE memberlist::testing memberlist_warnings)
endforeach()
memberlist_test(sim "sim: replicas of a table follow their writers, first seeds" QUICK tables_cluster 1 20)
memberlist_test(sim "sim: replicas of a table follow their writers" tables_cluster 21 60)
long_test("sim: replicas of a table follow their writers, more seeds" tables_cluster 61 300)
# In these runs, a node starts just as a partition heals.
foreach(seed 918 1025 1468 1531 1559 1806 1824 2150 2246)
    memberlist_test(sim "sim: a sync covers both sides of a partition, seed ${seed}" tables_cluster ${seed} ${seed})
endforeach()
# Alone, this seed has only syncs at a start, and the checker demands others, too.
memberlist_test(sim "sim: a sync covers both sides of a partition, seed 2227" tables_cluster 2227 2228)
memberlist_test(sim "sim: a table of 100 members converges" tables_cluster 100)
memberlist_test(sim "sim: messages and requests arrive or are reported, first seeds" QUICK messaging_cluster 1 20)
memberlist_test(sim "sim: messages and requests arrive or are reported" messaging_cluster 21 60)
long_test("sim: messages and requests arrive or are reported, more seeds" messaging_cluster 61 300)
memberlist_test(sim "sim: the clock of a node that stops during a slow handler does not go back" messaging_cluster 4686 4686)
# In these runs, a pause lies between a call and its packet.
foreach(seed 3053 4456)
    memberlist_test(sim "sim: a paused caller keeps the rules of messages, seed ${seed}" messaging_cluster ${seed} ${seed})
endforeach()

add_executable(api_promises promises/judge.cpp promises/main.cpp promises/story.cpp)
target_include_directories(api_promises PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(api_promises PRIVATE memberlist::serf_testing memberlist_warnings)
memberlist_test(sim "sim: what the public API reports as done was done" api_promises 1 100)
long_test("sim: what the public API reports as done was done, more seeds" api_promises 101 3000)

memberlist_test(sim "sim: valid settings work in combination" settings_cluster 1 60)
long_test("sim: valid settings work in combination, more seeds" settings_cluster 61 300)

memberlist_test(sim "sim: every planted fault still fits the code" ${PROJECT_SOURCE_DIR}/scripts/sim mutants --check)
memberlist_test(sim "sim: the command line of sim-run" ${CMAKE_CURRENT_SOURCE_DIR}/sim_run_cli.sh $<TARGET_FILE:sim-run>)

# Each scenario must meet the expectations in its file.
file(GLOB scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/scenarios/*.txt)
foreach(scenario IN LISTS scenarios)
    get_filename_component(name ${scenario} NAME_WE)
    memberlist_test(sim "sim: scenario ${name}" sim-run --scenario tests/scenarios/${name}.txt)
    set_tests_properties("sim: scenario ${name}" PROPERTIES WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endforeach()
