#include "files/key_files.hpp"

#include <openssl/crypto.h>

#include <cstring>

#include "files/saved_text.hpp"
#include "memberlist/keyring.hpp"
#include "text/json_input.hpp"

namespace memberlist::tools {

namespace {

Result<std::vector<Bytes>> parse_key_lines(const std::string& text) {
    auto keys = parse_keys(text);
    if (keys) return keys;
    Error error = keys.error();
    if (trimmed(text).starts_with('[')) {
        error.detail += "; a JSON list is for --keyring-file";
    } else if (text.find_first_of("\"'") != std::string::npos) {
        error.detail += ", without quotes";
    }
    return error;
}

}  // namespace

Result<std::vector<Bytes>> read_key_lines(const std::string& path, Pipes pipes) {
    auto text = read_text_file(path, pipes);
    if (!text) return text.error();
    blank_comments(*text);
    auto keys = parse_key_lines(*text);
    OPENSSL_cleanse(text->data(), text->size());
    return keys;
}

Result<std::vector<Bytes>> read_keyring_file(const std::string& path) {
    const auto text = read_text_file(path);
    if (!text) return text.error();
    const std::string expected = "must contain a JSON list of keys in base64";
    if (parse_keys(*text))
        return Error{Errc::invalid_argument, expected + "; one key per line is for --keys-file"};
    const auto list = parse_json_text(*text);
    if (!list) return list.error();
    if (!list->is_array() || list->empty()) return Error{Errc::invalid_argument, expected};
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

}  // namespace memberlist::tools
