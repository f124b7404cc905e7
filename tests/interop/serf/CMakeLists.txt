# Our nodes as members of clusters of the newest Serf.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
interop_test(mixed "serf" ${here}/serf.py --bin ${bin} --old-serf=)
set_tests_properties("interop: serf" PROPERTIES COST 1000)
interop_test(mixed "serf with raised limits" QUICK ${here}/raised_limits.py --bin ${bin})
interop_test(mixed "what Serf sends today is read and written as by Serf" ${here}/recorded_today.sh ${bin})
