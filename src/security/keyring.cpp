#include "memberlist/keyring.hpp"

#include <algorithm>

#include "base/advice.hpp"
#include "base/fork.hpp"
#include "memberlist/encoding.hpp"
#include "security/system_entropy.hpp"
#include "security/wipe.hpp"

namespace memberlist {
namespace {

constexpr std::string_view white_space = " \t\r\n\v\f";

// Some editors on Windows begin each file with a UTF-8 byte order mark.
std::string_view without_byte_order_mark(std::string_view text) {
    constexpr std::string_view mark = "\xef\xbb\xbf";
    return text.starts_with(mark) ? text.substr(mark.size()) : text;
}

bool is_valid_key(BytesView key) { return key.size() == 16 || key.size() == 24 || key.size() == 32; }

Error invalid_key() { return Error(Errc::invalid_key, "key size must be 16, 24 or 32 bytes"); }

auto find_key(std::vector<Bytes>& keys, BytesView key) {
    return std::find_if(keys.begin(), keys.end(),
                        [&](const Bytes& installed) { return as_text(installed) == as_text(key); });
}

}  // namespace

Result<Bytes> parse_key(std::string_view base64) {
    base64 = without_byte_order_mark(base64);
    const auto first = base64.find_first_not_of(white_space);
    if (first != std::string_view::npos)
        base64 = base64.substr(first, base64.find_last_not_of(white_space) - first + 1);
    auto key = parse_base64(base64);
    if (key && is_valid_key(*key)) return key;
    if (key) security::wipe(*key);
    Error error(Errc::invalid_key, "must be base64 of 16, 24 or 32 bytes");
    if (is_valid_key(as_bytes(base64)))
        error.detail.append("; if a Go program uses this text as its key, ").append(key_text_advice);
    return error;
}

Result<std::vector<Bytes>> parse_keys(std::string_view text) {
    std::vector<Bytes> keys;
    const auto fail = [&keys](const std::string& why) {
        for (Bytes& key : keys) security::wipe(key);
        return Error(Errc::invalid_key, why);
    };
    text = without_byte_order_mark(text);
    for (std::size_t number = 1; !text.empty(); ++number) {
        const std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(text.size(), line.size() + 1));
        if (line.find_first_not_of(white_space) == std::string_view::npos) continue;
        auto key = parse_key(line);
        if (!key) return fail("line " + std::to_string(number) + " " + key.error().detail);
        keys.push_back(std::move(*key));
    }
    if (keys.empty()) return fail("must contain at least one key: one base64 key per line");
    return keys;
}

Result<Bytes> generate_key() {
    Bytes key(32);
    if (security::SystemEntropy().fill(key)) return key;
    return Error{std::make_error_code(std::errc::resource_unavailable_try_again),
                 "the system has no random bytes"};
}

Keyring::~Keyring() {
    for (auto& key : keys_) security::wipe(key);
}

// Go: keyring.go NewKeyring. Difference: an absent primary key is refused, because a secret lost in
// configuration would otherwise silently switch encryption off. The default constructor creates an
// empty keyring on purpose.
Result<std::shared_ptr<Keyring>> Keyring::create(BytesView primary, std::span<const Bytes> others) {
    if (primary.empty()) return Error(Errc::invalid_key, "empty primary key not allowed");
    auto ring = std::make_shared<Keyring>();
    if (auto added = ring->add(primary); !added) return added.error();
    for (const auto& key : others) {
        if (auto added = ring->add(key); !added) return added.error();
    }
    return ring;
}

Result<void> Keyring::add(BytesView key) {
    if (!is_valid_key(key)) return invalid_key();
    const NoForks no_forks;
    const std::lock_guard lock(mutex_);
    if (find_key(keys_, key) != keys_.end()) return {};
    keys_.push_back(to_bytes(key));
    note_change();
    return {};
}

Result<void> Keyring::use(BytesView key) {
    const NoForks no_forks;
    const std::lock_guard lock(mutex_);
    const auto found = find_key(keys_, key);
    if (found == keys_.end()) return Error(Errc::unknown_key, "requested key is not in the keyring");
    if (found == keys_.begin()) return {};
    std::rotate(keys_.begin(), found, found + 1);
    note_change();
    return {};
}

// Go: keyring.go RemoveKey. Difference: removing from an empty keyring succeeds; Go indexes into it
// and panics.
Result<void> Keyring::remove(BytesView key) {
    const NoForks no_forks;
    const std::lock_guard lock(mutex_);
    const auto found = find_key(keys_, key);
    if (found == keys_.end()) return {};
    if (found == keys_.begin()) {
        return Error(Errc::primary_key_in_use, "removing the primary key is not allowed");
    }
    security::wipe(*found);
    keys_.erase(found);
    note_change();
    return {};
}

Result<void> Keyring::replace(std::span<const Bytes> keys) {
    const auto ring = keys.empty() ? Error(Errc::invalid_key, "there must be at least one key")
                                   : create(keys.front(), keys);
    if (!ring) return ring.error();
    const NoForks no_forks;
    const std::lock_guard lock(mutex_);
    keys_.swap((*ring)->keys_);  // the destructor of `ring` wipes our old keys
    note_change();
    return {};
}

std::vector<Bytes> Keyring::keys() const {
    const NoForks no_forks;
    const std::lock_guard lock(mutex_);
    return keys_;
}

bool Keyring::empty() const {
    const NoForks no_forks;
    const std::lock_guard lock(mutex_);
    return keys_.empty();
}

}  // namespace memberlist
