#include "debug/pcap_command.hpp"

#include <filesystem>
#include <set>

#include "cli/security_options.hpp"
#include "debug/capture_files.hpp"
#include "debug/capture_traffic.hpp"
#include "debug/codec_name.hpp"
#include "debug/pair_report.hpp"
#include "dissect/arrival_printer.hpp"
#include "files/small_file.hpp"
#include "node_client/hexadecimal_key.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {

namespace {

struct PcapOptions {
    TreeOptions tree;
    PrintOptions print;
    std::vector<std::string> files;
    std::uint16_t port = 7946;  // 0: all ports
};

void read_frames(CaptureFiles& files, CaptureTraffic& traffic) {
    std::set<int> skipped_types;
    while (!output_error()) {
        const auto frame = files.next();
        if (!frame) break;
        if (is_known_link(frame->link_type)) {
            traffic.add(*frame);
        } else if (skipped_types.insert(frame->link_type).second) {
            complain(codec_name,
                     files.path() + ": skipping frames of the " + unsupported_link_text(frame->link_type));
        }
    }
    traffic.finish();
}

void print_problems(const CaptureFiles& files) {
    for (const std::string& problem : files.problems()) complain(codec_name, problem);
}

void print_pairs(PairTotals& totals, bool as_json) {
    const std::vector<PairTotal> pairs = totals.finish();
    if (as_json) {
        for (const PairTotal& pair : pairs) print_line(pair_json_line(pair));
    } else {
        for (const std::string& line : pair_lines(pairs)) print_line(line);
    }
    if (const auto& limit = totals.exceeded_limit())
        complain(codec_name,
                 "--pairs has reached its limit of " + *limit + ", and leaves out the rest of the capture");
}

void print_totals(const ArrivalPrinter& printer, const CaptureTraffic& traffic) {
    const SkippedTraffic& skipped = traffic.skipped();
    nlohmann::ordered_json more;
    std::string remark;
    if (!skipped.is_empty()) more["skipped"] = skipped.to_json();
    if (traffic.may_include_copies()) {
        more["may_include_copies"] = true;
        remark = "copies may be included, because the capture does not name its interfaces";
    }
    printer.print_summary({}, more, remark);
    if (!skipped.is_empty() && !output_error()) complain(codec_name, skipped.to_text());
}

ExitCode decode_capture(const PcapOptions& options) {
    // The error about a missing file would repeat the key.
    const auto is_key = [](const std::string& path) {
        return has_form_of_key(path) && is_missing_file(path);
    };
    if (std::ranges::any_of(options.files, is_key)) {
        complain(codec_name, "a key stands among the capture files; give each key its own --key");
        return ExitCode::usage;
    }
    CaptureFiles files(options.files);
    if (!files.has_capture()) {
        print_problems(files);
        return ExitCode::usage;
    }
    // A pipe may carry a live capture, whose lines must appear at once.
    PrintOptions print = options.print;
    print.may_wait = !print.is_terminal && std::ranges::all_of(options.files, [](const std::string& path) {
        std::error_code ignored;
        return path != "-" && std::filesystem::is_regular_file(path, ignored);
    });
    ArrivalPrinter printer(options.tree, print);
    PairTotals totals;
    CaptureTraffic traffic(options.port, [&](const Arrival& arrival) {
        options.print.pairs ? totals.add(arrival, printer.read(arrival)) : printer.print(arrival);
    });
    read_frames(files, traffic);
    printer.flush();
    if (options.print.pairs) print_pairs(totals, options.print.json);
    print_totals(printer, traffic);
    if (printer.has_failed_to_decrypt() && has_hexadecimal_key(options.tree.keys))
        complain(codec_name, hexadecimal_key_advice);
    print_problems(files);
    const bool is_all_read =
        files.problems().empty() && printer.broken() + printer.cut() == 0 && !totals.exceeded_limit();
    return is_all_read ? ExitCode::success : ExitCode::failure;
}

constexpr const char* pairs_help =
    "--pairs prints a row for each pair of members with signs of loss, the worst first. A member that loses "
    "packets is in most rows. Healthy pairs share one line. Only UDP packets count, and each ping counts "
    "once, however often it was sent or captured. Loss does not change the exit status.\n"
    "  PINGS        pings of FROM to TO, including those on behalf of other members\n"
    "  UNANSWERED   those that TO did not answer within 10 seconds; ? if none was judged\n"
    "  INDIRECT     probes in which FROM asked other members to ping TO\n"
    "  ACCUSATIONS  incarnations of TO that FROM suspected or declared dead\n"
    "An ack from another member's address is no answer of TO, but shows that FROM asked others. "
    "A ping without an answer is not judged if it lies in the last second of the capture, if the capture "
    "does not show its way back, or if a packet on that way cannot be read. Nor is a ping whose ack comes "
    "from an unknown address after a packet of FROM that cannot be read. Packets that the capture lacks "
    "look like loss, such as the IPv6 fragments that a filter for a port drops.\n"
    "\n"
    "Counting stops at a million pairs, or at two million routes from one address to another. A member whose "
    "name is not known yet forms pairs under its address. At most 100,000 pings wait for an answer, so above "
    "10,000 pings per second they wait for less than 10 seconds.\n"
    "\n"
    "With --json, each pair has a line, healthy or not: {\"event\": \"pair\", \"from\", \"to\", \"pings\", "
    "\"unanswered\", \"not_judged\", \"indirect_requests\", \"accusations\"}. The summary follows.";

constexpr const char* copies_help =
    "A capture of several interfaces records a packet at each one that it passes. The packet is shown and "
    "counted once if the file names the interfaces, as pcapng and 'tcpdump -i any' with the link type "
    "LINUX_SLL2 do. The older LINUX_SLL does not, so the totals then say that copies may be included.\n"
    "\n"
    "A copy has the same addresses, ports, IP ID and content as one of the latest 65,536 packets, and their "
    "times differ by less than a second. A packet that is repeated on one interface is shown each time. A "
    "packet that passes a NAT is shown with its old and with its new addresses. A copy may follow a cut "
    "packet if it has more bytes.";

Manual pcap_manual() {
    return {
        .summary = "decode the packets and streams of a capture",
        .arguments = "[OPTIONS] FILE...",
        .description =
            "Prints one line per packet, in the order of the capture, and one line per direction of a TCP "
            "connection when that direction ends. A connection that is kept for several messages gets a line "
            "for each, as it completes. The frames of dskit's and Alertmanager's transports are "
            "recognized, but TLS cannot be read. The last line gives totals.\n"
            "\n"
            "On a terminal, with -v and with --json, the content of messages is decoded, too: Serf's "
            "messages and tags, and topics, requests and tables. See 'memberlist-debug-codec decode "
            "--help'.\n"
            "\n"
            "FILE is a pcap or pcapng capture, as tcpdump and Wireshark write it, plain or gzipped. "
            "Frames may be Ethernet (with VLAN tags), Linux cooked, loopback or raw IP. IP fragments are "
            "joined, and these tunnels are opened: VXLAN (UDP ports 4789 and 8472), Geneve (6081) and "
            "IP-in-IP. A tcpdump filter for a port drops tunnels and fragments. Standard error says "
            "what was skipped, by protocol and port. A message that the capture has only in part is shown "
            "as far as it goes and marked as cut.\n"
            "\n"
            "Several files, such as those of 'tcpdump -C', are read as one capture in the order of time, "
            "whatever their names. Files that overlap in time are merged, and count as different interfaces. "
            "Standard error names each bad file, and the others are still read.\n"
            "\n"
            "Whatever the size of the capture, only this much waits for its rest: 4,096 directions of TCP "
            "connections with 128 MiB in all and 8 MiB behind a gap in each; 1,024 messages in pieces with "
            "64 MiB in all; and the fragments of the latest 1,024 fragmented packets, for 30 seconds of the "
            "capture.",
        .sections = {{"COPIES", copies_help},
                     {"PAIRS", pairs_help},
                     {"JSON",
                      "One line per packet and stream: {\"time\", \"carrier\", \"from\", \"to\", \"bytes\", "
                      "\"ok\", \"cut\", \"tree\"} (tree: see 'memberlist-debug-codec decode --help'). Each "
                      "further message of a stream has a line with \"continues\": true. The "
                      "last line is {\"event\": \"summary\", \"packets\", \"packet_bytes\", \"streams\", "
                      "\"stream_bytes\", \"broken\", \"cut\"}, with \"skipped\": [{\"protocol\", \"port\", "
                      "\"packets\"}] if anything was, and \"may_include_copies\": true for LINUX_SLL."}},
        .exit_status =
            {"0  everything could be decoded",
             "1  something is broken or cut, a file is truncated or bad, or the output could not be written",
             "2  the command line is invalid, or no file is a capture with a supported link type"},
        .examples = {"tcpdump -i any -w gossip.pcap",
                     "memberlist-debug-codec pcap gossip.pcap --keys-file keys --label blue",
                     "memberlist-debug-codec pcap gossip.pcap* --pairs",
                     "memberlist-debug-codec pcap gossip.pcap --port 0 -v",
                     "memberlist-debug-codec pcap gossip.pcap --json | jq 'select(.ok | not)'"},
    };
}

}  // namespace

void add_pcap_command(CLI::App& app, ExitCode& exit_code) {
    CLI::App& command = *app.add_subcommand("pcap");
    const auto options = std::make_shared<PcapOptions>();
    command.add_option("FILE", options->files, "The capture files; - is standard input (required)")
        ->required();
    add_number(
        command, "--port", "PORT", {0, 65'535},
        [options](std::uint64_t port) { options->port = static_cast<std::uint16_t>(port); },
        "Show only traffic from or to this port, UDP and TCP; 0 shows all ports (default 7946)");
    command.add_flag("--json", options->print.json, "Print one JSON object per line (default: text)");
    auto* verbose = command.add_flag(
        "-v,--verbose", options->print.verbose,
        "In text output, also print the tree of each packet and stream (default: one line each)");
    command
        .add_flag("--pairs", options->print.pairs,
                  "Print totals for each pair of members, which show who loses packets; not with -v "
                  "(default: print the packets)")
        ->excludes(verbose);
    add_security_options(command, options->tree, KeyUse::decrypt,
                         "Label of the cluster, at most 255 bytes; any other label counts as broken "
                         "(default: any label is accepted)");
    set_manual(command, pcap_manual());
    command.final_callback([options, &exit_code] { exit_code = decode_capture(*options); });
}

}  // namespace memberlist::tools
