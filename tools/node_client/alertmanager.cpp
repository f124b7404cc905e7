#include "node_client/alertmanager.hpp"

#include <optional>

namespace memberlist::tools {

namespace {

// The protobuf tags of fields 1 and 2, with the length-delimited wire type.
constexpr std::uint8_t field_1 = 0x0a;
constexpr std::uint8_t field_2 = 0x12;

// Removes the first field from `bytes` and returns its content, if it has this tag and is whole.
std::optional<BytesView> take_field(BytesView& bytes, std::uint8_t tag) {
    constexpr std::size_t length_bytes_max = 5;
    if (bytes.empty() || bytes.front() != tag) return std::nullopt;
    std::uint64_t length = 0;
    for (std::size_t i = 1; i < bytes.size() && i <= length_bytes_max; ++i) {
        length |= std::uint64_t{bytes[i] & 0x7fU} << (7 * (i - 1));
        if ((bytes[i] & 0x80U) != 0) continue;
        if (length > bytes.size() - i - 1) return std::nullopt;
        const BytesView content = bytes.subspan(i + 1, length);
        bytes = bytes.subspan(i + 1 + length);
        return content;
    }
    return std::nullopt;
}

bool is_alertmanager_key(std::string_view key) {
    return key == "sil" || key == "nfl" || key.starts_with("silences:") ||
           key.starts_with("notificationlog:");
}

}  // namespace

bool is_alertmanager_message(BytesView message) {
    const auto key = take_field(message, field_1);
    if (!key || !is_alertmanager_key(as_text(*key))) return false;
    return message.empty() || (take_field(message, field_2) && message.empty());
}

bool is_alertmanager_state(BytesView state) {
    bool has_known_part = false;
    while (const auto part = take_field(state, field_1)) has_known_part |= is_alertmanager_message(*part);
    return has_known_part && state.empty();
}

bool is_default_alertmanager_name(std::string_view name) {
    constexpr std::size_t ulid_bytes = 26;
    return name.size() == ulid_bytes &&
           name.find_first_not_of("0123456789ABCDEFGHJKMNPQRSTVWXYZ") == std::string_view::npos;
}

std::string name_sorting_after(std::string_view last_alertmanager, std::string_view name) {
    std::string suggestion = std::string("~").append(name);
    if (suggestion > last_alertmanager) return suggestion;
    return std::string(last_alertmanager).append(suggestion);
}

}  // namespace memberlist::tools
