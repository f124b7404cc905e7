#include "agent/system/shell_command.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>

#include "agent/system/child_processes.hpp"
#include "agent/system/process_settings.hpp"
#include "agent/system/unix_flavors.hpp"

namespace memberlist::agent {

namespace {

// How long to keep reading after the shell has ended, in case its output still passes through a
// filter such as tee.
constexpr std::chrono::milliseconds last_output_time{100};

Error system_error(int code) {
    return {std::error_code(code, std::generic_category()),
            "cannot run the command: " + std::generic_category().message(code)};
}

// A pipe whose ends no other command inherits.
struct Pipe {
    Pipe() = default;
    ~Pipe() {
        close(0);
        close(1);
    }
    Pipe(const Pipe&) = delete;
    Pipe& operator=(const Pipe&) = delete;
    void close(std::size_t end) {
        if (ends.at(end) >= 0) ::close(ends.at(end));
        ends.at(end) = -1;
    }

    std::array<int, 2> ends{-1, -1};  // The read end and the write end.
    bool is_open = open_pipe(ends);
};

std::vector<std::string> environment_of(const ShellCommand& command) {
    std::vector<std::string> all = command.environment;
    for (char** entry = environment_variables(); *entry != nullptr; ++entry) {
        const std::string text = *entry;
        const std::string name = text.substr(0, text.find('=') + 1);
        const bool is_replaced =
            std::any_of(command.environment.begin(), command.environment.end(),
                        [&](const std::string& variable) { return variable.starts_with(name); });
        // Leave out the MEMBERLIST_ variables, which may hold the cluster's key.
        if (!text.starts_with("MEMBERLIST_") && !is_replaced) all.push_back(text);
    }
    return all;
}

std::vector<char*> pointers(std::vector<std::string>& texts) {
    std::vector<char*> all;
    all.reserve(texts.size() + 1);
    for (std::string& text : texts) all.push_back(text.data());
    all.push_back(nullptr);
    return all;
}

// Starts the shell in its own process group, with no signals blocked. Our other descriptors are
// closed, so that a service that outlives the agent does not hold them. If `output` is -1, the
// shell inherits our standard output and error.
int spawn(const ShellCommand& command, int input, int output, pid_t& process) {
    std::vector<std::string> arguments{"sh", "-c", shell_prelude() + command.command};
    std::vector<std::string> environment = environment_of(command);
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawnattr_init(&attributes);
    ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
    if (output >= 0) {
        ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
        ::posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
    }
    const short closes = close_other_descriptors(files);
    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigfillset(&all);
    ::posix_spawnattr_setsigmask(&attributes, &none);
    ::posix_spawnattr_setsigdefault(&attributes, &all);
    ::posix_spawnattr_setpgroup(&attributes, 0);
    ::posix_spawnattr_setflags(
        &attributes,
        static_cast<short>(closes | POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF));
    const int error = ::posix_spawn(&process, "/bin/sh", &files, &attributes, pointers(arguments).data(),
                                    pointers(environment).data());
    ::posix_spawn_file_actions_destroy(&files);
    ::posix_spawnattr_destroy(&attributes);
    return error;
}

// Our ends of the pipes of a command.
class ShellPipes {
public:
    explicit ShellPipes(const ShellCommand& command)
        : unwritten_(command.input), bytes_kept_(command.output_bytes_kept) {}

    // Returns 0, or an error number.
    int start(const ShellCommand& command, ChildProcess& shell) {
        if (!input_.is_open || !output_.is_open) return errno;
        const int error = shell.start(
            [&](pid_t& process) { return spawn(command, input_.ends[0], output_.ends[1], process); });
        input_.close(0);
        output_.close(1);
        ::fcntl(input_.ends[1], F_SETFL, O_NONBLOCK);
        return error;
    }

    // Writes input to the command and reads its output, as far as the pipes allow. If neither is
    // ready, waits a little, and longer each time.
    void exchange() {
        constexpr int pause_ms_max = 50;
        if (unwritten_.empty()) input_.close(1);
        std::array<pollfd, 2> ends{{{output_.ends[0], POLLIN, 0}, {input_.ends[1], POLLOUT, 0}}};
        pause_ms_ =
            ::poll(ends.data(), ends.size(), pause_ms_) > 0 ? 1 : std::min(2 * pause_ms_, pause_ms_max);
        if (ends[1].revents != 0) {
            const ssize_t written = ::write(input_.ends[1], unwritten_.data(), unwritten_.size());
            // If the write fails, drop the rest: a command need not read its input.
            unwritten_.remove_prefix(written < 0 ? unwritten_.size() : static_cast<std::size_t>(written));
        }
        if (ends[0].revents != 0) read();
    }

    // Starts a `cat` that discards the remaining output, because a background service would die of
    // SIGPIPE if its pipe had no reader. The `cat` lives as long as the service, even if the agent
    // ends.
    void discard_further_output() const {
        const ShellCommand reader{"exec 3<&0 >/dev/null 2>&1; cd /; cat <&3 &", {}, {}, {}};
        ChildProcess shell;
        if (shell.start([&](pid_t& process) { return spawn(reader, output_.ends[0], -1, process); }) == 0)
            shell.wait();
    }

    bool is_output_open() const { return output_.ends[0] >= 0; }
    bool has_printed_too_much() const { return printed_ > shell_output_mib_max * 1024 * 1024; }
    const std::string& last_output() const { return last_output_; }

private:
    // Reads up to 64 KiB, the capacity of a pipe, and keeps only the end of the output.
    void read() {
        std::array<char, 64 * 1024> buffer{};
        const ssize_t bytes = ::read(output_.ends[0], buffer.data(), buffer.size());
        if (bytes <= 0) return output_.close(0);
        printed_ += static_cast<std::size_t>(bytes);
        last_output_.append(buffer.data(), static_cast<std::size_t>(bytes));
        last_output_.erase(0, last_output_.size() - std::min(last_output_.size(), bytes_kept_));
    }

    Pipe input_;
    Pipe output_;
    std::string_view unwritten_;
    std::size_t bytes_kept_;
    std::string last_output_;
    std::size_t printed_ = 0;
    int pause_ms_ = 1;
};

ShellEnd await_shell(ChildProcess& shell, ShellPipes& pipes, const ShellCommand& command,
                     const std::stop_token& stop) {
    const auto start = std::chrono::steady_clock::now();
    bool is_overdue = false;
    for (; !shell.has_ended(); pipes.exchange()) {
        if (stop.stop_requested()) return ShellEnd::stopped;
        if (!is_overdue && std::chrono::steady_clock::now() - start > command.timeout) {
            if (!command.on_overdue) return ShellEnd::timed_out;
            is_overdue = true;
            command.on_overdue();
        }
        if (pipes.has_printed_too_much()) return ShellEnd::printed_too_much;
    }
    return ShellEnd::exited;
}

}  // namespace

// Unlike Go, waits only for the shell. Go waits until all processes have closed the output
// (invoke.go invokeEventScript), so there a service that a handler starts holds up all later
// events.
Result<ShellResult> run_shell(const ShellCommand& command, const std::stop_token& stop) {
    ShellPipes pipes(command);
    ChildProcess shell;
    if (const int error = pipes.start(command, shell); error != 0) return system_error(error);
    const ShellEnd end = await_shell(shell, pipes, command, stop);
    if (end != ShellEnd::exited) shell.kill_group();
    const int exit_code = shell.wait();
    const auto last = std::chrono::steady_clock::now() + last_output_time;
    for (bool has_time = true; has_time && pipes.is_output_open();) {
        pipes.exchange();
        has_time = std::chrono::steady_clock::now() < last;
    }
    if (pipes.is_output_open()) pipes.discard_further_output();
    return ShellResult{end, exit_code, pipes.last_output()};
}

}  // namespace memberlist::agent
