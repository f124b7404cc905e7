// demo-member: the C++ node of scripts/demo, written with the public API alone. It joins a cluster,
// prints what it sees, sends messages if asked to, and leaves on SIGTERM or SIGINT.
//
// It takes those flags of memberlist-agent that the demo passes, and prints the events and fields
// of docs/agent.md that the demo reads. One script can thus run this program, the agent and
// go-peer. The main thread sends the messages, and the node's thread prints the events.
#include <signal.h>

#include <cctype>
#include <charconv>
#include <chrono>
#include <ctime>
#include <future>
#include <iomanip>
#include <iostream>
#include <map>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <variant>

#include "memberlist/memberlist.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;

constexpr std::string_view usage =
    "usage: demo-member [--profile lan|wan|local] --name NAME --bind IP:PORT [--join HOST:PORT]...\n"
    "    [--meta TEXT] [--send-every Nms] [--label TEXT] [--encrypt BASE64]\n"
    "    [--compression lzw|lz4|none] [--protocol N] [--delegate-versions MIN,MAX,CUR]\n"
    "    [--log-level debug|info] [--events json]\n";

// --- the command line ---

struct Options {
    Config config;
    std::optional<std::chrono::milliseconds> send_every;
};

template <class Number>
Number parse_number(const std::string& text, std::string_view unit = "") {
    Number number = 0;
    const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || rest != unit) throw std::invalid_argument("not a number in its range");
    return number;
}

template <class Value>
Value choose(std::string name, const std::map<std::string, Value>& choices) {
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    if (!choices.contains(name)) throw std::invalid_argument("unknown value");
    return choices.at(name);
}

void set_delegate_versions(Config& config, const std::string& text) {
    std::istringstream parts(text);
    for (std::uint8_t* version :
         {&config.delegate_version_min, &config.delegate_version_max, &config.delegate_version}) {
        std::string part;
        std::getline(parts, part, ',');
        *version = parse_number<std::uint8_t>(part);
    }
    if (!parts.eof()) throw std::invalid_argument("more than three versions");
}

void apply_flag(Options& options, const std::string& flag, const std::string& value) {
    Config& config = options.config;
    if (flag == "--profile") {
        // A profile is a whole Config. After another flag, it would silently undo that flag.
        throw std::invalid_argument("must be the first flag");
    } else if (flag == "--name") {
        config.name = value;
    } else if (flag == "--bind") {
        const SocketAddress address = SocketAddress::parse(value).value();
        config.bind_host = address.ip.to_string();
        config.bind_port = address.port;
    } else if (flag == "--join") {
        config.seeds.push_back(value);
    } else if (flag == "--meta") {
        config.metadata = to_bytes(value);
    } else if (flag == "--label") {
        config.label = value;
    } else if (flag == "--encrypt") {
        config.secret_key = parse_key(value).value();
    } else if (flag == "--compression") {
        using Method = CompressionMethod;
        config.compression =
            choose<Method>(value, {{"lzw", Method::lzw}, {"lz4", Method::lz4}, {"none", Method::none}});
    } else if (flag == "--protocol") {
        config.protocol_version = parse_number<std::uint8_t>(value);
    } else if (flag == "--delegate-versions") {
        set_delegate_versions(config, value);
    } else if (flag == "--log-level") {
        config.log_level = choose<LogLevel>(value, {{"debug", LogLevel::debug}, {"info", LogLevel::info}});
    } else if (flag == "--send-every") {
        options.send_every = std::chrono::milliseconds(parse_number<std::uint16_t>(value, "ms"));
    } else if (flag != "--events" || value != "json") {
        throw std::invalid_argument("not supported");
    }
}

Config profile_named(const std::string& name) {
    return choose<Config>(name, {{"lan", Config::lan()}, {"wan", Config::wan()}, {"local", Config::local()}});
}

Options parse_options(int argc, char** argv) {
    Options options;
    for (int i = 1; i < argc; i += 2) {
        const std::string flag = argv[i];
        try {
            if (i + 1 == argc) throw std::invalid_argument("needs a value");
            if (i == 1 && flag == "--profile")
                options.config = profile_named(argv[i + 1]);
            else
                apply_flag(options, flag, argv[i + 1]);
        } catch (const std::exception& error) {
            throw std::invalid_argument(flag + ": " + error.what());
        }
    }
    return options;
}

// --- events, as lines of JSON ---

// Returns `,"key":"text"`. Other nodes choose names and payloads, so they may hold any bytes:
// render_text() leaves only printable ones, and std::quoted() escapes those as JSON does.
std::string field(std::string_view key, std::string_view text) {
    std::ostringstream out;
    out << ",\"" << key << "\":" << std::quoted(render_text(text, payload_bytes_shown, TextForm::printable));
    return out.str();
}

void print_line(std::string_view event, const std::string& fields) {
    const auto now = std::chrono::system_clock::now();
    const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
    std::tm utc{};
    gmtime_r(&seconds, &utc);
    // Flushed, because the demo reads each line while this program runs.
    std::cout << R"({"time":")" << std::put_time(&utc, "%FT%T.") << std::setfill('0') << std::setw(3)
              << now.time_since_epoch() / 1ms % 1000 << "Z\"" << field("event", event) << fields << '}'
              << std::endl;
}

void print_event(Memberlist& node, const Event& event) {
    const auto about = [](const Node& member) {
        return field("node", member.name) + field("address", member.address.to_string());
    };
    // Inside this callback, member_count() already reflects the event that is being reported.
    const std::string members = ",\"members\":" + std::to_string(node.member_count());

    if (const auto* joined = std::get_if<NodeJoined>(&event)) {
        // A node's first event is about itself, so this line comes first, as the demo expects.
        if (joined->node.name == node.local_node().name) print_line("listening", about(joined->node));
        print_line("join", about(joined->node) + members);
    } else if (const auto* left = std::get_if<NodeLeft>(&event)) {
        print_line(left->graceful ? "leave" : "failed", about(left->node) + members);
    } else if (const auto* suspected = std::get_if<NodeSuspected>(&event)) {
        print_line("suspect", about(suspected->node) + members);
    } else if (const auto* refuted = std::get_if<NodeRefuted>(&event)) {
        print_line("refute", about(refuted->node) + members);
    } else if (const auto* message = std::get_if<UserMessage>(&event)) {
        print_line("user", field("payload", as_text(message->payload)));
    }
}

// --- the member ---

void report_failure(const std::string& what, std::error_code error) {
    if (error) std::cerr << "demo-member: " + what + ": " + error.message() + '\n';
}

// Sends each other member a message: in a packet in odd rounds, and on a stream in even ones.
void send_round(Memberlist& node, unsigned round) {
    const std::string own_name = node.local_node().name;
    const bool uses_packet = round % 2 == 1;
    for (const Node& member : node.members()) {
        if (member.name == own_name) continue;
        const std::string text = "from " + own_name + " to " + member.name + " #" + std::to_string(round) +
                                 (uses_packet ? " via udp" : " via tcp");
        if (uses_packet) {
            if (const auto sent = node.send_best_effort(member, as_bytes(text)); !sent)
                report_failure(text, sent.error().code);
        } else {
            // Send without waiting, so that a killed member does not delay the messages to the
            // others.
            node.start_send_reliable(member, to_bytes(text), no_timeout,
                                     [text](std::error_code error) { report_failure(text, error); });
        }
    }
}

void run(Options options) {
    // A thread inherits the blocked signals. Blocking them before the node starts its thread leaves
    // them to sigwait() below.
    sigset_t stop_signals;
    sigemptyset(&stop_signals);
    sigaddset(&stop_signals, SIGINT);
    sigaddset(&stop_signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &stop_signals, nullptr);

    options.config.on_event = print_event;
    Memberlist node = Memberlist::create(options.config).value();  // joins in the background

    const auto stop = std::async(std::launch::async, [&stop_signals] {
        int received = 0;
        sigwait(&stop_signals, &received);
    });
    if (options.send_every) {
        for (unsigned round = 1; stop.wait_for(*options.send_every) == std::future_status::timeout; ++round)
            send_round(node, round);
    }
    stop.wait();
    // The node has left even if the time runs out before the others have heard of it.
    if (const auto left = node.leave(5s); !left) report_failure("leaving", left.error().code);
}

}  // namespace

int main(int argc, char** argv) {
    if (argc == 1 || std::string_view(argv[1]) == "--help") {
        std::cout << usage;
        return 0;
    }
    try {
        run(parse_options(argc, argv));
    } catch (const std::exception& error) {
        std::cerr << "demo-member: " << error.what() << '\n';
        return 1;
    }
}
