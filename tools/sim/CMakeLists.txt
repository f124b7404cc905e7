# The simulator. Linking it links the virtual world of src/testing, too.
file(GLOB sources CONFIGURE_DEPENDS */*.cpp)
memberlist_module(sim NOT_SHIPPED SOURCES ${sources} USES base wire security frame core endpoint)
target_include_directories(memberlist_sim PUBLIC ${PROJECT_SOURCE_DIR}/tools)
target_sources(memberlist_sim INTERFACE $<TARGET_OBJECTS:memberlist_sim_world>)
# It runs for long, so it is optimized as the library is.
set_property(TARGET memberlist_sim PROPERTY COMPILE_OPTIONS ${library_options})

# sim-run: runs seeds, scenarios and large clusters through the simulator. scripts/sim calls it.
add_executable(sim-run band.cpp main.cpp measure.cpp progress.cpp)
# papers-run: repeats the experiments of the papers. scripts/papers calls it.
add_executable(papers-run papers.cpp)
# sim-false-deaths: prints the tables of docs/internals/benchmarks.md.
add_executable(sim-false-deaths false_deaths.cpp)
foreach(program sim-run papers-run sim-false-deaths)
    target_include_directories(${program} PRIVATE ${PROJECT_SOURCE_DIR}/src)
    target_link_libraries(${program} PRIVATE memberlist_sim memberlist_tools_base memberlist_warnings)
endforeach()
