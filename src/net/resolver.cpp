#include "net/resolver.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <new>
#include <sstream>
#include <system_error>
#include <thread>

#include "base/fork.hpp"
#include "base/start_thread.hpp"
#include "net/srv_lookup.hpp"
#include "os/input_files.hpp"
#include "os/raw_address.hpp"
#include "os/service_records.hpp"

namespace memberlist::net {

namespace {

constexpr std::chrono::milliseconds memory_pause{100};

// Returns the content of the hosts file, or an empty text if there is no such file. Avoids
// std::ifstream, whose descriptor would not be closed on exec.
std::string read_hosts_file() {
    const int file = os::open_to_read(os::hosts_file(), true);
    if (file < 0) return {};
    const auto close = [](const int* descriptor) { os::close_descriptor(*descriptor); };
    const std::unique_ptr<const int, decltype(close)> owner(&file, close);
    constexpr unsigned piece_bytes = 4'096;
    std::array<char, piece_bytes> piece{};
    std::string text;
    for (std::ptrdiff_t size = 0; (size = os::read_descriptor(file, piece.data(), piece_bytes)) > 0;)
        text.append(piece.data(), static_cast<std::size_t>(size));
    return text;
}

Result<std::vector<SocketAddress>> look_up_targets(const std::string& service) {
    const auto start = std::chrono::steady_clock::now();
    Rng rng(static_cast<std::uint64_t>(start.time_since_epoch().count()));
    auto targets = look_up_service(service, rng);
    if (!targets) return targets.error();
    std::istringstream hosts(read_hosts_file());
    const HostLookup lookup{.hosts = parse_hosts(hosts), .look_up = os::look_up_host, .elapsed = [start] {
                                return std::chrono::steady_clock::now() - start;
                            }};
    return addresses_of_targets(std::move(*targets), lookup, rng);
}

}  // namespace

Result<std::vector<SocketAddress>> look_up(const endpoint::Seed& seed) {
    auto found = seed.is_service() ? look_up_targets(seed.host) : os::look_up_host(seed.host, seed.port);
    if (!found) return seed.resolve_error(found.error().message());
    if (seed.has_service_prefix && seed.has_port) {
        for (SocketAddress& address : *found) address.port = seed.port;
    }
    return found;
}

struct Resolver::Queue {
    struct Request {
        JoinId join;
        endpoint::Seed seed;
        Done done;

        void answer(const Lookup& look_up) const;
    };

    Lookup lookup;
    Mutex mutex;
    std::deque<Request> requests;
    std::size_t threads = 0;
};

Resolver::Resolver(Lookup lookup, StartThread start_thread)
    : start_thread_(std::move(start_thread)), queue_(std::make_shared<Queue>()) {
    queue_->lookup = std::move(lookup);
}

Resolver::~Resolver() {
    const std::lock_guard lock(queue_->mutex);
    queue_->requests.clear();
}

void Resolver::resolve(JoinId join, endpoint::Seed seed, Done done) {
    {
        const std::lock_guard lock(queue_->mutex);
        queue_->requests.push_back({join, std::move(seed), std::move(done)});
        if (queue_->threads == threads_max) return;
        ++queue_->threads;
    }
    try {
        start_thread_([queue = queue_] { work_off(queue); });
    } catch (const std::exception& error) {  // no thread, or no memory
        fail_waiting(error.what());
    }
}

void Resolver::forget(JoinId join) {
    const std::lock_guard lock(queue_->mutex);
    std::erase_if(queue_->requests, [&](const Queue::Request& request) { return request.join == join; });
}

void Resolver::start_detached_thread(std::function<void()> work) {
    start_detached("resolver", std::move(work));
}

// Fails all waiting requests, unless another thread is still running and will process them.
void Resolver::fail_waiting(const std::string& reason) {
    std::deque<Queue::Request> requests;
    {
        const std::lock_guard lock(queue_->mutex);
        if (--queue_->threads > 0) return;
        requests.swap(queue_->requests);
    }
    for (const Queue::Request& request : requests) request.done(request.seed.resolve_error(reason));
}

// Retries until there is enough memory, because the join would never end without an answer.
void Resolver::Queue::Request::answer(const Lookup& look_up) const {
    while (true) {
        try {
            return done(look_up(seed));
        } catch (const std::bad_alloc&) {
            std::this_thread::sleep_for(memory_pause);
        }
    }
}

void Resolver::work_off(const std::shared_ptr<Queue>& queue) {
    while (true) {
        Queue::Request request;
        {
            const std::lock_guard lock(queue->mutex);
            if (queue->requests.empty()) {
                --queue->threads;
                return;
            }
            request = std::move(queue->requests.front());
            queue->requests.pop_front();
        }
        request.answer(queue->lookup);
    }
}

}  // namespace memberlist::net
