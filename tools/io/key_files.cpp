#include "io/key_files.hpp"

#include <openssl/crypto.h>

#include <cstring>

#include "base/plain_text.hpp"
#include "files/keyring_text.hpp"
#include "files/saved_text.hpp"
#include "memberlist/keyring.hpp"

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
    if (parse_keys(*text))
        return Error{Errc::invalid_argument,
                     std::string(keyring_form) + "; one key per line is for --keys-file"};
    return parse_keyring_text(*text);
}

}  // namespace memberlist::tools
