// The default path of an agent's control socket.
#include "agent/system/control_socket.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <optional>

#include "agent/run/servers.hpp"
#include "memberlist/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {
namespace {

namespace fs = std::filesystem;

// An empty folder that takes the place of the user's runtime directory.
class RuntimeFolder {
public:
    RuntimeFolder() {
        std::string text = fs::temp_directory_path() / "control-XXXXXX";
        REQUIRE(::mkdtemp(text.data()) != nullptr);
        path_ = text;
        ::unsetenv("RUNTIME_DIRECTORY");
        ::setenv("MEMBERLIST_SOCKET_DIR", "", 1);
        ::setenv("XDG_RUNTIME_DIR", text.c_str(), 1);
    }
    ~RuntimeFolder() {
        ::unsetenv("XDG_RUNTIME_DIR");
        fs::remove_all(path_);
    }
    RuntimeFolder(const RuntimeFolder&) = delete;
    RuntimeFolder& operator=(const RuntimeFolder&) = delete;

    std::string socket(const std::string& name) const { return path_ / "memberlist" / name; }
    // Another folder, which every user may look into.
    fs::path add_folder(const std::string& name) const {
        fs::permissions(path_, fs::perms(0755));
        fs::create_directory(path_ / name);
        return path_ / name;
    }

private:
    fs::path path_;
};

// A process that listens on a Unix socket.
class Listener {
public:
    explicit Listener(const std::string& path) : descriptor_(::socket(AF_UNIX, SOCK_STREAM, 0)) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        path.copy(address.sun_path, sizeof address.sun_path - 1);
        REQUIRE(::bind(descriptor_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
        REQUIRE(::listen(descriptor_, 4) == 0);
    }
    ~Listener() { ::close(descriptor_); }
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

private:
    const int descriptor_;
};

// Until it is destroyed, the process has the rights of an ordinary user.
class OrdinaryUser {
public:
    OrdinaryUser() { REQUIRE((user_ != 0 || ::seteuid(nobody) == 0)); }
    ~OrdinaryUser() { static_cast<void>(::seteuid(user_)); }
    OrdinaryUser(const OrdinaryUser&) = delete;
    OrdinaryUser& operator=(const OrdinaryUser&) = delete;

private:
    static constexpr uid_t nobody = 65534;
    const uid_t user_ = ::geteuid();
};

std::string usual(const char* address) { return usual_control_path(*SocketAddress::parse(address)); }

}  // namespace

TEST_CASE("a control socket is named by its port, or by its address if another agent has the port's name",
          "[tools][loopback]") {
    const RuntimeFolder folder;
    const std::string by_port = folder.socket("agent-7946.sock");
    CHECK(usual("127.0.0.1:7946") == by_port);
    {
        const Listener other(by_port);
        CHECK(usual("127.0.0.2:7946") == folder.socket("agent-127.0.0.2-7946.sock"));
        CHECK(usual("[fd00::2]:7946") == folder.socket("agent-fd00::2-7946.sock"));
        CHECK(usual("127.0.0.2:7947") == folder.socket("agent-7947.sock"));
        const Listener in_other_namespace(usual("127.0.0.2:7946"));
        CHECK(usual("127.0.0.2:7946") ==
              folder.socket("agent-127.0.0.2-7946-" + std::to_string(::getpid()) + ".sock"));
    }
    CHECK(usual("127.0.0.2:7946") == by_port);  // nobody listens there any more
}

TEST_CASE("commands look for agents in the user's folder and in that of the systemd unit", "[tools]") {
    const RuntimeFolder folder;
    const std::vector<fs::path> own{fs::path(folder.socket("")).parent_path()};
    CHECK(control_folders() == own);
    ::unsetenv("MEMBERLIST_SOCKET_DIR");
    const std::vector<fs::path> all = control_folders();
    REQUIRE(all.size() >= 2);
    CHECK(all[0] == own[0]);
    CHECK(all[1] == "/run/memberlist");
}

TEST_CASE("a command finds the only agent, whichever folder it uses", "[tools][loopback]") {
    const RuntimeFolder runtime;
    const std::vector folders{runtime.add_folder("user"), runtime.add_folder("service"), fs::path("/none")};
    const auto error = [&] { return find_agent(folders).error().message(); };
    CHECK_THAT(error(), Catch::Contains("no running agent") && Catch::Contains(folders[1].string()));
    const std::string socket = folders[1] / "agent-7946.sock";
    const Listener service(socket);
    const Listener unrelated(folders[0] / "other.sock");
    CHECK(find_agent(folders).value() == socket);
    const Listener second(folders[0] / "agent-7947.sock");
    CHECK_THAT(error(), Catch::Contains("several agents") && Catch::Contains(socket + ", "));
}

TEST_CASE("a command says if only another user may control the agent", "[tools][loopback]") {
    const RuntimeFolder runtime;
    const std::vector folders{runtime.add_folder("service")};
    const std::string socket = folders[0] / "agent-7946.sock";
    const Listener service(socket);
    fs::permissions(socket, fs::perms::none);
    const OrdinaryUser user;
    CHECK_THAT(find_agent(folders).error().message(),
               Catch::Contains("(" + socket + ")") && Catch::Contains("as root"));
}

TEST_CASE("an agent has ended when nobody listens on its socket, or another agent does",
          "[tools][loopback]") {
    using namespace std::chrono_literals;
    const RuntimeFolder folder;
    const std::string path = folder.socket("agent-7946.sock");
    CHECK(usual("127.0.0.1:7946") == path);  // creates the folder
    std::optional<Listener> agent(path);
    const auto has_first_ended = watch_agent(path);
    CHECK_FALSE(has_first_ended());
    CHECK_FALSE(wait_for_end(path, 0s));

    std::optional<Listener> next(folder.socket("next.sock"));
    fs::rename(folder.socket("next.sock"), path);
    CHECK(has_first_ended());
    const auto has_next_ended = watch_agent(path);
    CHECK_FALSE(has_next_ended());
    next.reset();
    CHECK(has_next_ended());
    CHECK(wait_for_end(path, 0s));
}

TEST_CASE("an agent that has no folder for its control socket says how to get one", "[tools]") {
    { const RuntimeFolder folder; }  // unsets the variables
    std::vector<std::string> lines;
    testing::Network network;
    Options options;
    options.config.name = "alone";
    options.config.log = [&](const LogRecord& record) { lines.push_back(render(record)); };
    const Memberlist node = network.create(options.config).value();
    lines.clear();
    CHECK(*open_control(options, {node, nullptr}) == nullptr);
    REQUIRE(lines.size() == 1);
    CHECK_THAT(lines.front(), Catch::Contains("--control PATH"));
    options.control = "";  // there is to be none
    CHECK(*open_control(options, {node, nullptr}) == nullptr);
    CHECK(lines.size() == 1);
}

}  // namespace memberlist::agent
