#include "agent/client/manual.hpp"

#include <algorithm>
#include <cctype>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

namespace {

// "force-leave NAME [--prune]"
std::string synopsis(const Command& command) {
    std::string text(command.name);
    for (const Argument& argument : command.arguments) {
        const bool is_flag = argument.kind == Argument::Kind::flag;
        std::string form(argument.name);
        if (argument.is_option) form = "--" + form + " VALUE";
        if (is_flag) form = "--" + form;
        if (!argument.is_option && !is_flag)
            std::transform(form.begin(), form.end(), form.begin(),
                           [](unsigned char c) { return std::toupper(c); });
        if (argument.kind == Argument::Kind::texts) form += "...";
        text += argument.is_required ? " " + form : " [" + form + "]";
    }
    return text;
}

std::vector<std::pair<std::string, std::string>> command_list() {
    std::vector<std::pair<std::string, std::string>> list;
    for (const Command& command : commands()) list.emplace_back(synopsis(command), command.help);
    list.emplace_back("keys rotate [--resume FINGERPRINT] [--wait SECONDS]",
                      "With --serf: replace the cluster's key. Waits for all members that this agent has "
                      "seen since it started, unless they have left");
    list.emplace_back("events [KINDS]", "Print new events as they happen, as JSON lines");
    list.emplace_back("monitor [--level LEVEL]",
                      "With --serf: print the latest log lines, then follow the log");
    list.emplace_back("keygen", "Print a new random key; needs no running agent");
    list.emplace_back("doctor [HOST[:PORT]...]",
                      "Find out what is wrong with a running cluster; see 'memberlist-agent doctor --help'. "
                      "With an address, it needs no running agent");
    list.emplace_back("serf COMMAND",
                      "Control any Serf agent, even Go's, over its RPC; see 'memberlist-agent serf --help'");
    return list;
}

}  // namespace

tools::Manual agent_manual() {
    return {
        .summary = "run one member of a memberlist cluster",
        .arguments = "[OPTIONS]\nmemberlist-agent COMMAND [ARGUMENTS]",
        .description =
            "Runs a node that speaks the protocol of HashiCorp's memberlist. It joins a cluster of Go or "
            "C++ nodes, or forms its own, and prints events to standard output, one per line. Logs go to "
            "standard error.\n"
            "\n"
            "Write durations as 500ms, 1s, 2m or 1h.\n"
            "\n"
            "Commands talk to a running agent: the only one in the default folders, or the one with "
            "'--control PATH'. With "
            "'--json', they print the answer as JSON. 'memberlist-agent COMMAND --help' describes each of "
            "them.",
        .sections = {{"SIGNALS",
                      "  SIGHUP           reads --meta-file and --keys-file again\n"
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
                     "memberlist-agent --config /etc/memberlist-agent.toml", "memberlist-agent members"},
        .commands = command_list(),
        .command_options = {"--control", "--json"},
    };
}

}  // namespace memberlist::agent
