// Help, manual pages and completions, which are all made from the same tables.
#include "cli/man_page.hpp"

#include <sstream>

#include "support/catch.hpp"

namespace memberlist::tools {

namespace {

using Catch::Matchers::Contains;

const Manual flock_manual{
    .summary = "count sheep",
    .arguments = "COMMAND",
    .description = "Counts sheep.",
    .exit_status = {"0  asleep"},
    .examples = {"sheep-counter flock"},
    .common_group = "Common options",
};

// A program with commands and groups of options, like the agent.
struct SheepCounter : CLI::App {
    SheepCounter() : CLI::App("", "sheep-counter") {
        CLI::App* const flock = add_subcommand("flock", "List the flock")->group("Sheep");
        CLI::App* const add = flock->add_subcommand("add", "Add a sheep");
        add->add_option("name")->required();
        add->add_flag("--black");
        for (const char* option : {"--age", "--field", "--shepherd", "--weight", "--wool"})
            add->add_option(option)->type_name("SOME-VALUE");
        CLI::App* const sleep = add_subcommand("sleep", "Sleep")->group("Shepherd");
        sleep->add_option("hours");
        for (CLI::App* command : {flock, sleep}) command->add_flag("--json")->group("Shared");
        add_option("--fence", "Height of the fence")->type_name("METERS")->group("Rare options");
        add_flag("--aloud")->description("Count aloud. This wakes the others")->group("Common options");
        set_manual(*this, flock_manual);
    }
};

}  // namespace

TEST_CASE("in the manual page, each command is an entry that fits any terminal", "[tools][help]") {
    CHECK_THAT(man_page(SheepCounter(), flock_manual),
               Contains(".SH COMMANDS\n"
                        ".TP\n.B flock\nList the flock\n"
                        ".TP\n.B flock add NAME [\\-\\-black] ") &&
                   Contains(".TP\n.B sleep [HOURS]\nSleep\n.SH OPTIONS\n"));
}

TEST_CASE("in the help, a command too long for a line is broken", "[tools][help]") {
    const std::string help = SheepCounter().help("", CLI::AppFormatMode::All);
    CHECK_THAT(help, Contains("\nCOMMANDS\n  flock\n        List the flock\n  flock add NAME [--black] "));
    std::istringstream lines(help);
    for (std::string line; std::getline(lines, line);) CHECK(line.size() <= 100);
}

TEST_CASE("the overview has the common options and the commands by topic, and --help-all the rest",
          "[tools][help]") {
    const SheepCounter app;
    CHECK_THAT(app.help(), Contains("\nCOMMON OPTIONS\n  --aloud  Count aloud\n\n") &&
                               Contains("\nCOMMANDS\n  Sheep     flock\n  Shepherd  sleep\n") &&
                               Contains("--help-all") && !Contains("--fence"));
    CHECK_THAT(app.help("", CLI::AppFormatMode::All),
               Contains("This wakes the others\n\nRARE OPTIONS\n  --fence METERS\n"));
}

TEST_CASE("the manual page does not hyphenate, because readers copy from it", "[tools][help]") {
    CHECK_THAT(man_page(CLI::App("", "sheep-counter"), flock_manual), Contains("\n.nh\n.SH NAME\n"));
}

TEST_CASE("the manual page ends with the other programs and the documentation", "[tools][help]") {
    const std::string page = man_page(CLI::App("", "memberlist-debug-codec"), flock_manual);
    CHECK_THAT(page, Contains("\n.SH SEE ALSO\nmemberlist\\-agent(1), memberlist\\-debug\\-members(1), ") &&
                         Contains("/usr/share/doc/memberlist\\-tools") &&
                         !Contains("memberlist\\-debug\\-codec(1)"));
}

TEST_CASE("completions offer commands, then their second words and options", "[tools][help]") {
    SheepCounter app;
    app.add_subcommand("count")->add_flag("--twice");
    const std::string bash = bash_completion(app);
    CHECK_THAT(
        bash,
        Contains(" count flock sleep'\n") && Contains(" count) words='--help --help-all --twice' ;;\n") &&
            Contains(
                " flock) words='--age --black --field --help --json --shepherd --weight --wool add' ;;\n") &&
            Contains(" sleep) words='--help --json' ;;\n"));
    const std::string zsh = zsh_completion(app);
    CHECK_THAT(zsh, Contains("'1: :(count flock sleep)'") && Contains(" sleep) compadd -- --help --json;"));
}

TEST_CASE("zsh offers an option again if it may be repeated", "[tools][help]") {
    CLI::App app("", "sheep-counter");
    std::vector<std::string> names;
    std::string color;
    app.add_option("--name", names, "A name")->allow_extra_args(false);
    app.add_option("--color", color, "The color");
    CHECK_THAT(zsh_completion(app), Contains("  '*--name[A name]") && Contains("  '--color[The"));
}

}  // namespace memberlist::tools
