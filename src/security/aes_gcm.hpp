// AesGcm: AES-GCM with one key and in one direction, for any number of messages in turn.
//
// Takes each message in pieces of any size. Allocates nothing once it exists. Failures leave
// entries on OpenSSL's error queue; the caller restores it. If any AesGcm was created before the
// process began to exit, existing and new objects keep working during the exit. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "memberlist/bytes.hpp"

struct evp_cipher_ctx_st;  // OpenSSL's EVP_CIPHER_CTX

namespace memberlist::security {

inline constexpr std::size_t nonce_bytes = 12;
inline constexpr std::size_t tag_bytes = 16;

class AesGcm {
public:
    enum class Direction : int { open = 0, seal = 1 };

    // `key` has 16, 24 or 32 bytes. nullopt if OpenSSL has no AES-GCM or is out of memory.
    static std::optional<AesGcm> create(BytesView key, Direction direction);

    // Begins a message and abandons an unfinished one. This function and those below return false
    // if OpenSSL fails.
    bool start(BytesView nonce, BytesView associated_data);
    // Writes as many bytes to `output` as `input` has. What is decrypted must not be used before
    // verify() has returned true.
    bool process(BytesView input, std::uint8_t* output);
    // Ends a message that is being sealed and writes its tag.
    bool finish(std::span<std::uint8_t, tag_bytes> tag);
    // Ends a message that is being opened. True if it is authentic.
    bool verify(std::span<const std::uint8_t, tag_bytes> tag);

private:
    struct Deleter {
        void operator()(evp_cipher_ctx_st* context) const;
    };
    using Context = std::unique_ptr<evp_cipher_ctx_st, Deleter>;

    explicit AesGcm(Context context) : context_(std::move(context)) {}

    Context context_;
};

}  // namespace memberlist::security
