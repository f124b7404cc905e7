#include "agent/client/manual.hpp"

#include "agent/options/options.hpp"

namespace memberlist::agent {

tools::Manual agent_manual() {
    return {
        .summary = "run one member of a memberlist cluster",
        .arguments =
            "[OPTIONS]\nmemberlist-agent COMMAND [ARGUMENTS]\nmemberlist-agent agent [OPTIONS OF 'serf "
            "agent']",
        .description =
            "Runs a node that speaks the protocol of HashiCorp's memberlist. It joins a cluster of Go or "
            "C++ nodes, or forms its own, and prints events to standard output, one per line. Logs go to "
            "standard error.\n"
            "\n"
            "Write durations as 500ms, 1m30s or 24h.\n"
            "\n"
            "Commands talk to a running agent: the only one in the default folders, the one with "
            "'--control PATH', or the one at '--http HOST:PORT', whose token comes from "
            "'--http-token-file FILE' or MEMBERLIST_HTTP_TOKEN. With '--json', they print the answer as "
            "JSON. 'memberlist-agent COMMAND --help' describes each of "
            "them.",
        .sections =
            {{"SIGNALS",
              "  SIGHUP           reads --meta-file, --raw-meta-file, --keys-file, --tags-file and the\n"
              "                   TLS files again, and the tags, handlers and log level of --config\n"
              "  SIGUSR1          prints all members and the counters\n"
              "  SIGINT, SIGTERM  leave the cluster and exit; a second signal exits at once"},
             {"FILES",
              "The systemd unit uses:\n"
              "  /etc/memberlist-agent.toml     the agent's options\n"
              "  /etc/default/memberlist-agent  MEMBERLIST_ENCRYPT, the key of an encrypted cluster\n"
              "  /run/memberlist                the control socket; commands find it by themselves\n"
              "  /var/lib/memberlist            the agent's own files, such as key files"}},
        .exit_status = {"0  left the cluster after SIGINT, SIGTERM or the command leave",
                        "1  stopped by a second signal, could not leave in time, or failed while running",
                        "2  invalid options, or an address that cannot be bound"},
        .examples = {"memberlist-agent --name a --bind 127.0.0.1:7946",
                     "memberlist-agent --name b --bind 127.0.0.1:0 --join 127.0.0.1:7946 --events json",
                     "memberlist-agent --config /etc/memberlist-agent.toml", "memberlist-agent members",
                     "memberlist-agent doctor"},
        .common_group = common_group,
    };
}

}  // namespace memberlist::agent
