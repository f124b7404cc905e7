# The agent and the debug tools, used as from a shell. The scripts are in the folder above.

# The command lines of both programs, as interop/README.md describes them.
foreach(part bad-input life)
    interop_test(loopback "memberlist-agent, ${part}" ${here}/agent_cli.sh ${bin}/memberlist-agent ${part})
    interop_test(mixed "go-peer, ${part}" ${here}/agent_cli.sh ${bin}/go-peer ${part})
endforeach()

interop_test(loopback "memberlist-agent, output that cannot be written" ${here}/agent_output.sh ${bin}/memberlist-agent)
interop_test(loopback "memberlist-agent, commands for a running agent" ${here}/agent_control.sh ${bin})
interop_test(loopback "memberlist-agent, HTTP on TCP" ${here}/agent_http.sh ${bin})
interop_test(loopback "memberlist-agent --serf, commands, keys and the RPC" ${here}/agent_serf.sh ${bin})
interop_test(loopback "hosts of a service as seeds" ${here}/service_seed.sh ${bin})
interop_test(loopback "the address on the default route is advertised" ${here}/default_route.sh ${bin})

# The debug tools with live Go nodes. Unit tests are in tests/unit/tools.
foreach(part codec recv live ping)
    interop_test(mixed "debug tools, ${part}" ${here}/debug_tools.sh ${bin} ${part})
endforeach()
interop_test(mixed "debug tools, members" ${here}/debug_members.sh ${bin})

foreach(part members network)
    interop_test(live "doctor finds faults of ${part}" ${here}/doctor.sh ${bin} ${part})
endforeach()

# Only nodes of this library understand LZ4. A node that uses it must not harm Go nodes.
interop_test(live "lz4 beside Go" ${here}/lz4_beside_go.sh ${bin})
