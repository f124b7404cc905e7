#include "debug/capture_reader.hpp"

#include <array>
#include <tuple>

#include "debug/capture_handle.hpp"

namespace memberlist::tools {

namespace {

class LibpcapReader final : public CaptureReader {
public:
    explicit LibpcapReader(CaptureHandle capture) : capture_(std::move(capture)) {}

    std::vector<int> link_types() const override { return {pcap_datalink(capture_.get())}; }

    Result<std::optional<CapturedFrame>> next() override {
        pcap_pkthdr* header = nullptr;
        const u_char* data = nullptr;
        const int got = pcap_next_ex(capture_.get(), &header, &data);
        if (got == PCAP_ERROR) return Error(Errc::invalid_argument, pcap_geterr(capture_.get()));
        if (got != 1) return std::optional<CapturedFrame>();
        const auto since_epoch =
            std::chrono::seconds(header->ts.tv_sec) + std::chrono::microseconds(header->ts.tv_usec);
        return std::optional(
            CapturedFrame{pcap_datalink(capture_.get()),
                          WallTime(std::chrono::duration_cast<WallTime::duration>(since_epoch)),
                          BytesView(data, header->caplen)});
    }

private:
    CaptureHandle capture_;
};

}  // namespace

Result<std::unique_ptr<CaptureReader>> read_capture(StdioStream file) {
    constexpr int first_byte_of_pcapng = 0x0a;
    if (peek_byte(file.get()) == first_byte_of_pcapng) return read_pcapng(std::move(file));
    if (!hand_to_library(file.get())) return Error(Errc::invalid_argument, "must be a file, not a pipe");
    std::array<char, PCAP_ERRBUF_SIZE> why{};
    CaptureHandle capture(pcap_fopen_offline(file.get(), why.data()));
    if (!capture) {
        const std::string text = why.data();
        const char* const hint =
            text == "unknown file format" ? "; must be pcap or pcapng, plain or gzipped" : "";
        return Error(Errc::invalid_argument, text + hint);
    }
    std::ignore = file.release();  // libpcap closes the file
    return std::unique_ptr<CaptureReader>(std::make_unique<LibpcapReader>(std::move(capture)));
}

}  // namespace memberlist::tools
