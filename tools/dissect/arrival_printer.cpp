#include "dissect/arrival_printer.hpp"

#include <array>
#include <cstdio>

#include "base/plain_text.hpp"
#include "dissect/frame_tree.hpp"
#include "dissect/tree_json.hpp"
#include "dissect/tree_text.hpp"
#include "io/standard_streams.hpp"
#include "text/iso_time.hpp"
#include "text/json_output.hpp"

namespace memberlist::tools {

namespace {

const char* carrier_name(Carrier carrier) { return carrier == Carrier::udp ? "udp" : "tcp"; }

std::string one_decimal(double number) {
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), "%.1f", number);
    return text.data();
}

void remove_problems(Layer& layer) {
    layer.problem.reset();
    for (Layer& inner : layer.inner) remove_problems(inner);
}

const char* reason_for(Missing missing) {
    switch (missing) {
        case Missing::fragments: return "the rest is in other IP fragments";
        case Missing::segments: return "the capture lacks a TCP segment";
        case Missing::beginning: return "the capture lacks the beginning of this message";
        case Missing::memory: return "unfinished streams have reached this tool's bound on memory";
        default: return "cut short by the capture";
    }
}

// For a message that was captured only in part: replaces all problems in its tree by one that says
// that bytes are missing. Missing bytes are not the sender's fault, and the part that could be read
// may be incomplete.
void mark_as_cut(const Arrival& arrival, Layer& tree) {
    const bool lacks_beginning = arrival.missing == Missing::beginning;
    if (lacks_beginning) tree.inner.clear();
    remove_problems(tree);
    tree.problem = Problem{lacks_beginning ? 0 : arrival.bytes.size(),
                           Error(Errc::truncated, reason_for(arrival.missing)), true};
}

std::string json_line(const Arrival& arrival, const Layer& tree) {
    JsonWriter out;
    out.open('{').key("time").text(iso_time(arrival.time)).key("carrier").text(carrier_name(arrival.carrier));
    out.key("from").text(arrival.from.to_string()).key("to").text(arrival.to.to_string());
    out.key("bytes").number(arrival.bytes.size()).key("ok").flag(is_whole(tree));
    out.key("cut").flag(arrival.missing != Missing::nothing);
    if (arrival.position == StreamPosition::later) out.key("continues").flag(true);
    write_json(tree, out.key("tree"));
    return out.close('}').take();
}

}  // namespace

bool output_is_terminal() { return isatty(STDOUT_FILENO) != 0; }

void ArrivalPrinter::print(const Arrival& arrival) {
    const Layer tree = read(arrival);
    if (!waiting_lines_.empty()) waiting_lines_ += '\n';
    waiting_lines_ += options_.json ? json_line(arrival, tree) : text_line(arrival, tree);
    constexpr std::size_t waiting_bytes_max = 32 << 10;
    if (!options_.may_wait || waiting_lines_.size() >= waiting_bytes_max) flush();
}

void ArrivalPrinter::flush() {
    if (!waiting_lines_.empty()) print_line(waiting_lines_);
    waiting_lines_.clear();
}

Layer ArrivalPrinter::read(const Arrival& arrival) {
    Layer tree = arrival.carrier == Carrier::tcp
                     ? connection_tree(reader_, arrival.bytes, arrival.dialed_label, arrival.position)
                     : reader_.packet(arrival.bytes, arrival.missing);
    if (arrival.missing != Missing::nothing) mark_as_cut(arrival, tree);
    add_to_totals(arrival, tree);
    return tree;
}

void ArrivalPrinter::add_to_totals(const Arrival& arrival, const Layer& tree) {
    constexpr std::size_t faulty_streams_max = 65'536;
    const bool is_stream = arrival.carrier == Carrier::tcp;
    const std::pair route(arrival.from, arrival.to);
    (is_stream ? stream_bytes_ : packet_bytes_) += arrival.bytes.size();
    if (!is_stream) {
        ++packets_;
    } else if (arrival.position != StreamPosition::later) {
        ++streams_;
        faulty_streams_.erase(route);
    }
    if (is_whole(tree)) return;
    if (has_failed_decryption(tree)) has_failed_to_decrypt_ = true;
    if (faulty_streams_.size() == faulty_streams_max) faulty_streams_.clear();
    if (is_stream && !faulty_streams_.insert(route).second) return;
    ++(arrival.missing == Missing::nothing ? broken_ : cut_);
}

std::string ArrivalPrinter::text_line(const Arrival& arrival, const Layer& tree) const {
    const std::string clock = iso_time(arrival.time).substr(11, 12);
    std::string line = clock + " " + carrier_name(arrival.carrier) + " " + arrival.from.to_string() + " > " +
                       arrival.to.to_string() + " " + std::to_string(arrival.bytes.size()) +
                       " bytes: " + summary(tree);
    if (options_.verbose) {
        line += "\n" + to_text(tree);
    } else if (options_.is_terminal) {
        line += content_outline(tree);
    }
    return line;
}

void ArrivalPrinter::print_summary(std::optional<double> seconds, const nlohmann::ordered_json& more,
                                   const std::string& remark) const {
    const double rate = seconds && *seconds > 0 ? static_cast<double>(packets_) / *seconds : 0;
    if (options_.json) {
        nlohmann::ordered_json json{
            {"event", "summary"},  {"packets", packets_},           {"packet_bytes", packet_bytes_},
            {"streams", streams_}, {"stream_bytes", stream_bytes_}, {"broken", broken_},
            {"cut", cut_}};
        if (seconds) json.update({{"seconds", *seconds}, {"packets_per_second", rate}});
        if (!more.is_null()) json.update(more);
        return print_line(json_text(json));
    }
    std::string line = counted(packets_, "packet") + " of " + counted(packet_bytes_, "byte") + ", " +
                       counted(streams_, "stream") + " of " + counted(stream_bytes_, "byte") + ", " +
                       std::to_string(broken_) + " of them broken";
    if (cut_ > 0) line += ", " + std::to_string(cut_) + " cut";
    if (seconds) line += "; " + one_decimal(*seconds) + " s, " + one_decimal(rate) + " packets per second";
    if (!remark.empty()) line += "; " + remark;
    print_line(line);
}

}  // namespace memberlist::tools
