#include "security/message_cipher.hpp"

#include <openssl/err.h>

#include <array>
#include <utility>

#include "base/counters.hpp"
#include "security/crypto_use.hpp"
#include "security/wipe.hpp"

namespace memberlist::security {
namespace {

// Restores OpenSSL's error queue on destruction. The application's TLS connections on this thread
// read the same queue and must not see our failures.
class KeptErrorQueue {
public:
    KeptErrorQueue() {
        if (use_) ERR_set_mark();
    }
    ~KeptErrorQueue() {
        if (use_) ERR_pop_to_mark();
    }
    KeptErrorQueue(const KeptErrorQueue&) = delete;
    KeptErrorQueue& operator=(const KeptErrorQueue&) = delete;

private:
    const CryptoUse use_;
};

Result<bool> advance_sealing(Sealing& sealing, std::span<AesGcm> keys, Entropy& entropy, std::size_t bytes,
                             Bytes& out) {
    const KeptErrorQueue kept;
    if (!keys.empty()) return sealing.advance(keys.front(), entropy, bytes, out);
    if (auto checked = check_cipher(); !checked) return checked.error();
    return Error(Errc::encryption_failed, "there is no key to encrypt with");
}

Result<bool> advance_opening(Opening& opening, std::span<AesGcm> keys, std::size_t bytes, Bytes& out) {
    const KeptErrorQueue kept;
    return opening.advance(keys, bytes, out);
}

Result<void> without_value(const Result<bool>& outcome) {
    return outcome ? Result<void>() : Result<void>(outcome.error());
}

}  // namespace

Result<void> check_cipher() {
    const KeptErrorQueue kept;
    const std::array<std::uint8_t, 32> zeros{};
    std::array<std::uint8_t, tag_bytes> tag{};
    for (const std::size_t key_bytes : {16U, 24U, 32U}) {
        auto cipher = AesGcm::create(BytesView(zeros).first(key_bytes), AesGcm::Direction::seal);
        if (cipher && cipher->start(BytesView(zeros).first(nonce_bytes), {}) && cipher->finish(tag)) continue;
        return Error(Errc::encryption_failed,
                     is_openssl_alive()
                         ? "OpenSSL cannot encrypt with AES-GCM; check its configuration and providers"
                         : "OpenSSL has shut down, as it does when the process exits");
    }
    return {};
}

MessageCipher::MessageCipher(std::shared_ptr<const Keyring> keyring, Entropy& entropy, Counters* counters)
    : keyring_(std::move(keyring)), entropy_(&entropy), counters_(counters), keys_(make_keys()) {}

bool MessageCipher::is_enabled() const { return keyring_ && !keyring_->empty(); }

MessageCipher::Keys MessageCipher::make_keys() const {
    Keys made;
    if (!keyring_) return made;
    // Read the generation before the keys, so that a change in between is noticed by the next call.
    made.generation = keyring_->generation();
    auto keys = keyring_->keys();
    if (keys.empty()) return made;
    const KeptErrorQueue kept;
    if (auto cipher = AesGcm::create(keys.front(), AesGcm::Direction::seal))
        made.seal.push_back(std::move(*cipher));
    for (auto& key : keys) {
        if (auto cipher = AesGcm::create(key, AesGcm::Direction::open))
            made.open.push_back(std::move(*cipher));
        wipe(key);
    }
    return made;
}

MessageCipher::Keys& MessageCipher::current_keys() {
    if (keyring_ && keyring_->generation() != keys_.generation) keys_ = make_keys();
    return keys_;
}

void MessageCipher::count_nonce() const {
    if (counters_ != nullptr) counters_->count<&Stats::encryptions>();
}

Result<void> MessageCipher::seal(EncryptionVersion version, BytesView plaintext, BytesView associated_data,
                                 Bytes& out) {
    count_nonce();
    Sealing sealing(version, plaintext, associated_data);
    return without_value(advance_sealing(sealing, current_keys().seal, *entropy_, all_bytes, out));
}

Result<void> MessageCipher::open(BytesView sealed, BytesView associated_data, Bytes& out) {
    Opening opening(sealed, associated_data);
    return without_value(advance_opening(opening, current_keys().open, all_bytes, out));
}

SealJob::SealJob(const MessageCipher& cipher, EncryptionVersion version, BytesView plaintext,
                 Bytes associated_data)
    : entropy_(cipher.entropy_),
      keys_(cipher.make_keys().seal),
      associated_data_(std::move(associated_data)),
      sealing_(version, plaintext, associated_data_) {
    cipher.count_nonce();
}

Result<bool> SealJob::advance(std::size_t bytes, Bytes& out) {
    return advance_sealing(sealing_, keys_, *entropy_, bytes, out);
}

OpenJob::OpenJob(const MessageCipher& cipher, BytesView sealed, Bytes associated_data)
    : keys_(cipher.make_keys().open),
      associated_data_(std::move(associated_data)),
      opening_(sealed, associated_data_) {}

Result<bool> OpenJob::advance(std::size_t bytes, Bytes& out) {
    return advance_opening(opening_, keys_, bytes, out);
}

}  // namespace memberlist::security
