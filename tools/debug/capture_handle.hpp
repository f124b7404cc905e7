// CaptureHandle: owns a libpcap capture (pcap_t), and closes it when destroyed.
#pragma once

#include <pcap.h>

#include <memory>

namespace memberlist::tools {

struct CloseCapture {
    void operator()(pcap_t* capture) const { pcap_close(capture); }
};
using CaptureHandle = std::unique_ptr<pcap_t, CloseCapture>;

}  // namespace memberlist::tools
