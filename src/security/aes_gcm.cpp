#include "security/aes_gcm.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <limits>

#include "base/assert.hpp"
#include "security/crypto_use.hpp"

namespace memberlist::security {
namespace {

// OpenSSL takes lengths as int, which limits the size of one piece.
constexpr std::size_t piece_bytes_max = std::numeric_limits<int>::max();

struct Algorithm {
    const char* name;
    const EVP_CIPHER* (*configured)();  // follows the program's providers and properties
    // A fetched cipher that is never freed. That keeps its provider loaded and usable after
    // OpenSSL's cleanup at exit, both for existing contexts and for new ones.
    std::atomic<EVP_CIPHER*> kept = nullptr;
};

constinit std::array<Algorithm, 3> algorithms{
    {{"AES-128-GCM", EVP_aes_128_gcm}, {"AES-192-GCM", EVP_aes_192_gcm}, {"AES-256-GCM", EVP_aes_256_gcm}}};

// Fetches the ciphers for all three key sizes, because a key of another size may be installed while
// the process exits.
void keep_algorithms() {
    for (Algorithm& algorithm : algorithms) {
        if (algorithm.kept != nullptr) continue;
        EVP_CIPHER* none = nullptr;
        EVP_CIPHER* const fetched = EVP_CIPHER_fetch(nullptr, algorithm.name, nullptr);
        if (!algorithm.kept.compare_exchange_strong(none, fetched)) EVP_CIPHER_free(fetched);
    }
}

const Algorithm& algorithm_for(BytesView key) {
    switch (key.size()) {
        case 16: return algorithms[0];
        case 24: return algorithms[1];
        default: return algorithms[2];
    }
}

// Checks the tag when opening, or computes it when sealing. GCM outputs no bytes at this point.
bool end_message(EVP_CIPHER_CTX* context) {
    std::array<std::uint8_t, EVP_MAX_BLOCK_LENGTH> nothing{};
    int written = 0;
    return EVP_CipherFinal_ex(context, nothing.data(), &written) == 1;
}

}  // namespace

void AesGcm::Deleter::operator()(evp_cipher_ctx_st* context) const { EVP_CIPHER_CTX_free(context); }

std::optional<AesGcm> AesGcm::create(BytesView key, Direction direction) {
    const CryptoUse use;
    if (use) keep_algorithms();
    const EVP_CIPHER* const cipher = use ? algorithm_for(key).configured() : algorithm_for(key).kept.load();
    Context context(EVP_CIPHER_CTX_new());
    if (cipher == nullptr || !context) return std::nullopt;
    const auto ready =
        EVP_CipherInit_ex(context.get(), cipher, nullptr, key.data(), nullptr, static_cast<int>(direction));
    if (ready != 1) return std::nullopt;
    return AesGcm(std::move(context));
}

bool AesGcm::start(BytesView nonce, BytesView associated_data) {
    MEMBERLIST_ASSERT(nonce.size() == nonce_bytes && associated_data.size() <= piece_bytes_max);
    if (EVP_CipherInit_ex(context_.get(), nullptr, nullptr, nullptr, nonce.data(), -1) != 1) return false;
    int written = 0;
    return associated_data.empty() ||
           EVP_CipherUpdate(context_.get(), nullptr, &written, associated_data.data(),
                            static_cast<int>(associated_data.size())) == 1;
}

// GCM works like a stream cipher: each call outputs as many bytes as it takes in.
bool AesGcm::process(BytesView input, std::uint8_t* output) {
    MEMBERLIST_ASSERT(input.size() <= piece_bytes_max);
    if (input.empty()) return true;
    int written = 0;
    return EVP_CipherUpdate(context_.get(), output, &written, input.data(), static_cast<int>(input.size())) ==
               1 &&
           written == static_cast<int>(input.size());
}

bool AesGcm::finish(std::span<std::uint8_t, tag_bytes> tag) {
    return end_message(context_.get()) &&
           EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, int{tag_bytes}, tag.data()) == 1;
}

bool AesGcm::verify(std::span<const std::uint8_t, tag_bytes> tag) {
    std::array<std::uint8_t, tag_bytes> copy{};  // OpenSSL requires the tag to be writable
    std::copy(tag.begin(), tag.end(), copy.begin());
    return EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, int{tag_bytes}, copy.data()) == 1 &&
           end_message(context_.get());
}

}  // namespace memberlist::security
