// TakenArguments: a copy of a program's command line, whose secrets it overwrites in the original.
// Every user of a host can read that one in the list of processes.
#pragma once

#include <string>
#include <vector>

namespace memberlist::tools {

class TakenArguments {
public:
    // Takes the arguments of main().
    TakenArguments(int argc, char** argv);
    TakenArguments(const TakenArguments&) = delete;
    TakenArguments& operator=(const TakenArguments&) = delete;

    const std::vector<std::string>& words() const { return words_; }
    const char* const* argv() const { return pointers_.data(); }

private:
    const std::vector<std::string> words_;
    std::vector<const char*> pointers_;  // into `words_`
};

}  // namespace memberlist::tools
