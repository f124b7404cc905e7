// What other users see of a command line.
#include "cli/taken_arguments.hpp"

#include "support/catch.hpp"

namespace memberlist::tools::taken_arguments_test {

namespace {

using Words = std::vector<std::string>;

Words left_of(const Words& typed) {
    Words seen = typed;
    std::vector<char*> argv;
    argv.reserve(seen.size());
    for (std::string& word : seen) argv.push_back(word.data());
    const TakenArguments taken(static_cast<int>(argv.size()), argv.data());
    CHECK(taken.words() == typed);
    CHECK(Words(taken.argv(), taken.argv() + typed.size()) == typed);
    return seen;
}

}  // namespace

TEST_CASE("the value of each option for a secret is hidden, however it is spelled", "[tools]") {
    for (const std::string option :
         {"--encrypt", "-encrypt", "--secret-key", "--key", "--rpc-auth", "-rpc-auth"}) {
        CHECK(left_of({"agent", option, "a=b", "--name", "n"}) ==
              Words{"agent", option, "xxx", "--name", "n"});
        CHECK(left_of({"agent", option + "=a=b", "n"}) == Words{"agent", option + "=xxx", "n"});
        CHECK(left_of({"agent", option}) == Words{"agent", option});
    }
}

TEST_CASE("the key of a command is hidden, but not a name or a file that resembles one", "[tools]") {
    const std::string key = "0123456789abcdef0123456789abcdef";
    CHECK(left_of({"agent", "keys", "install", key}).back() == std::string(key.size(), 'x'));
    const Words harmless{"agent", "--name", key, "--keys-file", "file", "--tag", "key", "--rpc-auth-file=f"};
    CHECK(left_of(harmless) == harmless);
}

}  // namespace memberlist::tools::taken_arguments_test
