#include "serf/snapshot_file.hpp"

#include <cerrno>
#include <tuple>

namespace memberlist::serf {

Result<SnapshotFile> SnapshotFile::open(const std::string& path) {
    using Kind = os::LogFile::Kind;
    SnapshotFile snapshot;
    snapshot.path_ = path;
    const auto status = snapshot.file_.open(path) ? snapshot.file_.status() : std::nullopt;
    if (!status) return snapshot.system_error("open");
    if (status->kind == Kind::null_device) return SnapshotFile();
    const auto refusal = [&](const std::string& reason) {
        return Error{Errc::invalid_argument, "the snapshot '" + path + "' " + reason};
    };
    if (status->kind != Kind::regular)
        return refusal(std::string(status->kind == Kind::pipe ? "is a pipe" : "is a device") +
                       ", must be a regular file");
    if (status->bytes > bytes_max)
        return refusal("is too large: it has " + std::to_string(status->bytes) +
                       " bytes, must have at most " + std::to_string(bytes_max));
    snapshot.bytes_ = static_cast<std::size_t>(status->bytes);
    return snapshot;
}

Error SnapshotFile::system_error(const std::string& what) const {
    const std::error_code code(errno, std::generic_category());
    return {code, "cannot " + what + " the snapshot '" + path_ + "': " + code.message()};
}

Result<std::string> SnapshotFile::read() const {
    std::string content(bytes_, '\0');
    for (std::size_t done = 0; done < content.size();) {
        const auto bytes = file_.read_at(done, std::span(content).subspan(done));
        if (bytes < 0 && errno != EINTR) return system_error("read");
        if (bytes == 0) content.resize(done);
        if (bytes > 0) done += static_cast<std::size_t>(bytes);
    }
    return content;
}

Result<void> SnapshotFile::append(std::string_view text) {
    // Read the file's size again, because somebody may have emptied the file to free disk space.
    if (const auto status = file_.status()) bytes_ = static_cast<std::size_t>(status->bytes);
    if (!file_.append(text)) {
        Error error = system_error("write");
        std::ignore = truncate(bytes_);  // a partial line would corrupt the next line
        return error;
    }
    bytes_ += text.size();
    return {};
}

Result<void> SnapshotFile::truncate(std::size_t bytes) {
    if (!file_.truncate(bytes)) return system_error("shorten");
    bytes_ = bytes;
    return {};
}

Result<void> SnapshotFile::sync() const {
    if (!file_.sync()) return system_error("write");
    return {};
}

Result<void> SnapshotFile::replace(std::string_view content) {
    if (!file_.replace(content, ".compact")) return replace_in_place(content);  // Go's suffix
    bytes_ = content.size();
    return {};
}

// Grows the file to its new size first, so that a full disk fails before anything is overwritten.
// If the process ends before the file is shortened, the last old lines follow the new ones, and
// lead to the same state.
Result<void> SnapshotFile::replace_in_place(std::string_view content) {
    if (content.size() > bytes_) {
        if (auto grown = append(std::string(content.size() - bytes_, '\n')); !grown) return grown;
    }
    if (!file_.overwrite(content)) return system_error("write");
    auto done = sync();
    if (done) done = truncate(content.size());
    return done ? sync() : done;
}

}  // namespace memberlist::serf
