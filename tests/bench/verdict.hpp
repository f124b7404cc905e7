// Verdict: the exit code of a benchmark. A malfunction always fails. A figure beyond its limit
// fails only with --check, because it also depends on the machine.
#pragma once

#include <cstdio>
#include <string_view>

namespace memberlist::bench {

class Verdict {
public:
    // --check must be the last argument.
    Verdict(int argc, char** argv) : checks_(argc > 1 && std::string_view(argv[argc - 1]) == "--check") {}

    bool checks() const { return checks_; }

    int exit_code(bool works, bool is_within_limits) const {
        std::puts(!works ? "MALFUNCTION" : is_within_limits ? "within the limits" : "BEYOND A LIMIT");
        return works && (is_within_limits || !checks_) ? 0 : 1;
    }

private:
    bool checks_;
};

}  // namespace memberlist::bench
