# sim-run: runs seeds, scenarios and large clusters through the simulator. scripts/sim calls it.
add_executable(sim-run band.cpp main.cpp measure.cpp progress.cpp scenarios.cpp seed_runner.cpp sizing.cpp)
# papers-run: repeats the experiments of the papers. scripts/papers calls it.
add_executable(papers-run papers.cpp)
# sim-false-deaths: prints the tables of docs/packet-loss.md.
add_executable(sim-false-deaths false_deaths.cpp)
foreach(program sim-run papers-run sim-false-deaths)
    target_include_directories(${program} PRIVATE ${PROJECT_SOURCE_DIR}/src)
    target_link_libraries(${program} PRIVATE memberlist_sim memberlist_tools_common memberlist_warnings)
endforeach()
