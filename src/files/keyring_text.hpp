// Parses and formats Serf's keyring file: a JSON list of keys in base64, the primary one first (Go:
// serf.go writeKeyringFile). The functions are inline, so that the transports library, which
// contains this module too, does not depend on the JSON library.
#pragma once

#include <string>
#include <vector>

#include "files/json_text.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/keyring.hpp"

namespace memberlist {

inline constexpr const char* keyring_form = "must contain a JSON list of keys in base64";

// Returns at least one key. Errors do not repeat a key.
inline Result<std::vector<Bytes>> parse_keyring_text(const std::string& text) {
    if (parse_keys(text)) return Error{Errc::invalid_argument, keyring_form};
    const auto list = parse_json_text(text);
    if (!list) return list.error();
    if (!list->is_array() || list->empty()) return Error{Errc::invalid_argument, keyring_form};
    std::vector<Bytes> keys;
    for (const nlohmann::json& entry : *list) {
        auto key = parse_key(entry.is_string() ? entry.get_ref<const std::string&>() : std::string_view());
        if (!key)
            return Error{Errc::invalid_argument,
                         "key " + std::to_string(keys.size() + 1) + " " + key.error().message()};
        keys.push_back(std::move(*key));
    }
    return keys;
}

// Formats the keys as Go does: indented by two spaces, and with no line break at the end.
inline std::string keyring_text(const std::vector<Bytes>& keys) {
    nlohmann::json list = nlohmann::json::array();
    for (const Bytes& key : keys) list.push_back(to_base64(key));
    return list.dump(2);
}

}  // namespace memberlist
