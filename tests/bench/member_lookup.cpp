// member_lookup [--check]
//
// Looks up members by name in the index of the member table, whose hash has a secret key, and in a
// std::unordered_map with std::hash. The secret must cost little, because every message about a
// member looks it up.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <limits>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/name_index.hpp"
#include "base/rng.hpp"
#include "bench/verdict.hpp"

using namespace memberlist;

namespace {

struct PlainHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
};
using PlainTable = std::unordered_map<std::string, std::uint32_t, PlainHash, std::equal_to<>>;

// Returns the nanoseconds that a look-up takes.
template <class Find>
double time_of_lookup(const std::vector<std::string_view>& asked, const Find& find) {
    std::size_t found = 0;
    const auto begun = std::chrono::steady_clock::now();
    for (const std::string_view name : asked) found += find(name) ? 1U : 0U;
    const std::chrono::duration<double, std::nano> taken = std::chrono::steady_clock::now() - begun;
    if (found != asked.size()) return std::numeric_limits<double>::max();
    return taken.count() / static_cast<double>(asked.size());
}

}  // namespace

int main(int argc, char** argv) {
    bool works = true;
    bool is_good = true;
    for (const std::uint32_t members : {100U, 10'000U, 100'000U}) {
        std::vector<std::string> names;
        NameIndex index(HashKey{1, 2});
        PlainTable plain;
        index.reserve(members);
        for (std::uint32_t i = 0; i < members; ++i) {
            names.push_back("member-" + std::to_string(i) + ".dc1.example.com");
            index.insert(names.back(), i);
            plain[names.back()] = i;
        }
        Rng rng(1);
        std::vector<std::string_view> asked;
        for (int i = 0; i < 200'000; ++i) asked.emplace_back(names[rng.below(names.size())]);
        const auto name_of = [&](std::uint32_t entry) -> std::string_view { return names[entry]; };
        double ours = std::numeric_limits<double>::max();
        double theirs = ours;
        for (int run = 0; run < 9; ++run) {  // in turn, so that other load hits both
            ours = std::min(ours, time_of_lookup(asked, [&](std::string_view name) {
                                return index.find(name, name_of).has_value();
                            }));
            theirs = std::min(
                theirs, time_of_lookup(asked, [&](std::string_view name) { return plain.contains(name); }));
        }
        const double limit = 2 * theirs + 20;
        std::printf("%u members: %.0f ns, with std::hash %.0f ns; the limit is %.0f ns\n", members, ours,
                    theirs, limit);
        works = works && std::max(ours, theirs) < std::numeric_limits<double>::max();
        is_good = is_good && ours < limit;
    }
    return bench::Verdict(argc, argv).exit_code(works, is_good);
}
