// Sealing encrypts and Opening decrypts one message, piece by piece or all at once. The format is:
//
//   version:u8 | nonce[12] | ciphertext | tag[16]
//
// In version 0 the plaintext is padded (PKCS#7), in version 1 it is not.
//
// Both classes are called with the same `out` until they have returned true or an error. They
// append to it and leave it unchanged if they fail. Views that they are given must stay valid until
// then, and must not point into `out`. 1 MiB takes up to 1 ms.
#pragma once

#include <array>
#include <limits>

#include "memberlist/capabilities.hpp"
#include "memberlist/result.hpp"
#include "security/aes_gcm.hpp"

namespace memberlist::security {

// Protocol version 1 uses `padded`; all later versions use `plain`.
enum class EncryptionVersion : std::uint8_t { padded = 0, plain = 1 };

// The most bytes that sealing adds: 45 for `padded`, 29 for `plain`. Go subtracts the same from its
// packet budget.
std::size_t seal_overhead(EncryptionVersion version);
// The exact sealed size of `plaintext_bytes`.
std::size_t sealed_size(EncryptionVersion version, std::size_t plaintext_bytes);

// Pass this as the `bytes` argument of advance() to process the whole message in one call.
inline constexpr std::size_t all_bytes = std::numeric_limits<std::size_t>::max();

class Sealing {
public:
    Sealing(EncryptionVersion version, BytesView plaintext, BytesView associated_data)
        : version_(version), plaintext_(plaintext), associated_data_(associated_data) {}

    // Encrypts up to `bytes` more, at least 1. Returns true once the message is complete. The first
    // call takes the nonce from `entropy`. `key` must not be used for anything else in between.
    // Errors: `message_too_large`, `encryption_failed`; see MessageCipher::seal().
    Result<bool> advance(AesGcm& key, Entropy& entropy, std::size_t bytes, Bytes& out);

private:
    bool process(AesGcm& key, std::size_t bytes, Bytes& out);

    EncryptionVersion version_;
    BytesView plaintext_;
    BytesView associated_data_;
    std::array<std::uint8_t, nonce_bytes> nonce_{};
    bool is_started_ = false;
    std::size_t start_ = 0;     // where the message begins in `out`
    std::size_t position_ = 0;  // how many bytes of the plaintext are encrypted
};

class Opening {
public:
    Opening(BytesView sealed, BytesView associated_data)
        : sealed_(sealed), associated_data_(associated_data) {}

    // Decrypts up to `bytes` more, at least 1, with one of `keys` after the other. Returns true
    // once a key has authenticated the message. `keys` must be the same on each call, and not be
    // used for anything else in between. Errors: see MessageCipher::open().
    Result<bool> advance(std::span<AesGcm> keys, std::size_t bytes, Bytes& out);

private:
    Result<void> check_shape() const;
    BytesView body() const;
    Result<bool> accept(Bytes& out) const;

    BytesView sealed_;
    BytesView associated_data_;
    bool is_started_ = false;
    std::size_t start_ = 0;     // where the plaintext begins in `out`
    std::size_t key_ = 0;       // the index of the key that is being tried
    std::size_t position_ = 0;  // how many bytes of the ciphertext that key has decrypted
};

}  // namespace memberlist::security
