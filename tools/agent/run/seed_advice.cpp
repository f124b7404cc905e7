#include "agent/run/seed_advice.hpp"

#include "base/logger.hpp"
#include "node_client/other_transport.hpp"

namespace memberlist::agent {

void SeedAdvice::on_seeds_tried(const SeedsTried& tried) {
    constexpr std::size_t addresses_max = 8;
    if (tried.summary.joined > 0) return;
    const std::lock_guard lock(mutex_);
    for (const SeedFailure& failure : tried.summary.failures()) {
        if (!failure.address || !tools::may_be_other_transport(failure.error.code)) continue;
        if (known_.size() < addresses_max && known_.insert(*failure.address).second)
            waiting_.push_back(*failure.address);
    }
    if (waiting_.empty() || is_asking_) return;
    try {
        worker_ = std::jthread([this](const std::stop_token& stop) { ask_all(stop); });
        is_asking_ = true;
    } catch (const std::system_error&) {
        // No thread is available now; the next failed join tries again.
        is_asking_ = false;
    }
}

void SeedAdvice::ask_all(const std::stop_token& stop) {
    const Config& config = options_.config;
    std::unique_lock lock(mutex_);
    while (!waiting_.empty() && !stop.stop_requested()) {
        const SocketAddress address = waiting_.front();
        waiting_.pop_front();
        lock.unlock();
        try {
            frame::FrameConfig frame;
            frame.label = config.label;
            frame.keyring = config.keyring;
            frame.decompressor = transports::decompress_snappy;
            const std::string advice =
                tools::other_transport({address}, frame, options_.route, std::chrono::seconds(1));
            if (!advice.empty())
                Logger(config.log, config.log_level, config.name)
                    .warn("cannot join {address}: {error}",
                          {{"address", address}, {"error", Error(Errc::join_failed, advice)}});
        } catch (const std::exception&) {
            // Out of memory or descriptors. Give no advice; the join has reported its own error.
            lock.lock();
            break;
        }
        lock.lock();
    }
    is_asking_ = false;
}

}  // namespace memberlist::agent
