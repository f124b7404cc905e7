// Files that the agent writes back, as people link, mount and protect them.
#include "files/write_back.hpp"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <csignal>
#include <functional>

#include "os/descriptor.hpp"
#include "scratch_folder.hpp"
#include "support/hex.hpp"

namespace memberlist::test {
namespace {

constexpr uid_t other_user = 65'534;

struct stat status_of_file(const std::string& path) {
    struct stat status {};
    REQUIRE(::stat(path.c_str(), &status) == 0);
    return status;
}

// For steps that change the process for good.
bool holds_in_child(const std::function<bool()>& steps) {
    const pid_t child = ::fork();
    if (child == 0) ::_exit(steps() ? 0 : 1);
    int status = 1;
    return child > 0 && ::waitpid(child, &status, 0) == child && status == 0;
}

bool gives_up_root() { return ::geteuid() != 0 || ::setuid(other_user) == 0; }

TEST_CASE("a file that is named by its descriptor gets every change", "[tools]") {
    const ScratchFolder folder;
    const Descriptor file(::open(folder.write("old").c_str(), O_RDONLY | O_CLOEXEC));
    for (const char* const text : {"the first", "second"}) {
        REQUIRE(write_back("/dev/fd/" + std::to_string(file.number()), text));
        CHECK(folder.read() == text);
    }
}

TEST_CASE("writing back follows symbolic links, even to a file that does not exist yet", "[tools]") {
    const ScratchFolder folder;
    std::filesystem::create_directory(folder.path("volume"));
    std::filesystem::create_symlink("../file", folder.path("volume/inner"));
    std::filesystem::create_symlink(folder.path("volume/inner"), folder.path("outer"));
    for (const char* const text : {"the first", "second"}) {
        REQUIRE(write_back(folder.path("outer"), text));
        CHECK(folder.read() == text);
    }
    CHECK((status_of_file(folder.path()).st_mode & 0777) == 0600);
    CHECK(std::filesystem::is_symlink(folder.path("outer")));
    CHECK(folder.entries() == 3);
}

TEST_CASE("writing back replaces a file in one step, and keeps its mode, owner and ACL", "[tools]") {
    const ScratchFolder folder;
    const std::string path = folder.write("old");
    REQUIRE(::chmod(path.c_str(), 0640) == 0);
    if (::geteuid() == 0) REQUIRE(::chown(path.c_str(), 1'234, 4'321) == 0);
    const char* const attribute = "system.posix_acl_access";
    const Bytes acl = from_hex(  // user 7 may read
        "02000000 01000600ffffffff 0200040007000000 04000400ffffffff 10000400ffffffff 20000000ffffffff");
    const bool has_acl = ::setxattr(path.c_str(), attribute, acl.data(), acl.size(), 0) == 0;
    const auto before = status_of_file(path);
    REQUIRE(write_back(path, "new"));
    const auto after = status_of_file(path);
    CHECK(folder.read() == "new");
    CHECK(after.st_ino != before.st_ino);
    CHECK(after.st_mode == before.st_mode);
    CHECK(after.st_uid == before.st_uid);
    CHECK(after.st_gid == before.st_gid);
    CHECK((::getxattr(path.c_str(), attribute, nullptr, 0) == std::ssize(acl)) == has_acl);
}

TEST_CASE("writing back keeps hard links", "[tools]") {
    const ScratchFolder folder;
    std::filesystem::create_hard_link(folder.write("a long text"), folder.path("twin"));
    REQUIRE(write_back(folder.path(), "short"));
    CHECK(folder.read("twin") == "short");
}

TEST_CASE("a file is written back although its folder cannot be changed", "[tools][loopback]") {
    const ScratchFolder folder;
    REQUIRE(::chmod(folder.write("old").c_str(), 0666) == 0);
    REQUIRE(::chmod(folder.path("").c_str(), 0555) == 0);
    CHECK(holds_in_child([&] { return gives_up_root() && write_back(folder.path(), "the new text"); }));
    REQUIRE(::chmod(folder.path("").c_str(), 0700) == 0);
    CHECK(folder.read() == "the new text");
}

TEST_CASE("a file that is mounted by itself is written back", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string host = folder.write("old", "host");
    const std::string inside = folder.write("", "inside");
    const auto mounts = [&] {
        return ::unshare(CLONE_NEWNS) == 0 &&
               ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
               ::mount(host.c_str(), inside.c_str(), nullptr, MS_BIND, nullptr) == 0;
    };
    if (!holds_in_child(mounts)) {
        WARN("not checked: mounting needs root");
        return;
    }
    CHECK(holds_in_child([&] { return mounts() && write_back(inside, "new"); }));
    CHECK(folder.read("host") == "new");
    CHECK(folder.entries() == 2);
}

TEST_CASE("a write that runs out of room leaves the old content and no other file", "[tools][loopback]") {
    const ScratchFolder folder;
    const std::string path = folder.write("old");
    CHECK(holds_in_child([&] {
        const rlimit ten_bytes{10, 10};
        if (std::signal(SIGXFSZ, SIG_IGN) == SIG_ERR || ::setrlimit(RLIMIT_FSIZE, &ten_bytes) != 0)
            return false;
        const auto written = write_back(path, "more than ten bytes");
        return !written && written.error().code == std::errc::file_too_large;
    }));
    CHECK(folder.read() == "old");
    CHECK(folder.entries() == 1);
}

TEST_CASE("a pipe is not replaced by a file", "[tools]") {
    const ScratchFolder folder;
    REQUIRE(::mkfifo(folder.path().c_str(), 0600) == 0);
    CHECK_THAT(write_back(folder.path(), "new").error().message(), Catch::Contains("not a regular file"));
    CHECK(std::filesystem::is_fifo(folder.path()));
}

}  // namespace
}  // namespace memberlist::test
