# The story of `full`, with a small member on the public API in place of the agent.

source "$scenarios/full.sh"

# The preset agent and the programs of a release have no demo-member. The agent takes its flags.
has_only_agent() {
    if [[ -n "$bin" ]]; then
        [[ ! -x "$bin/demo-member" && -x "$bin/memberlist-agent" ]]
    else
        [[ "$preset" == agent ]]
    fi
}

preset=${preset:-demo}
has_only_agent || scenario_cpp_program=demo-member scenario_packages=demo
