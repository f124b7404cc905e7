#include <string>

#include "memberlist/log.hpp"
#include "os/process.hpp"

namespace memberlist {

namespace {

// Standard error may be a pipe or a terminal that nobody reads, and the node must not wait for it.
class StderrWriter {
public:
    void write(const LogRecord& record) {
        std::string line = log_line(record);
        if (is_broken_) line.insert(0, "\n");
        if (dropped_ > 0) line.append("(" + std::to_string(dropped_) + " lines before this one were lost)\n");
        std::string_view rest = line;
        while (!rest.empty()) {
            const std::size_t written = os::offer_to_standard_error(rest);
            if (written == 0) break;
            rest.remove_prefix(written);
        }
        if (rest.size() < line.size()) is_broken_ = !rest.empty();
        dropped_ = rest.empty() ? 0 : dropped_ + 1;
    }

private:
    std::uint64_t dropped_ = 0;
    bool is_broken_ = false;  // only a part of the last line was written
};

}  // namespace

LogSink stderr_sink() {
    return [writer = StderrWriter()](const LogRecord& record) mutable { writer.write(record); };
}

}  // namespace memberlist
