// LogLimit: limits the log lines that peers can cause, so that a flood of messages does not become
// a flood of text. LimitedLog: a logger with such a limit per second, for code without a timer.
//
// Neither is thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>
#include <utility>

#include "base/logger.hpp"
#include "base/rate_limit.hpp"

namespace memberlist {

class LogLimit {
public:
    static constexpr std::uint32_t lines_max = 100;
    static constexpr std::size_t bytes_max = 32 * 1024;

    // Logs a line, unless the lines since the last renew() have reached `lines_max` in number or
    // `bytes_max` in rendered size.
    void write(const Logger& log, LogLevel level, std::string_view message,
               std::span<const LogField> fields) {
        if (!log.is_enabled(level)) return;
        if (lines_ >= lines_max || bytes_ >= bytes_max) {
            ++withheld_;
            return;
        }
        ++lines_;
        bytes_ += render({level, message, fields}).size();
        log.write(level, message, fields);
    }

    // Starts a new interval. Returns how many lines were withheld in the last one.
    std::uint64_t renew() { return std::exchange(*this, LogLimit()).withheld_; }

private:
    std::uint32_t lines_ = 0;
    std::size_t bytes_ = 0;
    std::uint64_t withheld_ = 0;
};

inline void log_withheld(const Logger& log, std::uint64_t lines) {
    if (lines > 0) log.warn("{count} log lines about peers were withheld", {{"count", lines}});
}

class LimitedLog {
public:
    explicit LimitedLog(Logger log) : log_(std::move(log)) {}

    void write(LogLevel level, std::string_view message, std::initializer_list<LogField> fields = {}) {
        limit_.write(log_, level, message, std::span(fields.begin(), fields.size()));
    }

    // Call it often. Renews the limit when a second has passed, and logs how many lines were
    // withheld.
    void renew_if_due(TimePoint now) {
        if (renewals_.take(now)) log_withheld(log_, limit_.renew());
    }

private:
    Logger log_;
    LogLimit limit_;
    RateLimit renewals_{1};
};

}  // namespace memberlist
