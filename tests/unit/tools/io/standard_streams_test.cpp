#include "io/standard_streams.hpp"

#include <fcntl.h>
#include <unistd.h>

#include "captured_output.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

TEST_CASE("a failed write returns the reason", "[tools]") {
    const int full = ::open("/dev/full", O_WRONLY);
    REQUIRE(full >= 0);
    CHECK(write_all(full, "text") == std::errc::no_space_on_device);
    CHECK_FALSE(write_all(full, ""));
    ::close(full);
    CHECK(write_all(-1, "text") == std::errc::bad_file_descriptor);
}

TEST_CASE("a complaint is one printable line", "[tools]") {
    const test::Captured err(STDERR_FILENO);
    complain("tool", "one\ntwo \x1b[2J");
    CHECK(err.text() == "tool: one two \\x1b[2J\n");
}

TEST_CASE("after a write, only the part of the text that was not written remains", "[tools]") {
    const int full = ::open("/dev/full", O_WRONLY);
    std::string_view text = "text";
    CHECK(write_from(full, text) == std::errc::no_space_on_device);
    CHECK(text == "text");
    ::close(full);
    const test::Captured out(STDOUT_FILENO);
    CHECK_FALSE(write_from(STDOUT_FILENO, text));
    CHECK(text.empty());
}

TEST_CASE("a complaint of any length is a short line", "[tools]") {
    const std::string line = complaint("tool", std::string(1'000'000, 'x'));
    CHECK(line.size() < 5'000);
    CHECK(line.ends_with("… 1000006 bytes\n"));
}

TEST_CASE("a standard stream that is closed becomes /dev/null, and the others stay", "[tools]") {
    const test::Captured out(STDOUT_FILENO);
    const int kept = ::dup(STDIN_FILENO);
    ::close(STDIN_FILENO);
    open_missing_streams();
    char byte = 0;
    CHECK(::read(STDIN_FILENO, &byte, 1) == 0);
    CHECK_FALSE(write_all(STDIN_FILENO, "nowhere"));
    CHECK_FALSE(write_all(STDOUT_FILENO, "here"));
    CHECK(out.text() == "here");
    ::dup2(kept, STDIN_FILENO);
    ::close(kept);
}

}  // namespace
}  // namespace memberlist::tools
