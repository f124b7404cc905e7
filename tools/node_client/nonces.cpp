#include "node_client/nonces.hpp"

#include <algorithm>

#include "os/process.hpp"

namespace memberlist::tools {

bool Nonces::fill(std::span<std::uint8_t> out) {
    if (fixed_.empty()) return os::fill_random(out);
    if (fixed_.size() != out.size()) return false;
    std::copy(fixed_.begin(), fixed_.end(), out.begin());
    return true;
}

}  // namespace memberlist::tools
