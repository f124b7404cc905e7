// Rng: the only source of protocol randomness. The same seed gives the same sequence on every
// platform.
//
// xoshiro256** (Blackman and Vigna, 2018), seeded through splitmix64. We do not use
// std::uniform_int_distribution, because it differs between standard libraries and seeds would not
// be portable. Not for secrets; use Entropy for those.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <span>
#include <utility>

#include "memberlist/time.hpp"

namespace memberlist {

// The last step of splitmix64: each bit of `x` affects all bits of the result. The owners of keys
// and the digests of tables depend on it, so it must never change.
constexpr std::uint64_t scrambled(std::uint64_t x) {
    x = (x ^ x >> 30) * 0xbf58'476d'1ce4'e5b9;
    x = (x ^ x >> 27) * 0x94d0'49bb'1331'11eb;
    return x ^ x >> 31;
}

class Rng {
public:
    explicit Rng(std::uint64_t seed) : state_{} {
        for (auto& word : state_) word = splitmix64(seed);
    }

    std::uint64_t next() {
        const std::uint64_t result = std::rotl(state_[1] * 5, 7) * 9;
        const std::uint64_t shifted = state_[1] << 17;
        state_[2] ^= state_[0];
        state_[3] ^= state_[1];
        state_[1] ^= state_[2];
        state_[0] ^= state_[3];
        state_[2] ^= shifted;
        state_[3] = std::rotl(state_[3], 45);
        return result;
    }
    // Uniform in [0, bound); 0 for bound 0. Unbiased.
    std::uint64_t below(std::uint64_t bound) {
        if (bound == 0) return 0;
        // The lowest values would make the result biased, so they are drawn again.
        const std::uint64_t unfair = (0 - bound) % bound;
        std::uint64_t drawn = next();
        while (drawn < unfair) drawn = next();
        return drawn % bound;
    }
    // Uniform in [0, bound).
    Duration below(Duration bound) {
        if (bound.count() <= 0) return Duration::zero();
        return Duration(static_cast<Duration::rep>(below(static_cast<std::uint64_t>(bound.count()))));
    }

    template <class T>
    void shuffle(std::span<T> items) {
        for (std::size_t i = items.size(); i > 1; --i) std::swap(items[i - 1], items[below(i)]);
    }

private:
    static std::uint64_t splitmix64(std::uint64_t& state) {
        return scrambled(state += 0x9e3779b97f4a7c15ULL);
    }

    std::array<std::uint64_t, 4> state_;
};

}  // namespace memberlist
