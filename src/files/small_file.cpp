#include "files/small_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "files/saved_text.hpp"
#include "memberlist/keyring.hpp"
#include "os/descriptor.hpp"
#include "os/wipe.hpp"

namespace memberlist {

namespace {

constexpr int writer_wait_ms = 2'000;
constexpr int write_wait_ms = 60'000;

Error unusable(std::string text) { return {Errc::invalid_argument, std::move(text)}; }

Error from_system(int number) {
    const std::error_code code(number, std::generic_category());
    return {code, code.message()};
}

Error cannot_read(const std::string& path, const Error& why) {
    if (why.code == std::errc::no_such_file_or_directory && parse_key(path))
        return unusable("must be the path of a file, not the key itself");
    // A user may have passed the secret itself instead of its path. So show `path` only if it has
    // an extension or is in a folder that exists.
    std::error_code ignored;
    const bool is_path = path.find('.') != path.npos ||
                         std::filesystem::is_directory(std::filesystem::path(path).parent_path(), ignored);
    return unusable("cannot read " + (is_path ? "'" + path + "'" : "the file") + ": " + why.message());
}

void resize_secret(std::string& secret, std::size_t size) {
    std::string resized(size, '\0');
    secret.copy(resized.data(), size);
    os::wipe(secret);
    secret.swap(resized);
}

}  // namespace

// Does not ask for the size: pipes have none, and some file systems report a wrong one.
Result<std::string> read_to_end(int descriptor, std::size_t limit) {
    constexpr std::size_t first_block = 4'096;
    std::string content;
    std::size_t filled = 0;
    int failure = 0;
    while (filled <= limit && failure == 0) {
        if (filled == content.size()) resize_secret(content, std::min(limit + 1, 2 * filled + first_block));
        const auto room = static_cast<unsigned>(std::min<std::size_t>(content.size() - filled, 1U << 30));
        const auto taken = os::read_descriptor(descriptor, content.data() + filled, room);
        if (taken == 0) {
            content.resize(filled);
            return content;
        }
        if (taken > 0) {
            filled += static_cast<std::size_t>(taken);
        } else if (errno == EAGAIN) {
            if (!os::await_descriptor(descriptor, os::Awaited::input, write_wait_ms)) failure = ETIME;
        } else if (errno != EINTR) {
            failure = errno;
        }
    }
    resize_secret(content, 0);
    if (failure == ETIME) return Error{Errc::timed_out, "nothing was written to it for a minute"};
    if (failure != 0) return from_system(failure);
    return Error{Errc::limit_exceeded, "must be a file of at most " + std::to_string(limit) + " bytes"};
}

Result<std::string> read_file(const std::string& path, std::size_t limit, Pipes pipes) {
    // Opening a pipe without a writer would block for ever.
    const Descriptor file(os::open_to_read(path, false));
    const auto kind = file.is_open() ? os::file_kind(file.number()) : os::FileKind::unknown;
    if (kind == os::FileKind::unknown) return cannot_read(path, from_system(errno));
    const bool is_pipe = kind == os::FileKind::pipe;
    const std::string not_regular = "'" + path + "' must be a regular file";
    if (is_pipe && pipes == Pipes::refuse)
        return unusable(not_regular + "; a pipe is read only at the start");
    if (!is_pipe && kind != os::FileKind::regular) return unusable(not_regular + " or a pipe");

    auto content = read_to_end(file.number(), limit);
    if (is_pipe && content && content->empty()) {  // a named pipe may still wait for its writer
        os::await_descriptor(file.number(), os::Awaited::input, writer_wait_ms);
        content = read_to_end(file.number(), limit);
        // The writer has probably failed, and an empty configuration would start without keys.
        if (content && content->empty())
            return unusable(not_regular + ", or a pipe that a program writes to; nothing came through it");
    }
    if (content) return content;
    const Error& error = content.error();
    return error.code == Errc::limit_exceeded ? unusable(error.message()) : cannot_read(path, error);
}

bool is_missing_file(const std::string& path) {
    std::error_code error;
    return !std::filesystem::exists(path, error) && !error;
}

Result<std::string> read_text_file(const std::string& path, Pipes pipes) {
    auto bytes = read_file(path, small_file_bytes_max, pipes);
    if (!bytes) return bytes;
    return decode_text(std::move(*bytes));
}

}  // namespace memberlist
