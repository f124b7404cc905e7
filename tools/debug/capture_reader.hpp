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
};

class CaptureReader {
public:
    virtual ~CaptureReader() = default;

    // Those of the interfaces that the file describes before its first frame; at least one.
    virtual std::vector<int> link_types() const = 0;
    // Returns nothing at the end.
    virtual Result<std::optional<CapturedFrame>> next() = 0;
};

// Both read the beginning of the file. Error: `invalid_argument`.
Result<std::unique_ptr<CaptureReader>> read_capture(StdioStream file);
// libpcap refuses a file whose interfaces differ, as those of Wireshark often do.
Result<std::unique_ptr<CaptureReader>> read_pcapng(StdioStream file);

}  // namespace memberlist::tools
