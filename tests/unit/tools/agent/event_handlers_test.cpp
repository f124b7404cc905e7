// The commands of --event-handler.
#include "agent/events/event_handlers.hpp"

#include <csignal>

#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

using namespace std::chrono_literals;

namespace {

Result<ShellResult> run(const std::string& command, const std::string& input = {},
                        Duration timeout = memberlist::test::patience) {
    return run_shell(
        {.command = command, .environment = {"SERF_EVENT=user"}, .input = input, .timeout = timeout}, {});
}

bool has(const ShellCommand& command, const std::string& variable) {
    const auto& all = command.environment;
    return std::find(all.begin(), all.end(), variable) != all.end();
}

}  // namespace

TEST_CASE("a command gets its input and variables, and its output is kept", "[tools][loopback]") {
    ::signal(SIGPIPE, SIG_IGN);  // as in the agent: a command need not read its input
    ::setenv("MEMBERLIST_ENCRYPT", "secret", 1);
    ::setenv("SERF_EVENT", "inherited", 1);
    CHECK(run("cat; echo $SERF_EVENT$MEMBERLIST_ENCRYPT >&2; exit 3", "text ")->output == "text user\n");
    CHECK(run("exit 3")->exit_code == 3);
    CHECK(run("kill -TERM $$")->exit_code == 128 + SIGTERM);
    CHECK(run("head -c 60000 /dev/zero")->output.size() == 8'192);
    CHECK(run("true", std::string(1'000'000, 'x'))->exit_code == 0);
    ::unsetenv("MEMBERLIST_ENCRYPT");
    ::unsetenv("SERF_EVENT");
}

TEST_CASE("a command can use Serf's command line, because it inherits the agent's variables",
          "[tools][loopback]") {
    ::setenv("SERF_RPC_ADDR", "127.0.0.1:7373", 1);
    ::setenv("SERF_RPC_AUTH", "secret", 1);
    CHECK(run("echo $SERF_RPC_ADDR $SERF_RPC_AUTH $SERF_EVENT")->output == "127.0.0.1:7373 secret user\n");
    ::unsetenv("SERF_RPC_ADDR");
    ::unsetenv("SERF_RPC_AUTH");
}

TEST_CASE("a command that takes too long is killed, whatever it does with its output", "[tools][loopback]") {
    CHECK(run("sleep 100", {}, 200ms)->end == ShellEnd::timed_out);
    CHECK(run("exec >/dev/null 2>&1; sleep 100", {}, 200ms)->end == ShellEnd::timed_out);
    CHECK(run("sleep 100 & wait", {}, 200ms)->end == ShellEnd::timed_out);
}

TEST_CASE("a command that prints without end is killed long before its time is over", "[tools][loopback]") {
    CHECK(run("yes", {}, 100s)->end == ShellEnd::printed_too_much);
}

TEST_CASE("commands are told about events as by Serf's agent", "[tools]") {
    const serf::Tags tags{{"role", "web"}, {"data-center", "a b"}};
    serf::Member member;
    member.name = "n\t1";
    member.address = SocketAddress::parse("10.0.0.1:7946").value();
    member.tags = {{"role", "db"}, {"zone", "x"}};
    const auto about_member =
        shell_command_for(serf::MemberEvent{serf::MemberChange::join, {member}}, "us", tags);
    CHECK(about_member.input == "n\\t1\t10.0.0.1\tdb\trole=db,zone=x\n");
    for (const char* const variable : {"SERF_EVENT=member-join", "SERF_SELF_NAME=us", "SERF_SELF_ROLE=web",
                                       "SERF_TAG_ROLE=web", "SERF_TAG_DATA_CENTER=a b"})
        CHECK(has(about_member, variable));
    const auto about_user = shell_command_for(serf::UserEvent{"deploy", to_bytes("v1"), true, 7}, "us", {});
    CHECK(about_user.input == "v1\n");
    CHECK(has(about_user, "SERF_USER_EVENT=deploy"));
    CHECK(has(about_user, "SERF_USER_LTIME=7"));
}

TEST_CASE("a filter chooses the events of a command", "[tools]") {
    const auto wants = [](const char* handler, const serf::Event& event) {
        return parse_event_handler(handler)->filter.wants(event);
    };
    const serf::Event deploy = serf::UserEvent{.name = "deploy", .payload = {}};
    CHECK(wants("echo", deploy));
    CHECK(wants("user=echo", deploy));
    CHECK(wants("member-join,user:deploy=echo", deploy));
    CHECK_FALSE(wants("user:other=echo", deploy));
    CHECK_FALSE(wants("query=echo", deploy));
    CHECK(wants("*=echo", deploy));
}

}  // namespace memberlist::agent
