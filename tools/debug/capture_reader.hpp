// Reads the frames of a capture in pcap or pcapng.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "debug/capture_input.hpp"
#include "dissect/arrival.hpp"

namespace memberlist::tools {

struct CapturedFrame {
    int link_type = 0;  ///< libpcap's number (DLT_).
    WallTime time;
    BytesView bytes;  ///< Valid until the next frame is read.
    /// Tells apart the interfaces of a pcapng file, and files that overlap in time. It is absent if
    /// all frames have one source.
    std::optional<std::uint64_t> source{};
};

class CaptureReader {
public:
    virtual ~CaptureReader() = default;

    // The link types of the interfaces that the file describes before its first frame; at least
    // one.
    virtual std::vector<int> link_types() const = 0;
    // Returns the next frame, or nothing at the end of the capture.
    virtual Result<std::optional<CapturedFrame>> next() = 0;
};

// Reads the beginning of the file, and returns a reader for its format, pcap or pcapng. Error:
// `invalid_argument`.
Result<std::unique_ptr<CaptureReader>> read_capture(StdioStream file);
// Like read_capture(), for pcapng only. This format has a reader of our own, because libpcap
// refuses a file whose interfaces differ, as they often do in Wireshark's captures.
Result<std::unique_ptr<CaptureReader>> read_pcapng(StdioStream file);

}  // namespace memberlist::tools
