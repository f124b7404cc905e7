// Re2Matcher: regular expressions as in Go. Their cost is linear in the text, and bounded.
#pragma once

#include <string>

#include "serf/core/matcher.hpp"

namespace memberlist::serf {

class Re2Matcher final : public Matcher {
public:
    // Refuses expressions longer than 1 KiB, and those that take more than 64 KiB of memory.
    bool matches(std::string_view expression, std::string_view text) override;
    Refusal refusal() const override { return refusal_; }
    // What is wrong with the expression, if the refusal is `invalid`. It may quote the expression.
    const std::string& mistake() const { return mistake_; }

private:
    Refusal refusal_ = Refusal::none;
    std::string mistake_;
};

}  // namespace memberlist::serf
