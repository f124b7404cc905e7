// Helpers with which the decoders fill in a Content (layer.hpp).
#pragma once

#include "dissect/field_trace.hpp"

namespace memberlist::tools {

template <class Any>
void add_value(std::string_view name, const Any& value, Content& content) {
    if constexpr (std::unsigned_integral<Any> && !std::same_as<Any, bool>) {
        content.fields.push_back(make_field(name, std::uint64_t{value}));
    } else {
        content.fields.push_back(make_field(name, value));
    }
}

// Takes one part of `content` from the budget, or counts it as omitted and returns false.
inline bool admit_part(Content& content, TreeBudget& budget) {
    if (TreeBudget::take(budget.contents)) return true;
    ++content.omitted;
    return false;
}

// Appends an inner part to `content`. The returned reference is valid until the next part is added.
inline Content& add_part(std::string kind, Content& content) {
    return content.inner.emplace_back(Content{std::move(kind)});
}

}  // namespace memberlist::tools
