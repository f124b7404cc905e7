// CaptureFiles reads several capture files as one capture, in the order of time.
//
// Names do not give that order: the shell sorts cap10 before cap2, and `tcpdump -W` reuses names in
// a ring. A file is open only while its frames are due, so their number is not limited. Files that
// overlap in time are merged. A bad file is read as far as possible, and does not stop the others.
// Not thread-safe.
#pragma once

#include <deque>
#include <string>

#include "debug/capture_reader.hpp"

namespace memberlist::tools {

class CaptureFiles {
public:
    // Reads the first frame of each file. The path "-" is standard input.
    explicit CaptureFiles(std::vector<std::string> paths);

    // Whether at least one of the files is a capture with a supported link type.
    bool has_capture() const { return has_capture_; }

    // Returns the next frame, or nothing at the end of all files. It reads no frame ahead in the
    // file of that frame, so it holds back nothing of a live pipe.
    std::optional<CapturedFrame> next();
    // The file of the frame that next() has just returned.
    const std::string& path() const { return current_->path; }

    // One line for each file that could not be read to its end so far: "PATH: REASON".
    const std::vector<std::string>& problems() const { return problems_; }

private:
    struct Reading {
        CaptureInput input;
        std::unique_ptr<CaptureReader> reader;  // destroyed before `input`, which it uses
        CapturedFrame frame;                    // the next one that is due
    };
    struct File {
        std::string path;
        WallTime begins{};
        std::unique_ptr<Reading> reading{};  // null while the file is closed
        // Differs among files that overlap in time, and so were recorded in different places.
        std::uint32_t track = 0;
    };

    // These two return false if the file has no further frame.
    bool open(File& file);
    bool advance(File& file);
    void note_problem(const File& file, const Error& error);
    void begin_next_file();
    std::vector<File>::iterator earliest();

    bool has_several_;
    bool has_capture_ = false;
    std::deque<File> waiting_;  // by the time of the first frame
    std::vector<File> begun_;   // in the same order
    File* current_ = nullptr;   // points into begun_
    std::vector<std::string> problems_;
};

// Returns "unsupported link type NAME", and the types that are supported.
std::string unsupported_link_text(int link_type);

}  // namespace memberlist::tools
