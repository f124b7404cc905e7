#include "messaging/path.hpp"

namespace memberlist::messaging {

Path choose_path(Kind kind, SendMode mode, Pressure pressure, Reach reach) {
    if (kind == Kind::datagram) return Path::packet;
    if (reach == Reach::self) return Path::local;
    // Only a member that keeps connections recognizes a repeat. Another would handle it twice.
    if (kind == Kind::repeat) return reach == Reach::single_streams ? Path::none : Path::stream;
    if (mode != SendMode::automatic) return mode == SendMode::packet ? Path::packet : Path::stream;

    if (reach == Reach::connected) return pressure == Pressure::none ? Path::packet : Path::stream;
    if (pressure != Pressure::high || reach == Reach::packets_only || reach == Reach::single_streams)
        return Path::packet;
    if (reach == Reach::dialable || kind == Kind::message) return Path::stream;
    // Somebody waits for a call, so it goes around a stalled connection. A lost request is
    // repeated, but a lost answer to a confirmed request is not.
    return kind == Kind::answer ? Path::both : Path::packet;
}

}  // namespace memberlist::messaging
