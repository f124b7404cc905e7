#include "io/standard_streams.hpp"

#include <algorithm>
#include <cerrno>

#include "memberlist/text.hpp"
#include "os/process.hpp"

namespace memberlist::tools {

namespace {

constexpr int complaint_limit_ms = 500;

std::error_code& lost_output() {
    static std::error_code error;
    return error;
}

}  // namespace

std::error_code write_all(int descriptor, std::string_view text) { return write_from(descriptor, text); }

std::error_code write_from(int descriptor, std::string_view& text) {
    while (!text.empty()) {
        const auto size = static_cast<unsigned>(std::min<std::size_t>(text.size(), 1U << 30));
        const ssize_t written = ::write(descriptor, text.data(), size);
        if (written >= 0) {
            text.remove_prefix(static_cast<std::size_t>(written));
        } else if (errno == EAGAIN) {
            os::await_descriptor(descriptor, os::Awaited::room, -1);
        } else if (errno != EINTR) {
            return {errno, std::generic_category()};
        }
    }
    return {};
}

void print_line(const std::string& line) {
    if (!lost_output()) lost_output() = write_all(STDOUT_FILENO, line + "\n");
}

std::error_code output_error() { return lost_output(); }

std::string complaint(const std::string& program, const std::string& message) {
    std::string line = program + ": " + message;
    std::replace(line.begin(), line.end(), '\n', ' ');
    return render_text(line, message_bytes_shown, TextForm::printable) + "\n";
}

void complain(const std::string& program, const std::string& message) {
    const std::string line = complaint(program, message);
    if (os::await_descriptor(STDERR_FILENO, os::Awaited::room, complaint_limit_ms))
        os::write_last_words(line);
}

}  // namespace memberlist::tools
