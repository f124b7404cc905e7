// ArrivalPrinter decodes received datagrams and stream messages, prints each one to standard
// output, and counts them.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "dissect/arrival.hpp"
#include "dissect/packet_tree.hpp"

namespace memberlist::tools {

bool output_is_terminal();

struct PrintOptions {
    /// One object per line: {"time", "carrier", "from", "to", "bytes", "ok", "cut", "tree"}, and
    /// "continues": true for all but the first message in a direction of a connection.
    bool json = false;
    bool verbose = false;  ///< In text output: print the tree below the line.
    bool is_terminal = output_is_terminal();
    bool pairs = false;     ///< Totals for each pair of members take the place of the packets.
    bool may_wait = false;  ///< Lines may wait for further ones, until flush().

    // How deeply to decode. Plain text in a pipe is read by programs, so it leaves out the decoded
    // content of messages.
    TreeDepth depth() const {
        return !pairs && (json || verbose || is_terminal) ? TreeDepth::content : TreeDepth::layers;
    }
};

class ArrivalPrinter {
public:
    ArrivalPrinter(TreeOptions tree, PrintOptions options)
        : reader_(std::move(tree), options.depth()), options_(options) {}

    void print(const Arrival& arrival);
    void flush();
    // Decodes and counts an arrival without printing it.
    Layer read(const Arrival& arrival);

    // Prints the totals: "12 packets of 840 bytes, 1 stream of 102 bytes, 1 of them broken, 2 cut".
    // The last part appears only if something was cut, and the rate only with `seconds`. In JSON:
    // {"event": "summary", "packets", "packet_bytes", "streams", "stream_bytes", "broken", "cut",
    // "seconds", "packets_per_second"}, and the fields of `more`. A stream counts once, however
    // many messages it has. In text, `remark` ends the line.
    void print_summary(std::optional<double> seconds, const nlohmann::ordered_json& more = {},
                       const std::string& remark = {}) const;

    std::uint64_t count() const { return packets_ + streams_; }
    std::uint64_t broken() const { return broken_; }
    std::uint64_t cut() const { return cut_; }  // not included in broken()
    bool has_failed_to_decrypt() const { return has_failed_to_decrypt_; }

private:
    void add_to_totals(const Arrival& arrival, const Layer& tree);
    std::string text_line(const Arrival& arrival, const Layer& tree) const;

    TreeReader reader_;
    PrintOptions options_;
    std::string waiting_lines_;
    std::uint64_t packets_ = 0;
    std::uint64_t packet_bytes_ = 0;
    std::uint64_t streams_ = 0;
    std::uint64_t stream_bytes_ = 0;
    std::uint64_t broken_ = 0;
    std::uint64_t cut_ = 0;
    bool has_failed_to_decrypt_ = false;
    // The streams that broken_ or cut_ include already, by source and destination.
    std::set<std::pair<SocketAddress, SocketAddress>> faulty_streams_;
};

}  // namespace memberlist::tools
