#include "agent/system/worker.hpp"

#include <condition_variable>
#include <mutex>

namespace memberlist::agent {

bool pause_for(const std::stop_token& stop, Duration pause) {
    std::mutex mutex;
    std::condition_variable_any never_notified;
    std::unique_lock lock(mutex);
    never_notified.wait_for(lock, stop, pause, [] { return false; });
    return !stop.stop_requested();
}

}  // namespace memberlist::agent
