# What ordinary calls cost, compared with the figures in costs.txt.
add_executable(ordinary_calls calls.cpp main.cpp serf_calls.cpp trial.cpp)
target_link_libraries(ordinary_calls PRIVATE memberlist::serf_testing memberlist_warnings)

set(table ${CMAKE_CURRENT_SOURCE_DIR}/costs.txt)
memberlist_test(sim "costs: no ordinary call has become worse" ordinary_calls ${table})
memberlist_test(unit "costs: a figure fails if it is worse by a quarter, and noticeably so"
    ${CMAKE_CURRENT_SOURCE_DIR}/verdicts.sh $<TARGET_FILE:ordinary_calls>)
add_custom_target(record_costs COMMAND ordinary_calls ${table} --record USES_TERMINAL)
