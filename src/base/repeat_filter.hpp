// RepeatFilter: suppresses most repetitions of the same message. Not thread-safe.
#pragma once

#include <string>
#include <string_view>

namespace memberlist {

class RepeatFilter {
public:
    // Of the repetitions of a message, one in `every` passes the filter.
    explicit RepeatFilter(unsigned every) : every_(every) {}

    bool passes(std::string_view text) {
        if (text != last_) {
            last_ = text;
            count_ = 0;
        }
        return count_++ % every_ == 0;
    }

    // Forgets the last text, so that the next one passes even if it is a repetition.
    void reset() { last_.clear(); }

private:
    const unsigned every_;
    std::string last_;
    unsigned count_ = 0;
};

}  // namespace memberlist
