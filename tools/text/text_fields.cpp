#include "text/text_fields.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "memberlist/encoding.hpp"
#include "wire/big_endian.hpp"
#include "wire/crc.hpp"

namespace memberlist::tools {

namespace {

constexpr std::size_t member_name_bytes_max = 512;

std::string crc32(BytesView bytes) {
    Bytes checksum;
    wire::append_u32(wire::crc32(bytes), checksum);
    return to_hex(checksum);
}

}  // namespace

Result<std::string> sha256(BytesView bytes) {
    std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha256(), nullptr) != 1)
        return Error{Errc::encryption_failed,
                     "OpenSSL cannot compute SHA-256; check its configuration and providers"};
    return to_hex(BytesView(digest).first(size));
}

std::optional<std::map<std::string, std::string>> tags_in(BytesView meta) {
    // The largest metadata of a member. This limit also bounds the parser's recursion.
    constexpr std::size_t meta_bytes_max = 512;
    constexpr std::uint8_t tags_magic = 0xff;
    if (meta.empty() || meta.front() != tags_magic || meta.size() > meta_bytes_max) return std::nullopt;
    try {
        return nlohmann::json::from_msgpack(meta.begin() + 1, meta.end())
            .get<std::map<std::string, std::string>>();
    } catch (const nlohmann::json::exception&) {
        return std::nullopt;
    }
}

void add_name(std::string_view key, std::string_view name, TextForm form, nlohmann::ordered_json& fields) {
    fields[std::string(key)] = render_text(name, name_bytes_shown, form);
    if (render_text(name, name_bytes_shown, TextForm::utf8) == name) return;
    const std::string prefix(key == "node" ? "name" : key);
    const BytesView bytes = as_bytes(name);
    fields[prefix + "_bytes"] = to_hex(bytes.first(std::min(bytes.size(), member_name_bytes_max)));
    if (const auto digest = sha256(bytes)) fields[prefix + "_sha256"] = *digest;
}

void add_payload(BytesView payload, std::size_t limit, TextForm form, nlohmann::ordered_json& fields) {
    fields["payload"] = render_text(as_text(payload), limit, form);
    if (payload.size() <= limit) return;
    fields["bytes"] = payload.size();
    fields["crc32"] = crc32(payload);
}

}  // namespace memberlist::tools
