// "Did you mean", for the options and commands of all programs.
#include <CLI/CLI.hpp>

#include "cli/arguments.hpp"
#include "support/catch.hpp"

namespace memberlist::tools::misspelling_test {
namespace {

std::string error_for(std::vector<const char*> arguments, bool needs_command = false) {
    CLI::App app;
    for (const char* const name : {"--join,--seeds", "--log-level", "--rpc-auth", "--http"})
        app.add_option(name);
    app.add_option("--http-host")->needs("--http");
    app.add_option("--hidden")->group("");
    app.add_subcommand("members")->add_option("--state");
    CLI::App* const keys = app.add_subcommand("keys");
    keys->add_subcommand("list");
    keys->add_subcommand("install")->add_option("key");
    if (needs_command) app.require_subcommand();
    arguments.insert(arguments.begin(), "program");
    const int count = static_cast<int>(arguments.size());
    try {
        app.parse(reversed_arguments(count, arguments.data()));
    } catch (const CLI::ParseError& error) {
        return explain_parse_error(app, error, count, arguments.data());
    }
    return {};
}

TEST_CASE("a misspelled option gets the closest one of its command", "[tools]") {
    CHECK(error_for({"--jion", "a"}) == "there is no option --jion; did you mean --join?");
    CHECK(error_for({"--JOIN=a"}) == "there is no option --JOIN; did you mean --join?");
    CHECK(error_for({"--Hunter2"}) == "there is no option --H...");
    CHECK(error_for({"--seed=a"}) == "there is no option --seed; did you mean --seeds?");
    CHECK(error_for({"--log_level", "a"}) == "there is no option --log_level; did you mean --log-level?");
    CHECK(error_for({"members", "--stat", "a"}) == "there is no option --stat; did you mean --state?");
    CHECK(error_for({"--htpp", "a", "--http-host", "b"}) ==
          "there is no option --htpp; did you mean --http?");
}

TEST_CASE("a misspelled command gets the closest one", "[tools]") {
    CHECK(error_for({"memebrs"}) == "there is no command 'memebrs'; did you mean 'members'?");
    CHECK(error_for({"memebrs", "--state", "a"}, true) ==
          "there is no command 'memebrs'; did you mean 'members'?");
    CHECK(error_for({"keys", "lsit"}) == "there is no command 'keys lsit'; did you mean 'keys list'?");
}

TEST_CASE("an option with one dash gets the suggestion of two", "[tools]") {
    CHECK(error_for({"members", "-state", "a"}) == "there is no option -state; did you mean --state?");
    CHECK(error_for({"-rpc-auth-hunter2"}) == "there is no option -r...; did you mean --rpc-auth?");
    CHECK(error_for({"-khunter2"}) == "there is no option -k");
}

TEST_CASE("only a near miss gets a suggestion", "[tools]") {
    CHECK(error_for({"--nonsense"}) == "there is no option --nonsense");
    CHECK(error_for({"--jump"}) == "there is no option --jump");
    CHECK(error_for({"--hiden"}) == "there is no option --hiden");
    CHECK(error_for({"members", "--jion"}) == "there is no option --jion");
    CHECK(error_for({"stray"}) == "the argument 'stray' was not expected");
    CHECK(error_for({"stray"}, true) == "A subcommand is required");
}

TEST_CASE("a suggestion does not give away a secret", "[tools]") {
    CHECK(error_for({"--rpc-auht=hunter2"}) == "there is no option --rpc-auht; did you mean --rpc-auth?");
    CHECK(error_for({"--rpc-auth", "my", "membrs"}) == "argument 3 was not expected");
    CHECK(error_for({"keys", "hunter2"}) == "argument 2 was not expected");
}

TEST_CASE("the rest of a cloud seed without quotes is not repeated", "[tools]") {
    CHECK(error_for({"--join", "provider=os", "password=hush"}) == "argument 3 was not expected");
}

}  // namespace
}  // namespace memberlist::tools::misspelling_test
