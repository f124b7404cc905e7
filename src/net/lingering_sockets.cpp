#include "net/lingering_sockets.hpp"

#include <asio/steady_timer.hpp>
#include <new>
#include <utility>

namespace memberlist::net {

// Owned by the handler that waits for its socket.
struct LingeringSockets::Entry {
    explicit Entry(asio::ip::tcp::socket written)
        : socket(std::move(written)), timer(socket.get_executor()) {}

    static void close(const std::weak_ptr<Entry>& weak) {
        std::error_code ignored;
        if (const auto entry = weak.lock()) entry->socket.close(ignored);
    }

    asio::ip::tcp::socket socket;
    asio::steady_timer timer;
    std::uint8_t reply = 0;
};

void LingeringSockets::add(asio::ip::tcp::socket socket) {
    std::erase_if(entries_, [](const std::weak_ptr<Entry>& any) { return any.expired(); });
    try {
        const auto entry = std::make_shared<Entry>(std::move(socket));
        entries_.push_back(entry);
        entry->timer.expires_after(time_max_);
        entry->timer.async_wait([weak = entries_.back()](const std::error_code&) { Entry::close(weak); });
        // A receiver speaks only to refuse the message, so a byte ends the wait, too.
        entry->socket.async_read_some(asio::buffer(&entry->reply, 1),
                                      [entry](const std::error_code&, std::size_t) { Entry::close(entry); });
    } catch (const std::bad_alloc&) {
        return;
    }
    if (entries_.size() <= count_max_) return;
    Entry::close(entries_.front());
    entries_.erase(entries_.begin());
}

void LingeringSockets::close_all() {
    for (const auto& entry : entries_) Entry::close(entry);
    entries_.clear();
}

}  // namespace memberlist::net
