#include "serf/rpc/socket.hpp"

namespace memberlist::serf::rpc {

void Socket::close() {
    if (is_open()) os::close_socket(std::exchange(descriptor_, os::no_socket));
}

void Socket::wake() const { os::interrupt(descriptor_); }

bool Socket::send(BytesView bytes) const {
    while (!bytes.empty()) {
        const auto sent = os::send_some(descriptor_, bytes);
        if (sent <= 0) return false;
        bytes = bytes.subspan(static_cast<std::size_t>(sent));
    }
    return true;
}

}  // namespace memberlist::serf::rpc
