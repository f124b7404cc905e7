// The options of `memberlist-agent --serf`: the node is a member of a Serf cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/events/event_filter.hpp"
#include "agent/options/consul_options.hpp"
#include "serf/config.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming): not ours
class App;
}

namespace memberlist::agent {

struct Settings;
struct Options;

struct SerfOptions {
    bool is_on = false;
    serf::Tags tags;
    std::string tags_file;     ///< Written when the tags change; empty: none.
    std::string keyring_file;  ///< Written when the keys change; empty: none.
    std::string snapshot;
    bool rejoins = false;
    bool replays = false;
    std::uint8_t protocol = 5;
    // Absent: the library's default.
    std::optional<std::size_t> user_event_bytes;
    std::optional<std::size_t> query_bytes;
    std::optional<std::size_t> query_response_bytes;
    std::vector<std::function<void(serf::Config&)>> changes;
    ConsulOptions consul;
    std::vector<EventHandler> handlers;
    Duration handler_timeout = std::chrono::seconds(60);
    Duration handler_grace = std::chrono::seconds(10);
    std::string rpc;      ///< HOST:PORT to serve Serf's RPC on; empty: none.
    std::string rpc_key;  ///< That its clients need; empty: none.
    std::string rpc_key_file;
};

void add_serf(Settings& settings);

// Reads the key of the RPC from a file: its only line, without white space around it.
Result<std::string> read_rpc_key(const std::string& path);

// Checks what concerns several options, and completes them. Error: `invalid_argument`.
Result<void> complete_serf(const CLI::App& app, Options& options);

}  // namespace memberlist::agent
