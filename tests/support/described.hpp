// described: a Description for tests in which only the name and the metadata matter.
#pragma once

#include <string_view>

#include "core/state/description.hpp"

namespace memberlist::test {

inline core::Description described(std::string_view name, std::string_view meta = {}) {
    return core::Description({.name = name, .meta = as_bytes(meta)});
}

}  // namespace memberlist::test
