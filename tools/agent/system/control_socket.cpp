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

#include "os/sockets.hpp"

namespace memberlist::agent {

namespace {

namespace fs = std::filesystem;

fs::path folder_from(const char* variable) {
    const char* const value = std::getenv(variable);
    const std::string_view folders = value == nullptr ? "" : value;
    return fs::path(folders.substr(0, folders.find(':')));  // systemd may set several
}

constexpr const char* system_folder = "/run/memberlist";
constexpr const char* folder_variable = "MEMBERLIST_SOCKET_DIR";

// Does not follow a link. Returns no user if the file is missing.
uid_t owner_of(const fs::path& path) {
    struct stat file {};
    return ::lstat(path.c_str(), &file) == 0 ? file.st_uid : static_cast<uid_t>(-1);
}

bool is_trusted_user(uid_t user) { return user == ::geteuid() || user == 0; }

// Checks a link as well as its target. A missing file is nobody's.
bool is_of_other_user(const fs::path& path) {
    struct stat file {};
    return (::lstat(path.c_str(), &file) == 0 && !is_trusted_user(file.st_uid)) ||
           (::stat(path.c_str(), &file) == 0 && !is_trusted_user(file.st_uid));
}

// The folders that the service manager or the session has made for this user. After `su` or
// `sudo -E`, the variables still name those of the previous user.
std::vector<fs::path> runtime_folders() {
    std::vector<fs::path> all;
    if (const auto own = folder_from("RUNTIME_DIRECTORY"); !own.empty())
        all.push_back((own / "").parent_path());  // without a final slash
    if (const auto user = folder_from("XDG_RUNTIME_DIR"); !user.empty()) all.push_back(user / "memberlist");
    std::erase_if(all, [](const fs::path& folder) {
        return is_of_other_user(folder) || is_of_other_user(folder.parent_path());
    });
    return all;
}

// Whether it is a folder, not a link to one, in which only `user` and root can put files.
bool is_folder_of(uid_t user, const fs::path& path) {
    struct stat file {};
    return ::lstat(path.c_str(), &file) == 0 && S_ISDIR(file.st_mode) && file.st_uid == user &&
           (file.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

// The folders for agents without a runtime folder, the best first. Another user may have been there
// first, so check them before use.
std::vector<fs::path> fallback_folders() {
    if (const char* const chosen = std::getenv(folder_variable)) {
        if (*chosen == '\0') return {};
        return {(fs::path(chosen) / "").parent_path()};  // lstat() follows a link before a slash
    }
    const fs::path temporary = "/tmp/memberlist-" + std::to_string(::geteuid());
    if (::geteuid() != 0) return {temporary};
    return {system_folder, temporary};
}

// Creates the folder for this agent's socket. Empty if there is no usable one.
fs::path make_control_folder() {
    for (const fs::path& folder : runtime_folders()) {
        ::mkdir(folder.c_str(), S_IRWXU);  // another user may have been faster
        if (!is_of_other_user(folder) && ::access(folder.c_str(), W_OK) == 0) return folder;
    }
    for (const fs::path& folder : fallback_folders()) {
        // Others may look into root's, so that their commands can say that they need root.
        ::mkdir(folder.c_str(), folder == system_folder ? 0755 : S_IRWXU);
        if (is_folder_of(::geteuid(), folder) && ::access(folder.c_str(), W_OK) == 0) return folder;
    }
    return {};
}

// 0 if a process accepts connections there; otherwise why not. Does not wait for it.
int try_to_connect(const std::string& path) {
    sockaddr_un address{};
    if (path.size() >= sizeof address.sun_path) return ENAMETOOLONG;
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, path.size());
    const int descriptor = os::open_socket(AF_UNIX, SOCK_STREAM);
    if (descriptor < 0) return errno;
    const bool is_open = ::fcntl(descriptor, F_SETFL, O_NONBLOCK) == 0 &&
                         ::connect(descriptor, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
    const int error = is_open || errno == EAGAIN ? 0 : errno;  // EAGAIN: it is busy
    ::close(descriptor);
    return error;
}

// The sockets on which agents listen, by whether this user may connect to them.
struct Sockets {
    std::set<std::string> open;
    std::set<std::string> forbidden;
    std::set<std::string> foreign;  // another user has put them there; not tried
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

std::string joined(const std::set<std::string>& paths) {
    std::string text;
    for (const std::string& path : paths) text += (text.empty() ? "" : ", ") + path;
    return text;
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
    // It may belong to the user of the systemd unit, if only root can have created it.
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
        return fail("several agents are running: " + joined(found.open) + "; choose one with --control PATH");
    if (!found.forbidden.empty())
        return fail("permission denied for the socket of the running agent (" + joined(found.forbidden) +
                    "). Run the command as root or as the agent's user");
    if (!found.foreign.empty())
        return fail("found only sockets of other users (" + joined(found.foreign) +
                    "). If you trust one, choose it with --control PATH");
    const std::string places = joined(std::set<std::string>(folders.begin(), folders.end()));
    return fail("no running agent found" + (places.empty() ? "" : " in " + places) +
                ". If the agent was started with --control PATH, repeat that option here");
}

// Another agent may take its place at once.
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
