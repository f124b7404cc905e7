// Logger: writes records to the user's LogSink. Tests the level before it builds a record.
// Copyable; copies share what they know about the node.
#pragma once

#include <chrono>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/call_back.hpp"
#include "memberlist/capabilities.hpp"
#include "memberlist/log.hpp"

namespace memberlist {

class Logger {
public:
    Logger() = default;
    // `node` is the name of the node that logs. `clock` gives the records their time of day; if it
    // is null, the system's clock does.
    Logger(LogSink sink, LogLevel level, std::string node = {}, std::shared_ptr<Clock> clock = nullptr)
        : sink_(std::move(sink)),
          level_(level),
          origin_(std::make_shared<const Origin>(std::move(node), std::move(clock))) {}

    bool is_enabled(LogLevel level) const { return sink_ && level >= level_; }

    // For records whose fields or level are chosen at run time.
    void write(LogLevel level, std::string_view message, std::span<const LogField> fields) const {
        if (is_enabled(level))
            call_back(CallbackKind::log_sink, [&] {
                sink_(LogRecord{level, message, fields, origin_->node, origin_->now()});
            });
    }

    void trace(std::string_view message, std::initializer_list<LogField> fields = {}) const {
        write(LogLevel::trace, message, fields);
    }
    void debug(std::string_view message, std::initializer_list<LogField> fields = {}) const {
        write(LogLevel::debug, message, fields);
    }
    void info(std::string_view message, std::initializer_list<LogField> fields = {}) const {
        write(LogLevel::info, message, fields);
    }
    void warn(std::string_view message, std::initializer_list<LogField> fields = {}) const {
        write(LogLevel::warn, message, fields);
    }
    void error(std::string_view message, std::initializer_list<LogField> fields = {}) const {
        write(LogLevel::error, message, fields);
    }

private:
    void write(LogLevel level, std::string_view message, std::initializer_list<LogField> fields) const {
        write(level, message, std::span(fields.begin(), fields.size()));
    }

    struct Origin {
        Origin(std::string node_, std::shared_ptr<Clock> clock_)
            : node(std::move(node_)), clock(std::move(clock_)) {}
        std::chrono::system_clock::time_point now() const {
            return clock ? clock->time_of_day() : std::chrono::system_clock::now();
        }
        std::string node;
        std::shared_ptr<Clock> clock;
    };

    LogSink sink_;
    LogLevel level_ = LogLevel::warn;
    std::shared_ptr<const Origin> origin_;  // never null if there is a sink
};

}  // namespace memberlist
