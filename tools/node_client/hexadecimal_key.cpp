#include "node_client/hexadecimal_key.hpp"

#include <algorithm>

#include "memberlist/encoding.hpp"

namespace memberlist::tools {

bool has_hexadecimal_key(std::span<const Bytes> keys) {
    return std::ranges::any_of(keys, [](const Bytes& key) {
        return to_base64(key).find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
    });
}

}  // namespace memberlist::tools
