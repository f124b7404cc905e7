// Chooses the path of an agent's control socket, and finds the sockets of running agents.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "memberlist/address.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::agent {

// The usual path for an agent at this address: agent-PORT.sock in the first of these folders, which
// is created. Empty if there is none.
// - $RUNTIME_DIRECTORY, which systemd sets, or $XDG_RUNTIME_DIR/memberlist. They count only if they
//   and their parents belong to this user or to root.
// - For root, /run/memberlist; then /tmp/memberlist-UID. They count only if they are no links, and
//   if this user owns them and is the only one who can write there. $MEMBERLIST_SOCKET_DIR replaces
//   both; if it is empty, there is no such folder.
//
// If another agent listens on that socket, the name is agent-IP-PORT.sock, and if that is taken,
// too, from another network namespace, agent-IP-PORT-PID.sock.
std::string usual_control_path(const SocketAddress& bound);

// Returns the folders in which commands look for sockets: those that usual_control_path() lists
// and, for every user, /run/memberlist, which the systemd unit uses. Creates nothing.
std::vector<std::filesystem::path> control_folders();

// Returns the socket of the only agent that listens in one of these folders and that this user may
// control. It must belong to this user, to root or, in /run/memberlist, to the folder's owner.
// Error: `invalid_argument`, if there is none, or more than one.
Result<std::string> find_agent(const std::vector<std::filesystem::path>& folders);

// Returns a function that says whether the agent that listens on this socket now has ended.
std::function<bool()> watch_agent(const std::string& path);
// Waits until the agent that listens on `path` has ended, for at most `limit`. Returns whether it
// has ended.
bool wait_for_end(const std::string& path, Duration limit);

// Makes `path` free for a new socket, by removing a stale socket that nobody listens on. Error:
// `bind_failed`, if a process listens on `path`, or the file is not a socket, or cannot be removed.
Result<void> clear_control_path(const std::string& path);

// The file of a socket that we have bound. Removes it when destroyed, unless another agent has
// replaced it with its own socket.
class SocketFile {
public:
    explicit SocketFile(std::string path);
    ~SocketFile();
    SocketFile(const SocketFile&) = delete;
    SocketFile& operator=(const SocketFile&) = delete;

private:
    const std::string path_;
    const std::pair<std::uint64_t, std::uint64_t> identity_;  // device and inode
};

}  // namespace memberlist::agent
