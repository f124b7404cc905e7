// What the programs in this folder have in common.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace memberlist::released {

using namespace std::chrono_literals;
using Strings = std::vector<std::string>;

// Compiles if every value has exactly the type T, apart from const and references.
template <class T, std::same_as<T>... Values>
void have_type(const Values&...) {}

}  // namespace memberlist::released
