// Matcher: the interface through which Serf's core matches regular expressions. Re2Matcher
// implements it.
#pragma once

#include <cstdint>
#include <string_view>

namespace memberlist::serf {

struct Matcher {
    enum class Refusal : std::uint8_t { none, invalid, costly };

    virtual ~Matcher() = default;
    // Whether `expression`, in RE2's syntax, is found in `text`. Both may come from a hostile peer.
    // False if the expression is invalid or too costly.
    virtual bool matches(std::string_view expression, std::string_view text) = 0;
    // Why the last call of matches() did not try its expression.
    virtual Refusal refusal() const { return Refusal::none; }
};

}  // namespace memberlist::serf
