#include "net/lingering_sockets.hpp"

#include <array>
#include <new>
#include <utility>

namespace memberlist::net {

// One lingering socket. The pending handlers of its socket and of its timer keep it alive.
struct LingeringSockets::Entry : std::enable_shared_from_this<Entry> {
    static void close_if_alive(const std::weak_ptr<Entry>& weak) {
        if (const auto entry = weak.lock()) entry->close();
    }
    static bool is_closed(const std::weak_ptr<Entry>& weak) {
        const auto entry = weak.lock();
        return entry == nullptr || !entry->socket.is_open();
    }

    void wait() { socket.wait_until_readable(calling<&Entry::on_readable>(shared_from_this())); }
    // The wait ends when the receiver closes. Any byte ends it, too, because a receiver sends
    // something only to refuse the message.
    void on_readable(std::error_code error) {
        if (!socket.is_open()) return;
        std::array<std::uint8_t, 1> reply{};
        const bool has_nothing = !error && os::receive_some(socket.handle(), reply) < 0 &&
                                 os::last_socket_error() == std::errc::operation_would_block;
        has_nothing ? wait() : close();
    }
    void on_time_over(std::error_code) { socket.close(); }
    void on_unwanted(std::error_code) { socket.close_with_reset(); }
    void close() {
        socket.close();
        timer->cancel();
    }

    Socket socket;
    std::unique_ptr<Timer> timer;
};

void LingeringSockets::add(Socket socket, std::optional<SteadyTime> wanted_until) {
    std::erase_if(entries_, Entry::is_closed);
    try {
        const auto entry = std::make_shared<Entry>();
        entry->socket = std::move(socket);
        entry->timer = strand_.make_timer();
        entries_.push_back(entry);
        if (wanted_until) {
            entry->timer->wait_until(*wanted_until, calling<&Entry::on_unwanted>(entry), nullptr);
        } else {
            entry->timer->wait_until(std::chrono::steady_clock::now() + time_max_,
                                     calling<&Entry::on_time_over>(entry), nullptr);
        }
        entry->wait();
    } catch (const std::bad_alloc&) {
        return;
    }
    if (entries_.size() <= count_max_) return;
    Entry::close_if_alive(entries_.front());
    entries_.erase(entries_.begin());
}

void LingeringSockets::close_all() {
    for (const auto& entry : entries_) Entry::close_if_alive(entry);
    entries_.clear();
}

}  // namespace memberlist::net
