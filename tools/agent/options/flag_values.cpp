#include "agent/options/flag_values.hpp"

#include <limits>
#include <type_traits>

#include "agent/system/wiped.hpp"
#include "base/go_duration.hpp"
#include "common/text_codec.hpp"
#include "frame/packet_budget.hpp"
#include "memberlist/host_address.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/text.hpp"

namespace memberlist::agent {

namespace {

using tools::parse_number;

constexpr std::size_t name_bytes_max = 512;
constexpr std::size_t label_bytes_max = 255;
constexpr std::size_t meta_bytes_max = 512;
constexpr std::uint32_t broadcasts_max = 10000;
constexpr std::size_t payload_bytes_max = 1024 * 1024;
constexpr std::size_t packet_bytes_min = 512;
constexpr std::size_t packet_bytes_max = frame::PacketBudget::datagram_bytes_max;
constexpr std::uint32_t pings_max = 10;

Error must_be(std::string_view allowed, std::string_view text) {
    return Error{Errc::invalid_argument, "must be " + std::string(allowed) + tools::but_not(text)};
}

template <class T>
Result<T> parse_number_from(T least, T most, const std::string& text) {
    const auto number = parse_number<T>(text);
    if (number && *number >= least && *number <= most) return *number;
    return must_be("a number from " + std::to_string(least) + " to " + std::to_string(most), text);
}

Result<std::string> at_most(const std::string& text, std::size_t limit) {
    if (text.size() <= limit) return text;
    return Error{Errc::invalid_argument, "must be at most " + std::to_string(limit) + " bytes long, but is " +
                                             std::to_string(text.size())};
}

template <class T>
struct Choice {
    std::string_view name;
    T value;
};

template <class T, std::size_t N>
Result<T> one_of(const Choice<T> (&choices)[N], std::string_view text) {
    const std::string lower = tools::in_lower_case(text);
    std::string names;
    for (const Choice<T>& choice : choices) {
        if (choice.name == lower) return choice.value;
        names.append(names.empty() ? "" : ", ").append(choice.name);
    }
    return must_be("one of " + names, text);
}

// Describes one limit and the largest value that its field can hold.
template <auto Member>
Limit limit_on() {
    using Field = std::decay_t<decltype(Config::Limits{}.*Member)>;
    return {.apply = [](Config::Limits& limits,
                        std::uint64_t value) { limits.*Member = static_cast<Field>(value); },
            .value_max = std::numeric_limits<Field>::max()};
}

// Multicast, broadcast and reserved addresses: no host can be reached at such an address.
bool is_of_no_host(const IpAddress& ip) {
    const BytesView octets = ip.mapped_bytes();
    return ip.is_v4() ? octets[12] >= 224 : octets[0] == 0xff;
}

// Adds the port to an address without one. Leaves invalid text as it is.
std::string with_port(const std::string& text, std::uint16_t port) {
    const auto parts = HostPort::parse(text);
    if (!parts || parts->port) return text;
    const bool needs_brackets = text.find(':') != std::string::npos && !text.starts_with('[');
    return (needs_brackets ? "[" + text + "]" : text) + ":" + std::to_string(port);
}

}  // namespace

Result<std::string> parse_name(const std::string& text) {
    if (text.empty() || text.size() > name_bytes_max) return must_be("1 to 512 bytes long", text);
    return text;
}

Result<BindAddress> parse_bind_address(const std::string& text, std::uint16_t default_port) {
    const std::string complete = with_port(text, default_port);
    const auto parts = HostPort::parse(complete);
    const auto address = SocketAddress::parse(complete);
    if (!address || is_of_no_host(address->ip))
        return must_be("HOST[:PORT] with an IP address of this host and a port from 0 to 65535", text);
    return BindAddress{parts->host, *parts->port};
}

Result<SocketAddress> parse_advertised_address(const std::string& text) {
    if (text.starts_with("interface:") || text.starts_with("cidr:")) {
        const auto ip = host_address(text);
        if (!ip) return ip.error();
        return SocketAddress{.ip = *ip};
    }
    auto address = SocketAddress::parse(with_port(text, 0));
    if (address && !address->ip.is_unspecified() && !is_of_no_host(address->ip)) return address;
    return must_be(
        "HOST[:PORT] with an IP address that other nodes can reach and a port up to 65535, or a rule such as "
        "interface:eth0 or cidr:10.0.0.0/8",
        text);
}

Result<std::string> parse_seed(const std::string& text, std::uint16_t default_port) {
    const auto slash = text.find('/');
    const std::string name = slash == std::string::npos ? "" : text.substr(0, slash + 1);
    const std::string address = text.substr(name.size());
    // Its SRV records name the port.
    if (address.starts_with('_') && address.find(':') == address.npos) return text;
    const std::string complete = with_port(address, default_port);
    const auto parts = HostPort::parse(complete);
    if (slash == 0 || !parts || parts->port == 0)
        return must_be("HOST[:PORT] or NAME/HOST[:PORT] with a port from 1 to 65535", text);
    return name + complete;
}

Result<Config> parse_profile(const std::string& text) {
    const Choice<Config> profiles[] = {
        {"lan", Config::lan()}, {"wan", Config::wan()}, {"local", Config::local()}};
    return one_of(profiles, text);
}

Result<std::shared_ptr<Keyring>> parse_keyring(const std::string& text) {
    auto parsed = parse_key(text);
    if (!parsed) return parsed.error();
    const Wiped key(std::move(*parsed));
    return Keyring::create(*key);
}

Result<std::string> parse_label(const std::string& text) { return at_most(text, label_bytes_max); }

Result<std::string> parse_meta(const std::string& text) { return at_most(text, meta_bytes_max); }

Result<std::string> parse_refusal(const std::string& text) {
    if (text.empty()) return Error{Errc::invalid_argument, "must not be empty"};
    return text;
}

Result<std::uint32_t> parse_broadcasts(const std::string& text) {
    return parse_number_from(1U, broadcasts_max, text);
}

Result<CompressionMethod> parse_compression(const std::string& text) {
    const Choice<CompressionMethod> methods[] = {
        {"lzw", CompressionMethod::lzw}, {"none", CompressionMethod::none}, {"lz4", CompressionMethod::lz4}};
    return one_of(methods, text);
}

Result<std::uint8_t> parse_protocol(const std::string& text) {
    const auto version = parse_number<std::uint8_t>(text);
    if (!version || *version < 1 || *version > 5) return must_be("a version from 1 to 5", text);
    return *version;
}

Result<DelegateVersions> parse_delegate_versions(const std::string& text) {
    const auto first = text.find(',');
    const auto second = first == std::string::npos ? first : text.find(',', first + 1);
    if (second != std::string::npos) {
        const std::string_view view = text;
        const auto min = parse_number<std::uint8_t>(view.substr(0, first));
        const auto max = parse_number<std::uint8_t>(view.substr(first + 1, second - first - 1));
        const auto current = parse_number<std::uint8_t>(view.substr(second + 1));
        if (min && max && current && *min <= *current && *current <= *max)
            return DelegateVersions{*min, *max, *current};
    }
    return must_be("MIN,MAX,CUR, each from 0 to 255, with CUR between MIN and MAX", text);
}

Result<IpNetwork> parse_network(const std::string& text) {
    auto network = IpNetwork::parse(text);
    if (network) return network;
    return must_be("ADDRESS/BITS, such as 10.0.0.0/8 or fd00::/8", text);
}

Result<Limit> parse_limit(const std::string& text) {
    using Limits = Config::Limits;
    const Choice<Limit> limits[] = {
        {"members", limit_on<&Limits::members>()},
        {"members_bytes", limit_on<&Limits::members_bytes>()},
        {"broadcasts", limit_on<&Limits::broadcasts>()},
        {"relays", limit_on<&Limits::relays>()},
        {"accepted_streams", limit_on<&Limits::accepted_streams>()},
        {"accepted_streams_per_source", limit_on<&Limits::accepted_streams_per_source>()},
        {"push_pulls", limit_on<&Limits::push_pulls>()},
        {"held_bytes", limit_on<&Limits::held_bytes>()},
        {"join_parallel", limit_on<&Limits::join_parallel>()},
        {"incarnation_jump", limit_on<&Limits::incarnation_jump>()},
    };
    const auto equals = text.find('=');
    const auto value = equals == std::string::npos
                           ? std::nullopt
                           : parse_number<std::uint64_t>(std::string_view(text).substr(equals + 1));
    const auto number_up_to = [&text](std::uint64_t max) {
        return must_be("NAME=NUMBER with a number from 0 to " + std::to_string(max), text);
    };
    if (!value) return number_up_to(std::numeric_limits<std::uint64_t>::max());
    auto limit = one_of(limits, std::string_view(text).substr(0, equals));
    if (limit && *value > limit->value_max) return number_up_to(limit->value_max);
    if (limit) limit->value = *value;
    return limit;
}

Result<std::uint32_t> parse_incarnation(const std::string& text) {
    if (tools::in_lower_case(text) == "clock")
        return incarnation_from_clock(std::chrono::system_clock::now());
    const auto number = parse_number<std::uint32_t>(text);
    if (!number || *number < 1 || *number > first_incarnation_max)
        return must_be("'clock' or a number from 1 to " + std::to_string(first_incarnation_max), text);
    return *number;
}

Result<bool> parse_bool(const std::string& text) {
    const Choice<bool> choices[] = {{"true", true}, {"false", false}};
    return one_of(choices, text);
}

Result<LogLevel> parse_log_level(const std::string& text) {
    const Choice<LogLevel> levels[] = {{"error", LogLevel::error},
                                       {"warn", LogLevel::warn},
                                       {"info", LogLevel::info},
                                       {"debug", LogLevel::debug},
                                       {"trace", LogLevel::trace}};
    // As in the log, and in other programs' options.
    const Choice<LogLevel> spellings[] = {{"err", LogLevel::error}, {"warning", LogLevel::warn}};
    if (auto level = one_of(spellings, text)) return level;
    return one_of(levels, text);
}

Result<OutputFormat> parse_output_format(const std::string& text) {
    const Choice<OutputFormat> formats[] = {{"text", OutputFormat::text}, {"json", OutputFormat::json}};
    return one_of(formats, text);
}

Result<std::size_t> parse_payload_bytes(const std::string& text) {
    return parse_number_from(payload_bytes_shown, payload_bytes_max, text);
}

Result<std::uint32_t> parse_pings(const std::string& text) { return parse_number_from(1U, pings_max, text); }

Result<std::size_t> parse_packet_bytes(const std::string& text) {
    return parse_number_from(packet_bytes_min, packet_bytes_max, text);
}

Result<Duration> parse_duration_or_zero(const std::string& text) {
    if (parse_go_duration(text) == Duration::zero()) return Duration::zero();
    return tools::parse_duration(text);
}

Result<std::string> parse_path(const std::string& text) { return text; }

}  // namespace memberlist::agent
