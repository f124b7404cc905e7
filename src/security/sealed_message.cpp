#include "security/sealed_message.hpp"

#include <algorithm>
#include <string>

#include "base/assert.hpp"
#include "security/padding.hpp"

namespace memberlist::security {
namespace {

constexpr std::size_t version_bytes = 1;
constexpr std::size_t prefix_bytes = version_bytes + nonce_bytes;
// OpenSSL takes lengths as int, which limits the size of a message.
constexpr std::size_t message_bytes_max = std::numeric_limits<int>::max() - 64;
constexpr auto no_key_fits = "no installed keys could decrypt the message";

// Lets `out` grow to `size` bytes of an expected `total`. A large message gets its memory at once,
// but each call of advance() fills only its own part.
void grow(Bytes& out, std::size_t size, std::size_t total) {
    if (size < total) out.reserve(total);
    if (out.size() < size) out.resize(size);
}

}  // namespace

std::size_t seal_overhead(EncryptionVersion version) {
    return prefix_bytes + tag_bytes + (version == EncryptionVersion::padded ? padding_block_bytes : 0);
}

std::size_t sealed_size(EncryptionVersion version, std::size_t plaintext_bytes) {
    const auto padding = version == EncryptionVersion::padded ? padding_size(plaintext_bytes) : 0;
    return prefix_bytes + plaintext_bytes + padding + tag_bytes;
}

// --- sealing -------------------------------------------------------------------------------------

Result<bool> Sealing::advance(AesGcm& key, Entropy& entropy, std::size_t bytes, Bytes& out) {
    MEMBERLIST_ASSERT(bytes > 0);
    if (!is_started_) {
        if (plaintext_.size() > message_bytes_max) {
            return Error(Errc::message_too_large, "a message of " + std::to_string(plaintext_.size()) +
                                                      " bytes is too large to encrypt");
        }
        start_ = out.size();
        is_started_ = entropy.fill(nonce_) && key.start(nonce_, associated_data_);
    }
    if (is_started_ && process(key, bytes, out)) return position_ == plaintext_.size();
    out.resize(start_);
    return Error(Errc::encryption_failed, "no random bytes or no cipher available to encrypt with");
}

bool Sealing::process(AesGcm& key, std::size_t bytes, Bytes& out) {
    const auto piece = plaintext_.subspan(position_, std::min(bytes, plaintext_.size() - position_));
    const bool is_last = position_ + piece.size() == plaintext_.size();
    const std::size_t end = start_ + sealed_size(version_, plaintext_.size());
    const std::size_t cursor = start_ + prefix_bytes + position_;
    grow(out, is_last ? end : cursor + piece.size(), end);
    if (position_ == 0) {
        out[start_] = static_cast<std::uint8_t>(version_);
        std::copy(nonce_.begin(), nonce_.end(), out.data() + start_ + version_bytes);
    }
    if (!key.process(piece, out.data() + cursor)) return false;
    position_ += piece.size();
    if (!is_last) return true;

    const auto rest = std::span(out).subspan(cursor + piece.size());
    std::array<std::uint8_t, padding_block_bytes> block{};
    const auto padding = std::span(block).first(rest.size() - tag_bytes);
    for (auto& byte : padding) byte = static_cast<std::uint8_t>(padding.size());
    return key.process(padding, rest.data()) && key.finish(rest.last<tag_bytes>());
}

// --- opening -------------------------------------------------------------------------------------

Result<bool> Opening::advance(std::span<AesGcm> keys, std::size_t bytes, Bytes& out) {
    MEMBERLIST_ASSERT(bytes > 0);
    if (!is_started_) {
        if (auto checked = check_shape(); !checked) return checked.error();
        start_ = out.size();
        is_started_ = true;
    }
    const auto ciphertext = body();
    for (; key_ < keys.size(); ++key_, position_ = 0) {
        auto& key = keys[key_];
        if (position_ == 0 && !key.start(sealed_.subspan(version_bytes, nonce_bytes), associated_data_)) {
            continue;
        }
        const auto piece = ciphertext.subspan(position_, std::min(bytes, ciphertext.size() - position_));
        grow(out, start_ + position_ + piece.size(), start_ + ciphertext.size());
        if (!key.process(piece, out.data() + start_ + position_)) continue;
        position_ += piece.size();
        bytes -= piece.size();
        if (position_ < ciphertext.size()) return false;
        if (key.verify(sealed_.last<tag_bytes>())) return accept(out);
    }
    out.resize(start_);
    return Error(Errc::decrypt_failed, no_key_fits);
}

// The checks before the keys are tried, in Go's order and words. Go: security.go decryptPayload.
Result<void> Opening::check_shape() const {
    if (sealed_.empty()) return Error(Errc::truncated, "cannot decrypt empty payload");
    if (sealed_[0] > static_cast<std::uint8_t>(EncryptionVersion::plain)) {
        return Error(Errc::unsupported_encryption,
                     "unsupported encryption version " + std::to_string(sealed_[0]));
    }
    const auto version = static_cast<EncryptionVersion>(sealed_[0]);
    if (sealed_.size() < sealed_size(version, 0)) {
        return Error(Errc::truncated, "payload is too small to decrypt: " + std::to_string(sealed_.size()));
    }
    if (sealed_.size() > message_bytes_max) {
        return Error(Errc::decrypt_failed, "payload is too large to decrypt");
    }
    // A padded message consists of whole blocks. The error names the likely cause, a wrong key,
    // because a stream peer receives this text.
    if (version == EncryptionVersion::padded && body().size() % padding_block_bytes != 0) {
        return Error(Errc::decrypt_failed, no_key_fits);
    }
    return {};
}

BytesView Opening::body() const {
    return sealed_.subspan(prefix_bytes, sealed_.size() - prefix_bytes - tag_bytes);
}

// The plaintext in `out` is authentic. Removes its padding.
Result<bool> Opening::accept(Bytes& out) const {
    const auto plaintext = BytesView(out).subspan(start_);
    const bool is_padded = sealed_[0] == static_cast<std::uint8_t>(EncryptionVersion::padded);
    const auto plain_bytes = is_padded ? unpadded_size(plaintext) : std::optional(plaintext.size());
    const bool is_accepted = plain_bytes.value_or(0) > 0;
    out.resize(start_ + (is_accepted ? *plain_bytes : 0));
    if (is_accepted) return true;
    return Error(Errc::decrypt_failed, plain_bytes ? "decrypted payload is empty"
                                                   : "decrypted payload is not padded as it should be");
}

}  // namespace memberlist::security
