#include "core/state/peer_log.hpp"

#include <vector>

namespace memberlist::core {

void PeerLog::drop(Errc reason, std::string_view message, Fields fields) {
    drops_.count(reason);
    if (!log_.is_enabled(LogLevel::debug)) return;
    std::vector<LogField> with_sender(fields);
    if (sender_) with_sender.push_back({"from", *sender_});
    log_.write(LogLevel::debug, message, with_sender);
}

void PeerLog::refuse(Errc reason, LogLevel level, std::string_view message, Fields fields) {
    drops_.count(reason);
    say(level, message, fields);
}

void PeerLog::drop_error(const Error& error, LogLevel level, std::string_view message,
                         const SocketAddress& from) {
    drops_.count_code(error.code);
    say(level, message, {{"error", error}, {"from", from}});
}

}  // namespace memberlist::core
