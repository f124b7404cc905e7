#include "node_client/udp_drops.hpp"

#include <array>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "base/plain_text.hpp"
#include "text/text_codec.hpp"

namespace memberlist::tools {

namespace {

// The address as the kernel prints it: words of four bytes in the byte order of this machine.
std::string kernel_text(BytesView ip, std::uint16_t port) {
    std::string text;
    std::array<char, 9> digits{};
    for (std::size_t at = 0; at < ip.size(); at += 4) {
        std::uint32_t word = 0;
        std::memcpy(&word, ip.data() + at, sizeof word);
        std::snprintf(digits.data(), digits.size(), "%08X", word);
        text += digits.data();
    }
    std::snprintf(digits.data(), digits.size(), ":%04X", port);
    return text + digits.data();
}

}  // namespace

std::optional<std::uint64_t> udp_buffer_drops(const SocketAddress& address, std::istream& table) {
    constexpr std::array<std::uint8_t, 16> any{};
    const BytesView mapped = address.ip.mapped_bytes();
    std::vector<std::string> wanted{kernel_text(mapped, address.port), kernel_text(any, address.port)};
    if (address.ip.is_v4()) {
        wanted.push_back(kernel_text(mapped.last(4), address.port));
        wanted.push_back(kernel_text(BytesView(any).first(4), address.port));
    }
    std::optional<std::uint64_t> drops;
    for (std::string line; std::getline(table, line);) {
        std::istringstream fields(line);
        std::string number, local, field, last;
        fields >> number >> local;
        while (fields >> field) last = field;
        const auto dropped = parse_number<std::uint64_t>(last);
        for (const std::string& text : wanted) {
            if (local == text && dropped) drops = drops.value_or(0) + *dropped;
        }
    }
    return drops;
}

std::optional<std::uint64_t> udp_buffer_drops(const SocketAddress& address) {
    std::optional<std::uint64_t> drops;
    for (const char* path : {"/proc/self/net/udp", "/proc/self/net/udp6"}) {
        std::ifstream table(path);
        const auto here = udp_buffer_drops(address, table);
        if (here) drops = drops.value_or(0) + *here;
    }
    return drops;
}

}  // namespace memberlist::tools
