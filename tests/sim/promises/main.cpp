// api_promises FIRST LAST: plays the stories of these seeds, and checks that what a call has
// reported as done was done, and that no handler ran twice. The first failing seed prints its
// story, and so does a seed that runs alone.
#include <iostream>

#include "ledger.hpp"

int main(int argc, char** argv) try {
    if (argc != 3) {
        std::cerr << "usage: api_promises FIRST LAST\n";
        return 2;
    }
    const std::uint64_t first = std::stoull(argv[1]);
    const std::uint64_t last = std::stoull(argv[2]);
    std::size_t handled = 0;
    std::size_t leaves = 0;
    int failed = 0;
    for (std::uint64_t seed = first; seed <= last; ++seed) {
        const memberlist::promises::Ledger ledger = memberlist::promises::play(seed);
        for (const auto& call : ledger.calls) handled += call.handled.size();
        for (const auto& run : ledger.runs) leaves += run.has_left ? 1 : 0;
        const std::vector<std::string> broken = judge(ledger);
        failed += broken.empty() ? 0 : 1;
        if (first == last || (!broken.empty() && failed == 1)) {
            for (const std::string& line : ledger.story) std::cout << "  " << line << '\n';
        }
        if (broken.empty()) continue;
        std::cout << "seed " << seed << (ledger.has_faults ? ", with faults: " : ", without faults: ")
                  << broken.front() << " (" << broken.size() << " findings)\n";
    }
    std::cout << handled << " calls of handlers, " << leaves << " leaves, " << failed << " seeds failed\n";
    return failed > 0 || handled == 0 ? 1 : 0;
} catch (const std::exception& error) {
    std::cerr << "api_promises: " << error.what() << '\n';
    return 2;
}
