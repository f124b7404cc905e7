// Standard error of the agent: log records and complaints, one line each.
//
// Thread-safe. Printing never blocks, because the engine's thread prints, too. A queue holds the
// lines that standard error does not take, and later reports how many it had to drop
// (io/line_queue.hpp).
#pragma once

#include <chrono>
#include <string>

#include "agent/system/output.hpp"
#include "memberlist/log.hpp"

namespace memberlist::agent {

// Returns a sink that writes the node's name and log_line(), or one JSON object per record. From
// then on, complaints have the same form. Call it before other threads complain.
LogSink error_log(OutputFormat format, const std::string& node);

// Returns the line for one record, with its line break.
std::string record_line(OutputFormat format, const LogRecord& record);

// Returns log_line() for a line of Go's agent, whose message brings its own prefix, such as
// "serf: ". The message is printable, and has no placeholders.
std::string go_agent_line(const LogRecord& record);
// Prints a go_agent_line() on standard error, as text or JSON.
void print_go_agent_line(OutputFormat format, const LogRecord& record);

// Prints the message as one printable line: a log record or, before error_log() is called,
// "memberlist-agent: " and the message.
void complain(const std::string& message, LogLevel level = LogLevel::warn);

// Waits up to `limit` for all lines to be written. Call it before the process ends.
void finish_errors(std::chrono::milliseconds limit = std::chrono::milliseconds(500));

}  // namespace memberlist::agent
