// Parsers for the values of the command line flags. Every error says what is allowed. None repeats
// a key. Names such as those of levels may be in any case.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "agent/system/output.hpp"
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

// One of Config::limits. Config::validate() checks the value.
struct Limit {
    void (*apply)(Config::Limits& limits, std::uint64_t value) = nullptr;
    std::uint64_t value_max = 0;  // largest value that the field can hold
    std::uint64_t value = 0;
};

Result<std::string> parse_name(const std::string& text);
Result<BindAddress> parse_bind_address(const std::string& text,
                                       std::uint16_t default_port = Config().bind_port);
// Accepts "HOST:PORT", "HOST" and the rules of host_address(). Without a port, it is 0, which
// stands for the bound one.
Result<SocketAddress> parse_advertised_address(const std::string& text);
// Accepts "HOST:PORT" and "NAME/HOST:PORT". A host name is resolved at each join attempt.
Result<std::string> parse_seed(const std::string& text, std::uint16_t default_port = Config().bind_port);
Result<Config> parse_profile(const std::string& text);
Result<std::shared_ptr<Keyring>> parse_keyring(const std::string& text);
Result<std::string> parse_label(const std::string& text);
Result<std::string> parse_meta(const std::string& text);
Result<std::string> parse_refusal(const std::string& text);
Result<std::uint32_t> parse_broadcasts(const std::string& text);
Result<CompressionMethod> parse_compression(const std::string& text);
Result<std::uint8_t> parse_protocol(const std::string& text);
Result<DelegateVersions> parse_delegate_versions(const std::string& text);
Result<IpNetwork> parse_network(const std::string& text);
// Accepts "NAME=NUMBER", such as "held_bytes=1048576", up to what the field can hold.
Result<Limit> parse_limit(const std::string& text);
// Accepts a number or "clock", which gives a higher incarnation after each restart.
Result<std::uint32_t> parse_incarnation(const std::string& text);
Result<bool> parse_bool(const std::string& text);
Result<LogLevel> parse_log_level(const std::string& text);
Result<OutputFormat> parse_output_format(const std::string& text);
Result<std::size_t> parse_payload_bytes(const std::string& text);
Result<std::size_t> parse_packet_bytes(const std::string& text);
Result<std::uint32_t> parse_pings(const std::string& text);
// Accepts a duration, or zero, such as "0" or "0s".
Result<Duration> parse_duration_or_zero(const std::string& text);
// Accepts any text.
Result<std::string> parse_path(const std::string& text);

}  // namespace memberlist::agent
