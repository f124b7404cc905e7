// SnapshotWriter: keeps a node's snapshot complete and short. Lines that do not fit onto the disk
// are written once there is room. A file that has doubled is rewritten, in steps, so that the node
// can answer pings in between. Text that is not a snapshot's is never erased. Not thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/logger.hpp"
#include "base/metrics.hpp"
#include "serf/core/snapshot.hpp"
#include "serf/snapshot_file.hpp"

namespace memberlist::serf {

struct OpenSnapshot {
    SnapshotFile file;
    Snapshot content;
    bool lacks_line_break = false;  // at the end of the file
    std::string why_unused;         // if the file holds text, but no line of a snapshot
};
// Reads the file, and removes a last line that was cut off. Works on a full disk. An empty `path`
// means no file. Errors, after which the file is unchanged: those of SnapshotFile::open().
Result<OpenSnapshot> open_snapshot(const std::string& path, bool keeps_left);

class SnapshotWriter {
public:
    // Returns the next lines of a new snapshot, like Core::next_snapshot_part().
    using NextPart = std::function<std::string(std::string& last)>;
    using Now = std::function<TimePoint()>;

    // Beyond that, lines that wait for room are dropped, and the whole file is rewritten instead.
    static constexpr std::size_t unwritten_bytes_max = std::size_t{1024} * 1024;

    // Takes the file out of `snapshot`, and warns of what is odd in it.
    SnapshotWriter(OpenSnapshot& snapshot, Logger log, Metrics metrics, Now now);
    // Tries once more to write what is missing, and waits for the disk.
    ~SnapshotWriter();
    SnapshotWriter(const SnapshotWriter&) = delete;
    SnapshotWriter& operator=(const SnapshotWriter&) = delete;

    void append(std::string_view lines);
    // How long until step() is to be called; absent if there is nothing to do.
    std::optional<Duration> next_step() const;
    void step(const NextPart& next_part);

private:
    bool needs_rewriting() const;
    bool may_rewrite() const;
    void write_unwritten();
    void replace(std::string_view content);
    void report(const Result<void>& written);

    const Logger log_;
    const Metrics metrics_;
    const Now now_;
    SnapshotFile file_;
    const std::string first_lines_;  // of a rewritten file
    std::string unwritten_;
    bool has_appended_ = false;
    bool has_lost_lines_ = false;
    bool is_failing_ = false;  // and the log has said so
    std::size_t bytes_when_rewritten_ = 0;
    std::optional<std::string> rewritten_;  // the new content so far
    std::string last_rewritten_;            // its last member
    TimePoint rewriting_since_{};
    TimePoint no_rewriting_before_ = TimePoint::min();
};

}  // namespace memberlist::serf
