#include "serf/re2_matcher.hpp"

#include <re2/re2.h>

namespace memberlist::serf {

bool Re2Matcher::matches(std::string_view expression, std::string_view text) {
    constexpr std::size_t expression_bytes_max = 1'024;
    constexpr std::int64_t memory_max = 64 * 1024;
    refusal_ = Refusal::costly;
    if (expression.size() > expression_bytes_max) return false;
    re2::RE2::Options options;
    options.set_log_errors(false);
    options.set_max_mem(memory_max);
    const re2::RE2 compiled(re2::StringPiece(expression.data(), expression.size()), options);
    if (compiled.error_code() == re2::RE2::ErrorPatternTooLarge) return false;
    refusal_ = compiled.ok() ? Refusal::none : Refusal::invalid;
    mistake_ = compiled.error();
    return compiled.ok() && re2::RE2::PartialMatch(re2::StringPiece(text.data(), text.size()), compiled);
}

}  // namespace memberlist::serf
