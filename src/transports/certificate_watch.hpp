// CertificateWatch: looks for renewed certificates every few seconds, because Kubernetes replaces
// the files of a secret without a signal. It has a thread of its own, because a read from a network
// volume can stall. The child of a fork must abandon it.
#pragma once

#include <functional>
#include <new>
#include <string>
#include <thread>
#include <utility>

#include "base/start_thread.hpp"
#include "transports/tls_contexts.hpp"

namespace memberlist::transports {

class CertificateWatch {
public:
    // `tls` must outlive this object. `warn` is called on the watch's own thread. Throws like
    // start_thread().
    CertificateWatch(TlsContexts& tls, NewAuthority policy, std::function<void(std::string)> warn)
        : tls_(tls),
          policy_(policy),
          warn_(std::move(warn)),
          thread_(start_thread("certificates", [this] { run(); })) {}
    ~CertificateWatch() {
        std::unique_lock lock(mutex_);
        is_ending_ = true;
        ending_.notify_one();
        lock.unlock();
        thread_.join();
    }
    CertificateWatch(const CertificateWatch&) = delete;
    CertificateWatch& operator=(const CertificateWatch&) = delete;

private:
    void run() {
        constexpr std::chrono::seconds interval{5};
        while (true) {
            renew();
            std::unique_lock lock(mutex_);
            if (ending_.wait_for(lock, interval, [this] { return is_ending_; })) return;
        }
    }
    void renew() try {
        std::string warning = tls_.renew(std::chrono::system_clock::now(), policy_);
        if (!warning.empty()) warn_(std::move(warning));
    } catch (const std::bad_alloc&) {  // the next periodic check tries again
    }

    TlsContexts& tls_;
    const NewAuthority policy_;
    const std::function<void(std::string)> warn_;
    Mutex mutex_;  // guards `is_ending_`
    Condition ending_;
    bool is_ending_ = false;
    std::thread thread_;
};

}  // namespace memberlist::transports
