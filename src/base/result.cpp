#include "memberlist/result.hpp"

#include <cstdlib>
#include <string>

#include "memberlist/text.hpp"
#include "os/process.hpp"

namespace memberlist::detail {

namespace {

[[noreturn]] void stop(const std::string& message) noexcept {
    os::write_last_words("memberlist: " + message + "\n");
    std::abort();
}

}  // namespace

void stop_without_value(const Error& error) noexcept {
    stop("the value of a failed Result was read; the error is: " +
         render_text(error.message(), message_bytes_shown, TextForm::printable));
}

bool require_library() noexcept { return true; }

void stop_without_error() noexcept { stop("the error of a successful Result was read"); }

}  // namespace memberlist::detail
