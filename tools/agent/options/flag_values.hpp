// Parsers for the values of the command line flags. Every error says what is allowed. No error
// quotes an encryption key. Keywords, such as the names of log levels, are case-insensitive.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

#include "agent/system/output.hpp"
#include "base/setting.hpp"
#include "memberlist/config.hpp"

namespace memberlist::agent {

struct DelegateVersions {
    std::uint8_t min = 0;
    std::uint8_t max = 0;
    std::uint8_t current = 0;
};

struct BindAddress {
    std::string host;
    std::uint16_t port = 0;
};

// Returns the flag for a field's name: "--probe-interval" for "probe_interval".
std::string flag_of(std::string_view field);

// These overloads format a value as it is written on the command line.
std::string flag_text(Duration time);
std::string flag_text(CompressionMethod method);
std::string flag_text(LogLevel level);
std::string flag_text(OutputFormat format);
inline std::string flag_text(const std::string& text) { return text; }
template <std::integral Number>
std::string flag_text(Number number) {
    if constexpr (std::same_as<Number, bool>) return number ? "true" : "false";
    return std::to_string(number);
}

// The error for a value that is not allowed.
Error must_be(std::string_view allowed, std::string_view text);

Result<std::uint64_t> parse_number_in(SettingRange range, const std::string& text);
Result<std::string> parse_name(const std::string& text);
// Whether the text is a rule for host_address(), such as "interface:eth0", instead of an address.
// In an option, ":PORT" may follow the rule.
bool is_address_rule(std::string_view text);
Result<BindAddress> parse_bind_address(const std::string& text,
                                       std::uint16_t default_port = Config().bind_port);
// Accepts "HOST:PORT", "HOST" and the rules of host_address(). If the text has no port, the result
// has port 0, which stands for the bound port.
Result<SocketAddress> parse_advertised_address(const std::string& text);
// Accepts "HOST:PORT" and "NAME/HOST:PORT". A host name is resolved at each join attempt.
Result<std::string> parse_seed(const std::string& text, std::uint16_t default_port = Config().bind_port);
// Like parse_seed(), for a comma-separated list of seeds; see tools::split_seeds().
Result<std::vector<std::string>> parse_seeds(const std::string& text,
                                             std::uint16_t default_port = Config().bind_port,
                                             bool requires_names = false);
Result<Config> parse_profile(const std::string& text);
Result<std::shared_ptr<Keyring>> parse_keyring(const std::string& text);
Result<std::string> parse_label(const std::string& text);
Result<std::string> parse_meta(const std::string& text);
Result<CompressionMethod> parse_compression(const std::string& text);
Result<DelegateVersions> parse_delegate_versions(const std::string& text);
Result<IpNetwork> parse_network(const std::string& text);
// Accepts a number or "clock", which gives a higher incarnation after each restart.
Result<std::uint32_t> parse_incarnation(const std::string& text);
Result<bool> parse_bool(const std::string& text);
Result<LogLevel> parse_log_level(const std::string& text);
Result<OutputFormat> parse_output_format(const std::string& text);
Result<std::size_t> parse_packet_bytes(const std::string& text);
// Accepts a duration, or zero, such as "0" or "0s".
Result<Duration> parse_duration_or_zero(const std::string& text);
// Accepts any text.
Result<std::string> parse_path(const std::string& text);

}  // namespace memberlist::agent
