#include "security/system_entropy.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <chrono>
#include <cstring>

namespace memberlist::security {

namespace {

constexpr std::size_t pooled_bytes_max = 16;

void mix_in_time(std::span<std::uint8_t> out) {
    const auto time = std::chrono::steady_clock::now().time_since_epoch().count();
    std::array<std::uint8_t, sizeof time> bytes{};
    std::memcpy(bytes.data(), &time, sizeof time);
    for (std::size_t i = 0; i < std::min(out.size(), bytes.size()); ++i) out[i] ^= bytes[i];
}

}  // namespace

SystemEntropy::~SystemEntropy() { OPENSSL_cleanse(pool_.data(), pool_.size()); }

bool SystemEntropy::fill(std::span<std::uint8_t> out) {
    if (out.size() <= pooled_bytes_max && fork_count_ != nullptr) {
        if ((left_ < out.size() || forks_ != *fork_count_) && !refill()) return false;
        const auto taken = std::span(pool_).last(left_).first(out.size());
        std::copy(taken.begin(), taken.end(), out.begin());
        OPENSSL_cleanse(taken.data(), taken.size());
        left_ -= out.size();
        mix_in_time(out);
        return true;
    }
    for (; !out.empty(); out = out.subspan(std::min(out.size(), pool_.size()))) {
        if (!os::fill_random(out.first(std::min(out.size(), pool_.size())))) return false;
    }
    return true;
}

bool SystemEntropy::refill() {
    left_ = 0;
    if (!os::fill_random(pool_)) return false;
    left_ = pool_.size();
    forks_ = *fork_count_;
    return true;
}

}  // namespace memberlist::security
