# Our programs and scripts, used as from a shell. The tests are in the folder above.

# The command lines of both programs, as interop/README.md describes them.
interop_test(loopback "memberlist-agent, bad-input" ${here}/agent_cli.sh ${bin}/memberlist-agent bad-input)
bounded_test(loopback "memberlist-agent, life" ${here}/agent_cli.sh ${bin}/memberlist-agent life)
interop_test(mixed "go-peer, bad-input" ${here}/agent_cli.sh ${bin}/go-peer bad-input)
bounded_test(mixed "go-peer, life" ${here}/agent_cli.sh ${bin}/go-peer life)

interop_test(loopback "memberlist-agent, secrets" ${here}/agent_secrets.sh ${bin})
bounded_test(loopback "memberlist-agent, output that cannot be written" ${here}/agent_output.sh ${bin}/memberlist-agent)
bounded_test(loopback "memberlist-agent, commands for a running agent" ${here}/agent_control.sh ${bin})
interop_test(loopback "memberlist-agent, the command line of commands" ${here}/agent_commands.sh ${bin})
interop_test(loopback "memberlist-agent, the socket without a runtime folder" ${here}/agent_default_socket.sh ${bin})
bounded_test(loopback "memberlist-agent, HTTP on TCP" QUICK ${here}/agent_http.sh ${bin})
interop_test(loopback "memberlist-agent names the option that was given" ${here}/agent_option_names.sh ${bin})
bounded_test(loopback "memberlist-agent --serf, commands, keys and the RPC" QUICK ${here}/agent_serf.sh ${bin})
interop_test(loopback "memberlist-agent in the place of serf agent" ${here}/agent_serf_config.sh ${bin})
foreach(mode plain serf)
    interop_test(loopback "memberlist-agent, leaving on signals, ${mode}" ${here}/agent_leaving.sh ${bin} ${mode})
endforeach()
interop_test(loopback "memberlist-agent --serf, handlers at exit" ${here}/serf/handlers.py ${bin} at_exit)
interop_test(loopback "memberlist-agent --serf, a long answer" ${here}/serf/handlers.py ${bin} long_answer)
interop_test(loopback "memberlist-agent --serf, as process 1" ${here}/serf/handlers.py ${bin} process_1)
interop_test(loopback "memberlist-agent, a preStop hook" ${here}/serf/handlers.py ${bin} pre_stop)
interop_test(loopback "memberlist-agent --serf, what handlers inherit" ${here}/serf/handlers.py ${bin} inheritance)
interop_test(loopback "memberlist-agent, readiness and tables" ${here}/agent_readiness.py ${bin})
interop_test(loopback "memberlist-agent, the options of tables" ${here}/programs/table_options.py ${bin})
interop_test(loopback "hosts of a service as seeds" ${here}/service_seed.sh ${bin})
interop_test(loopback "the address on the default route is advertised" ${here}/default_route.sh ${bin})
interop_test(loopback "0.0.0.0 includes IPv6 if the node advertises it" ${here}/ipv6_wildcard.sh ${bin})

# The debug tools with live Go nodes. Unit tests are in tests/unit/tools.
interop_test(mixed "debug tools, codec" QUICK ${here}/debug_tools.sh ${bin} codec)
foreach(part recv live ping)
    bounded_test(mixed "debug tools, ${part}" QUICK ${here}/debug_tools.sh ${bin} ${part})
endforeach()
interop_test(mixed "debug tools, members" QUICK ${here}/debug_members.sh ${bin})

interop_test(loopback "doctor starts at the running agent, and knows other programs" QUICK ${here}/doctor_targets.sh ${bin})
interop_test(loopback "the options for keys have the same names everywhere" ${here}/key_options.sh ${bin})
interop_test(loopback "an empty secret is refused or reported" ${here}/empty_secrets.py ${bin})
interop_test(loopback "the options for transports and TLS" QUICK ${here}/transport_options.sh ${bin})
foreach(part members network)
    interop_test(live "doctor finds faults of ${part}" ${here}/doctor.sh ${bin} ${part})
endforeach()

# Only nodes of this library understand LZ4. A node that uses it must not harm Go nodes.
interop_test(live "lz4 beside Go" ${here}/lz4_beside_go.sh ${bin})

# Messages on topics between Go and C++ nodes.
bounded_test(mixed "topics" QUICK ${here}/topics.sh ${bin})

bounded_test(mixed "recorder reproduces the golden vectors"
    ${here}/recorder_reproduces.sh ${bin} ${PROJECT_SOURCE_DIR}/tests/golden)

# The scripts themselves.
interop_test(mixed "a sanitizer's report fails a scenario" ${here}/sanitizer_report_fails.sh ${bin})
bounded_test(unit "an interrupted build stops" ${here}/interrupted_build.sh)
interop_test(unit "every script ends with a verdict" ${here}/script_verdicts.sh)
interop_test(unit "the scripts make do with the Go that is there" ${here}/choice_of_go.sh)
interop_test(unit "tests that lack a program are skipped" ${here}/skipped_tests.sh)

add_executable(go_requests go_requests.cpp)
target_link_libraries(go_requests PRIVATE memberlist memberlist_warnings)
interop_test(mixed "requests" QUICK ${here}/requests.sh ${bin}/go-peer ${bin}/go_requests)
