// Which events reach the commands of --event-handler, when a command is done, and what is logged.
#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "agent/events/event_handlers.hpp"
#include "agent/events/log_history.hpp"
#include "agent/system/child_processes.hpp"
#include "memberlist/status.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

namespace {

// Handlers in a folder of their own. `AWAIT` in a command waits until open_gate() is called.
class HandlerBench {
public:
    explicit HandlerBench(const std::vector<std::string>& texts,
                          Duration timeout = memberlist::test::patience) {
        ::signal(SIGPIPE, SIG_IGN);
        REQUIRE(::mkdtemp(folder_.data()) != nullptr);
        std::vector<EventHandler> all;
        for (const std::string& text : texts) {
            all.push_back(parse_event_handler(text).value());
            all.back().command.insert(
                0, "cd " + folder_ + "; AWAIT() { while [ -d $PWD -a ! -e gate ]; do sleep 0.05; done; }; ");
        }
        const auto keep = [this](const LogRecord& record) {
            const std::lock_guard lock(mutex_);
            log_ += std::string(log_level_name(record.level)) + ' ' + render(record) + '\n';
        };
        handlers_ = std::make_unique<EventHandlers>(all, timeout, Logger(keep, LogLevel::debug), metrics_,
                                                    /*warn_after=*/std::chrono::milliseconds(1));
    }
    ~HandlerBench() {
        stop();
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }
    HandlerBench(const HandlerBench&) = delete;
    HandlerBench& operator=(const HandlerBench&) = delete;

    void handle(const serf::Event& event) { handlers_->handle(node_, event); }
    void send(const std::string& name, const std::string& payload = {}) {
        handle(serf::UserEvent{.name = name, .payload = to_bytes(payload)});
    }
    bool finish() {
        return handlers_->wait_until_idle(std::chrono::steady_clock::now() + memberlist::test::patience);
    }
    void stop() { handlers_.reset(); }
    void open_gate() const { std::ofstream(folder_ + "/gate").flush(); }
    std::string file(const std::string& name) const {
        std::ostringstream text;
        text << std::ifstream(folder_ + '/' + name).rdbuf();
        return text.str();
    }
    // The lines of the log that contain `text`.
    std::vector<std::string> logged(const std::string& text) {
        const std::lock_guard lock(mutex_);
        std::vector<std::string> found;
        std::istringstream lines(log_);
        for (std::string line; std::getline(lines, line);) {
            if (line.find(text) != std::string::npos) found.push_back(line);
        }
        return found;
    }
    std::uint64_t dropped() const { return metrics_.total("serf.handlers.dropped"); }

private:
    static serf::Serf create_node(testing::Network& network) {
        serf::Config config = serf::Config::lan();
        config.node.name = "us";
        config.node.log = nullptr;
        return serf::create_in(network, std::move(config)).value();
    }

    std::string folder_ = std::filesystem::temp_directory_path() / "handlers.XXXXXX";
    testing::Network network_;
    const serf::Serf node_ = create_node(network_);
    CollectedMetrics metrics_;
    std::mutex mutex_;  // guards log_
    std::string log_;
    std::unique_ptr<EventHandlers> handlers_;
};

serf::MemberEvent change_of_newcomer(serf::MemberChange change) {
    serf::Member member;
    member.name = "newcomer";
    member.address = SocketAddress::parse("10.0.0.1:7946").value();
    return {change, {member}};
}

}  // namespace

TEST_CASE("a whole history of events waits for a slow handler, in order", "[tools][loopback]") {
    HandlerBench bench({"user:first=AWAIT", "user:job=read -r n; echo $n >>seen"});
    bench.send("first");
    std::string sent;
    for (int i = 0; i < 512; ++i) {
        bench.send("job", std::to_string(i));
        sent += std::to_string(i) + '\n';
    }
    bench.open_gate();
    REQUIRE(bench.finish());
    CHECK(bench.file("seen") == sent);
    CHECK(bench.logged("WARN").empty());
}

TEST_CASE("a flood of user events is cut, counted and logged, and costs no member event",
          "[tools][loopback]") {
    HandlerBench bench({"user=AWAIT; echo >>users", "member-join=cut -f1 >members"});
    for (int i = 0; i < 100; ++i) bench.send("deploy", std::string(1'000'000, 'x'));
    bench.handle(change_of_newcomer(serf::MemberChange::join));
    CHECK(bench.dropped() == 67);
    CHECK(bench.logged("too many events are queued; beyond 32 MiB, user events").size() == 1);
    bench.open_gate();
    REQUIRE(bench.finish());
    bench.send("deploy", std::string(1'000'000, 'x'));  // there is room again
    REQUIRE(bench.finish());
    bench.stop();
    CHECK(bench.file("users").size() == 34);
    CHECK(bench.file("members") == "newcomer\n");
    CHECK(bench.logged("WARN --event-handler: 67 events were dropped").size() == 1);
}

TEST_CASE("a handler is done when its shell ends, and its service may go on printing", "[tools][loopback]") {
    HandlerBench bench({"(AWAIT; head -c 1000000 /dev/zero && echo alive >service) & echo started"});
    bench.send("start");
    REQUIRE(bench.finish());
    bench.stop();
    CHECK(bench.logged("exited with code 0; output: \"started\"").size() == 1);
    CHECK(bench.logged("WARN").empty());
    bench.open_gate();
    CHECK(memberlist::test::eventually([&] { return bench.file("service") == "alive\n"; }));
}

TEST_CASE("what a handler prints is logged at debug, and at warn if it fails", "[tools][loopback]") {
    HandlerBench bench({"user:good=seq 1 2", "user:bad=seq 1 100000 >&2; exit 3"});
    bench.send("good");
    bench.send("bad");
    REQUIRE(bench.finish());
    REQUIRE(bench.logged("DEBUG").size() == 1);
    CHECK_THAT(bench.logged("DEBUG")[0],
               Catch::EndsWith(R"(for user:good: exited with code 0; output: "1\x0a2")"));
    const auto warnings = bench.logged("WARN");
    REQUIRE(warnings.size() > 1);
    CHECK_THAT(warnings.front(), Catch::Contains("for user:bad: exited with code 3; output: "));
    CHECK_THAT(warnings.back(), Catch::EndsWith(R"(99999\x0a100000")"));
}

TEST_CASE("the log names a handler that is cut off, and counts the events that are left",
          "[tools][loopback]") {
    HandlerBench bench({"echo half done; echo >begun; AWAIT"});
    for (int i = 0; i < 3; ++i) bench.send("job");
    REQUIRE(memberlist::test::eventually([&] { return !bench.file("begun").empty(); }));
    bench.stop();
    REQUIRE(bench.logged("for user:job: was cut off").size() == 1);
    CHECK(bench.logged("output: \"half done\"").size() == 1);
    CHECK(bench.logged("WARN --event-handler: the agent stops before 3 of the events").size() == 1);
}

TEST_CASE("a handler runs once for each entry of its filter that matches, as in Go", "[tools][loopback]") {
    HandlerBench bench({"user:=echo any >>seen", "query:=echo query >>seen", "user:a:=echo colon >>seen",
                        "user,user:a=echo both >>seen", "=echo all >>seen"});
    bench.send("a");
    REQUIRE(bench.finish());
    CHECK(bench.file("seen") == "any\nboth\nboth\nall\n");
}

TEST_CASE("a handler without a time limit runs to its end, with one warning", "[tools][loopback]") {
    HandlerBench bench({"user=AWAIT; echo done >seen"}, Duration::zero());
    bench.send("deploy");
    REQUIRE(memberlist::test::eventually([&] { return !bench.logged("is still running").empty(); }));
    bench.open_gate();
    REQUIRE(bench.finish());
    CHECK(bench.file("seen") == "done\n");
    CHECK(bench.logged("WARN").size() == 1);
}

TEST_CASE("a handler with a time limit is killed when that has passed", "[tools][loopback]") {
    HandlerBench bench({"user=AWAIT; echo done >seen"}, std::chrono::milliseconds(50));
    bench.send("deploy");
    REQUIRE(bench.finish());
    CHECK(bench.logged("took longer than --event-handler-timeout and was killed").size() == 1);
    CHECK(bench.logged("is still running").empty());
}

TEST_CASE("a handler inherits no descriptors", "[tools][loopback]") {
    const int open = ::open("/dev/null", O_RDONLY);
    const auto result =
        run_shell({"test -e /proc/$$/fd/" + std::to_string(open), {}, {}, memberlist::test::patience},
                  std::stop_token());
    ::close(open);
    CHECK(result.value().exit_code == 1);
}

TEST_CASE("the variable of a tag has Go's name", "[tools]") {
    const auto variable = [](const std::string& tag) {
        const auto all = shell_command_for(serf::UserEvent{}, "us", {{tag, "v"}}).environment;
        return *std::find_if(all.begin(), all.end(),
                             [](const auto& one) { return one.starts_with("SERF_TAG"); });
    };
    CHECK(variable("größe") == "SERF_TAG_GR__E=v");
    CHECK(variable("a.b_c=9") == "SERF_TAG_A_B_C_9=v");
    CHECK(variable("区域🙂") == "SERF_TAG____=v");
    CHECK(variable("ısıſ") == "SERF_TAG_ISIS=v");
    CHECK(variable("x\xe2\x80y\x80") == "SERF_TAG_X__Y_=v");
}

TEST_CASE("reaping children does not cost a handler its exit code", "[tools][loopback]") {
    pid_t process = 0;
    ChildProcess child;
    REQUIRE(child.start([&](pid_t& started) {
        std::array<std::string, 3> words{"sh", "-c", "exit 7"};
        const std::array<char*, 4> arguments{words[0].data(), words[1].data(), words[2].data(), nullptr};
        const int error = ::posix_spawn(&started, "/bin/sh", nullptr, nullptr, arguments.data(), ::environ);
        process = started;
        return error;
    }) == 0);
    REQUIRE(memberlist::test::eventually([&] {
        reap_children();
        return ::kill(process, 0) != 0;
    }));
    CHECK(child.wait() == 7);
}

TEST_CASE("clients of the log see members, events and queries in the words of Go's agent", "[tools]") {
    LogHistory log;
    log.note(change_of_newcomer(serf::MemberChange::join));
    log.note(change_of_newcomer(serf::MemberChange::reap));
    log.note(serf::UserEvent{.name = "de\nploy", .payload = {}});
    serf::Query query;
    query.name = "load";
    log.note(query);
    std::vector<std::string> lines = LogReader::create(log, "info").value().next();
    for (std::string& line : lines) line.erase(0, std::string_view("2026/01/02 15:04:05 ").size());
    CHECK(lines == std::vector<std::string>{"[INFO] serf: EventMemberJoin: newcomer 10.0.0.1",
                                            "[INFO] agent: Received event: member-join",
                                            "[INFO] serf: EventMemberReap: newcomer",
                                            "[INFO] agent: Received event: member-reap",
                                            R"([INFO] agent: Received event: user-event: "de\x0aploy")",
                                            "[INFO] agent: Received event: query: load"});
}

}  // namespace memberlist::agent
