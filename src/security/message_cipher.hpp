// MessageCipher: encrypts and authenticates whole messages with AES-GCM and the keys of a Keyring.
//
// The format is in sealed_message.hpp. Seals with the primary key. Opens with the first installed
// key that authenticates, trying the primary key first. Keeps its cipher contexts between messages
// and rebuilds them when the keyring's generation changes. seal() and open() allocate only the
// space in `out`. They handle a packet in microseconds and 20 MiB in about 10 ms; SealJob and
// OpenJob divide the work on a large message into slices. Not thread-safe (the Keyring is).
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/capabilities.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/result.hpp"
#include "security/sealed_message.hpp"

namespace memberlist {
class Counters;
}

namespace memberlist::security {

// Whether OpenSSL can encrypt. Error: `encryption_failed`, with a text that names OpenSSL.
Result<void> check_cipher();

class MessageCipher {
public:
    // If `keyring` is null, encryption is off permanently. `entropy` provides the nonces, and
    // `counters`, if any, count them. Both must outlive this object.
    MessageCipher(std::shared_ptr<const Keyring> keyring, Entropy& entropy, Counters* counters = nullptr);

    // Whether the keyring has a key right now. As in Go, this is decided anew for each message.
    bool is_enabled() const;
    // How many keys open() may have to try.
    std::size_t key_count() { return current_keys().open.size(); }

    // Appends the sealed message to `out`; neither input may point into `out`. Errors, after which
    // the message must not be sent and `out` is unchanged:
    // - `message_too_large`: the message is close to 2 GiB.
    // - `encryption_failed`: there is no key, no entropy or no cipher.
    Result<void> seal(EncryptionVersion version, BytesView plaintext, BytesView associated_data, Bytes& out);

    // Appends the plaintext to `out`; neither input may point into `out`. Errors, which leave `out`
    // unchanged:
    // - `truncated`, `unsupported_encryption`.
    // - `decrypt_failed`: no key authenticates the message, its padding is wrong, it is close to
    //   2 GiB, or its plaintext is empty (no sender does that, and it crashes Go).
    Result<void> open(BytesView sealed, BytesView associated_data, Bytes& out);

private:
    friend class SealJob;
    friend class OpenJob;

    struct Keys {
        std::uint64_t generation = 0;
        std::vector<AesGcm> seal;  // the primary key, if there is one
        std::vector<AesGcm> open;  // every key, the primary one first
    };

    Keys make_keys() const;
    Keys& current_keys();
    void count_nonce() const;

    std::shared_ptr<const Keyring> keyring_;
    Entropy* entropy_;
    Counters* counters_;
    Keys keys_;
};

// Encrypts one large message piece by piece, with the key that is the primary one when the job is
// created. Has a cipher context of its own, so `cipher` can handle other messages in between.
class SealJob {
public:
    // The entropy of `cipher`, and `plaintext`, must outlive the job.
    SealJob(const MessageCipher& cipher, EncryptionVersion version, BytesView plaintext,
            Bytes associated_data);

    // Encrypts up to `bytes` more, at least 1, and returns true once the message is complete. Call
    // it with the same `out` each time. Errors: those of MessageCipher::seal().
    Result<bool> advance(std::size_t bytes, Bytes& out);

private:
    Entropy* entropy_;
    std::vector<AesGcm> keys_;
    Bytes associated_data_;
    Sealing sealing_;
};

// Decrypts one large message piece by piece, with the keys that are installed when the job is
// created. Has cipher contexts of its own.
class OpenJob {
public:
    // `sealed` must outlive the job.
    OpenJob(const MessageCipher& cipher, BytesView sealed, Bytes associated_data);

    // Decrypts up to `bytes` more, at least 1, and returns true once the plaintext is complete and
    // authentic; it must not be used before. Call it with the same `out` each time. Errors: those
    // of MessageCipher::open().
    Result<bool> advance(std::size_t bytes, Bytes& out);

private:
    std::vector<AesGcm> keys_;
    Bytes associated_data_;
    Opening opening_;
};

}  // namespace memberlist::security
