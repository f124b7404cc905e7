#include "agent/system/control_socket.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <thread>

#include "base/plain_text.hpp"
#include "os/sockets.hpp"

namespace memberlist::agent {

namespace {

namespace fs = std::filesystem;

fs::path folder_from(const char* variable) {
    const char* const value = std::getenv(variable);
    const std::string_view folders = value == nullptr ? "" : value;
    // systemd may list several folders, separated by colons.
    return fs::path(folders.substr(0, folders.find(':')));
}

constexpr const char* system_folder = "/run/memberlist";
constexpr const char* folder_variable = "MEMBERLIST_SOCKET_DIR";

// Returns the file's owner, without following a link, or -1 if the file is missing.
uid_t owner_of(const fs::path& path) {
    struct stat file {};
    return ::lstat(path.c_str(), &file) == 0 ? file.st_uid : static_cast<uid_t>(-1);
}

bool is_trusted_user(uid_t user) { return user == ::geteuid() || user == 0; }

// Whether the file, or the target of a link, belongs to a user other than us and root. False for a
// missing file.
bool is_of_other_user(const fs::path& path) {
    struct stat file {};
    return (::lstat(path.c_str(), &file) == 0 && !is_trusted_user(file.st_uid)) ||
           (::stat(path.c_str(), &file) == 0 && !is_trusted_user(file.st_uid));
}

// Returns the runtime folders that the service manager or the session has made for this user. Skips
// those of other users: after `su` or `sudo -E`, the variables still name the previous user's
// folders.
std::vector<fs::path> runtime_folders() {
    std::vector<fs::path> all;
    if (const auto own = folder_from("RUNTIME_DIRECTORY"); !own.empty())
        all.push_back((own / "").parent_path());  // This removes a final slash.
    if (const auto user = folder_from("XDG_RUNTIME_DIR"); !user.empty()) all.push_back(user / "memberlist");
    std::erase_if(all, [](const fs::path& folder) {
        return is_of_other_user(folder) || is_of_other_user(folder.parent_path());
    });
    return all;
}

// Whether `path` is a real folder, not a link, in which only `user` and root can create files.
bool is_folder_of(uid_t user, const fs::path& path) {
    struct stat file {};
    return ::lstat(path.c_str(), &file) == 0 && S_ISDIR(file.st_mode) && file.st_uid == user &&
           (file.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

// The folders for agents without a runtime folder, the best first. Another user may have created
// them first, so check their owner before use.
std::vector<fs::path> fallback_folders() {
    if (const char* const chosen = std::getenv(folder_variable)) {
        if (*chosen == '\0') return {};
        // Remove a final slash, which would make lstat() follow a link.
        return {(fs::path(chosen) / "").parent_path()};
    }
    const fs::path temporary = "/tmp/memberlist-" + std::to_string(::geteuid());
    if (::geteuid() != 0) return {temporary};
    return {system_folder, temporary};
}

// Creates the folder for this agent's socket. Empty if there is no usable one.
fs::path make_control_folder() {
    for (const fs::path& folder : runtime_folders()) {
        // Another user may have created the folder first, so its owner is checked again below.
        ::mkdir(folder.c_str(), S_IRWXU);
        if (!is_of_other_user(folder) && ::access(folder.c_str(), W_OK) == 0) return folder;
    }
    for (const fs::path& folder : fallback_folders()) {
        // Other users may list /run/memberlist, so that their commands find the socket and can say
        // that root is needed.
        ::mkdir(folder.c_str(), folder == system_folder ? 0755 : S_IRWXU);
        if (is_folder_of(::geteuid(), folder) && ::access(folder.c_str(), W_OK) == 0) return folder;
    }
    return {};
}

// Returns 0 if a process accepts connections on the socket at `path`, or else an error number. Does
// not block.
int try_to_connect(const std::string& path) {
    sockaddr_un address{};
    if (path.size() >= sizeof address.sun_path) return ENAMETOOLONG;
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, path.size());
    const int descriptor = os::open_socket(AF_UNIX, SOCK_STREAM);
    if (descriptor < 0) return errno;
    const bool is_open = ::fcntl(descriptor, F_SETFL, O_NONBLOCK) == 0 &&
                         ::connect(descriptor, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
    // EAGAIN means that a process listens, but its backlog is full.
    const int error = is_open || errno == EAGAIN ? 0 : errno;
    ::close(descriptor);
    return error;
}

// The sockets on which agents listen, by whether this user may connect to them.
struct Sockets {
    std::set<std::string> open;
    std::set<std::string> forbidden;
    // Sockets that belong to another user; we do not try to connect to them.
    std::set<std::string> foreign;
};

Sockets sockets_in(const std::vector<fs::path>& folders) {
    Sockets found;
    for (const fs::path& folder : folders) {
        std::error_code error;
        for (fs::directory_iterator entry(folder, error), end; !error && entry != end;
             entry.increment(error)) {
            const std::string name = entry->path().filename();
            if (!name.starts_with("agent-") || !name.ends_with(".sock")) continue;
            const uid_t owner = owner_of(entry->path());
            const bool is_of_unit = folder == system_folder && owner == owner_of(folder / ".");
            if (!is_trusted_user(owner) && !is_of_unit) {
                found.foreign.insert(entry->path());
                continue;
            }
            const int refused = try_to_connect(entry->path());
            if (refused == 0) found.open.insert(entry->path());
            if (refused == EACCES) found.forbidden.insert(entry->path());
        }
    }
    return found;
}

std::pair<std::uint64_t, std::uint64_t> identity_of(const std::string& path) {
    struct stat file {};
    if (::lstat(path.c_str(), &file) != 0) return {};
    return {file.st_dev, file.st_ino};
}

}  // namespace

std::string usual_control_path(const SocketAddress& bound) {
    const fs::path folder = make_control_folder();
    if (folder.empty()) return {};
    const std::string port = std::to_string(bound.port);
    const std::string address = bound.ip.to_string() + "-" + port;
    for (const std::string& name : {port, address}) {
        std::string path = folder / ("agent-" + name + ".sock");
        if (try_to_connect(path) != 0) return path;
    }
    return folder / ("agent-" + address + "-" + std::to_string(::getpid()) + ".sock");
}

std::vector<fs::path> control_folders() {
    auto all = runtime_folders();
    // The system folder may belong to the systemd unit's user. Trust it if only root can have
    // created it.
    const bool is_from_root = is_folder_of(0, "/run") || owner_of(system_folder) == 0;
    if (std::getenv(folder_variable) == nullptr && is_from_root) all.emplace_back(system_folder);
    for (const fs::path& folder : fallback_folders()) {
        if (is_folder_of(::geteuid(), folder)) all.push_back(folder);
    }
    return all;
}

Result<std::string> find_agent(const std::vector<fs::path>& folders) {
    const auto fail = [](const std::string& why) { return Error{Errc::invalid_argument, why}; };
    const Sockets found = sockets_in(folders);
    if (found.open.size() == 1) return *found.open.begin();
    if (!found.open.empty())
        return fail("several agents are running: " + joined(found.open, ", ") +
                    "; choose one with --control PATH");
    if (!found.forbidden.empty())
        return fail("permission denied for the socket of the running agent (" +
                    joined(found.forbidden, ", ") + "). Run the command as root or as the agent's user");
    if (!found.foreign.empty())
        return fail("found only sockets of other users (" + joined(found.foreign, ", ") +
                    "). If you trust one, choose it with --control PATH");
    const std::string places = joined(std::set<std::string>(folders.begin(), folders.end()), ", ");
    return fail("no running agent found" + (places.empty() ? "" : " in " + places) +
                ". If the agent was started with --control PATH, repeat that option here");
}

// Also compares the socket file's identity, because a new agent may listen at the same path at
// once.
std::function<bool()> watch_agent(const std::string& path) {
    return
        [path, agent = identity_of(path)] { return identity_of(path) != agent || try_to_connect(path) != 0; };
}

bool wait_for_end(const std::string& path, Duration limit) {
    const auto end = std::chrono::steady_clock::now() + limit;
    const auto has_ended = watch_agent(path);
    while (!has_ended()) {
        if (std::chrono::steady_clock::now() >= end) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return true;
}

Result<void> clear_control_path(const std::string& path) {
    std::error_code error;
    const auto status = fs::symlink_status(path, error);
    if (status.type() == fs::file_type::not_found) return {};
    if (status.type() != fs::file_type::socket)
        return Error{Errc::bind_failed, "the file exists and is not a socket"};
    if (try_to_connect(path) != ECONNREFUSED) return Error{Errc::bind_failed, "another agent listens on it"};
    if (!fs::remove(path, error))
        return Error{Errc::bind_failed, "cannot remove the old socket: " + error.message()};
    return {};
}

SocketFile::SocketFile(std::string path) : path_(std::move(path)), identity_(identity_of(path_)) {}

SocketFile::~SocketFile() {
    if (identity_of(path_) == identity_) ::unlink(path_.c_str());
}

}  // namespace memberlist::agent
