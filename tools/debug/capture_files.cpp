#include "debug/capture_files.hpp"

#include <pcap.h>

#include <algorithm>
#include <filesystem>

#include "debug/capture_frame.hpp"

namespace memberlist::tools {

namespace {

Result<std::unique_ptr<CaptureReader>> open_capture(CaptureInput& input, const std::string& path) {
    auto file = input.open(path);
    if (!file) return file.error();
    auto capture = read_capture(std::move(*file));
    if (!capture) return capture;
    const std::vector<int> types = (*capture)->link_types();
    if (std::none_of(types.begin(), types.end(), is_known_link))
        return Error(Errc::invalid_argument, unsupported_link_text(types.front()));
    return capture;
}

bool can_be_read_again(const std::string& path) {
    std::error_code error;
    return path != "-" && std::filesystem::is_regular_file(path, error);
}

}  // namespace

std::string unsupported_link_text(int link_type) {
    const char* name = pcap_datalink_val_to_name(link_type);
    return std::string("unsupported link type ") + (name != nullptr ? name : "unknown") +
           "; must be Ethernet, Linux cooked, loopback or raw IP";
}

CaptureFiles::CaptureFiles(std::vector<std::string> paths) : has_several_(paths.size() > 1) {
    // Among files that begin at the same time, cap2 comes before cap10. A path that is given twice
    // is read once.
    std::ranges::sort(paths, {},
                      [](const std::string& path) { return std::pair(path.size(), std::string_view(path)); });
    paths.erase(std::unique(paths.begin(), paths.end()), paths.end());
    for (std::string& path : paths) {
        File file{std::move(path)};
        if (!open(file)) continue;
        file.begins = file.reading->frame.time;
        if (has_several_ && can_be_read_again(file.path)) file.reading.reset();
        waiting_.push_back(std::move(file));
    }
    std::ranges::stable_sort(waiting_, {}, &File::begins);
}

std::optional<CapturedFrame> CaptureFiles::next() {
    if (current_ != nullptr && !advance(*current_)) begun_.erase(begun_.begin() + (current_ - begun_.data()));
    current_ = nullptr;
    while (!waiting_.empty() && (begun_.empty() || waiting_.front().begins < earliest()->reading->frame.time))
        begin_next_file();
    if (begun_.empty()) return std::nullopt;
    current_ = &*earliest();
    CapturedFrame frame = current_->reading->frame;
    if (has_several_) frame.source = std::uint64_t{current_->track} << 32 | frame.source.value_or(0);
    return frame;
}

bool CaptureFiles::open(File& file) {
    file.reading = std::make_unique<Reading>();
    auto reader = open_capture(file.reading->input, file.path);
    if (!reader) {
        note_problem(file, reader.error());
        return false;
    }
    has_capture_ = true;
    file.reading->reader = std::move(*reader);
    return advance(file);
}

bool CaptureFiles::advance(File& file) {
    const auto next = file.reading->reader->next();
    if (!next) note_problem(file, next.error());
    const std::optional<CapturedFrame> frame = next ? *next : std::nullopt;
    if (frame) file.reading->frame = *frame;
    return frame.has_value();
}

void CaptureFiles::note_problem(const File& file, const Error& error) {
    const std::string& unpacking = file.reading->input.failure();
    problems_.push_back(file.path + ": " + (unpacking.empty() ? error.message() : unpacking));
}

void CaptureFiles::begin_next_file() {
    File file = std::move(waiting_.front());
    waiting_.pop_front();
    if (!file.reading && !open(file)) return;
    while (std::ranges::find(begun_, file.track, &File::track) != begun_.end()) ++file.track;
    begun_.push_back(std::move(file));
}

std::vector<CaptureFiles::File>::iterator CaptureFiles::earliest() {
    return std::ranges::min_element(begun_, {}, [](const File& file) { return file.reading->frame.time; });
}

}  // namespace memberlist::tools
