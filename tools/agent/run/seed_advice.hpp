// SeedAdvice: when a seed does not understand us, finds out on a thread of its own whether the seed
// uses another transport, and logs which option to use. Asks each address once, and at most eight
// addresses.
#pragma once

#include <deque>
#include <mutex>
#include <set>
#include <thread>

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Thread-safe.
class SeedAdvice {
public:
    // `options` must outlive this object.
    explicit SeedAdvice(const Options& options) : options_(options) {}

    void on_seeds_tried(const SeedsTried& tried);

private:
    void ask_all(const std::stop_token& stop);

    const Options& options_;
    std::mutex mutex_;  // guards the members below
    std::set<SocketAddress> known_;
    std::deque<SocketAddress> waiting_;
    bool is_asking_ = false;
    // Declared last, so that the thread is joined before the members that it uses are destroyed.
    std::jthread worker_;
};

}  // namespace memberlist::agent
