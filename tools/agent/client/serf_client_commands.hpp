// The subcommands of `memberlist-agent serf`. Each sends requests to an agent and returns a JSON
// object to print.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "agent/commands/commands.hpp"
#include "serf/rpc_client.hpp"

namespace memberlist::agent {

// The command line: its options, and the subcommand that the user chose.
struct SerfCommandLine {
    using Run = std::function<Result<Json>(serf::RpcClient&)>;

    CLI::App app{"Controls a Serf agent over its RPC", "memberlist-agent serf"};
    std::string address = "127.0.0.1:7373";
    std::string key;
    bool as_json = false;
    Run run;
    std::string failure;     ///< Set by a command that fails, but has an answer; otherwise empty.
    bool is_stream = false;  ///< Set by a command that prints until the agent ends.

    CLI::App& add(const char* name, const char* help, Run command) {
        return add_to(app, name, help, std::move(command));
    }
    CLI::App& add_to(CLI::App& parent, const char* name, const char* help, Run command) {
        CLI::App* added = parent.add_subcommand(name, help)->fallthrough();
        added->callback([this, command = std::move(command)] {
            if (run == nullptr) run = command;  // "keys use" comes before "keys"
        });
        return *added;
    }
};

void add_member_commands(SerfCommandLine& line);
void add_tag_commands(SerfCommandLine& line);
void add_event_commands(SerfCommandLine& line);
void add_query_commands(SerfCommandLine& line);
void add_key_commands(SerfCommandLine& line);
void add_other_commands(SerfCommandLine& line);

}  // namespace memberlist::agent
