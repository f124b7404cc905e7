#include "net/address_template.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <sstream>
#include <tuple>

#include "memberlist/network.hpp"
#include "net/advertise_address.hpp"

namespace memberlist::net {

namespace {

using Addresses = std::vector<HostAddress>;

// Takes the parts of a template from its front, with or without blanks between them.
class TemplateReader {
public:
    explicit TemplateReader(std::string_view text) : rest_(text) { skip(0); }

    bool take(std::string_view word) {
        if (!rest_.starts_with(word)) return false;
        skip(word.size());
        return true;
    }
    std::optional<std::string_view> take_string() {
        if (!rest_.starts_with('"') && !rest_.starts_with('`')) return std::nullopt;
        const std::size_t end = rest_.find(rest_.front(), 1);
        if (end == std::string_view::npos) return std::nullopt;
        const std::string_view text = rest_.substr(1, end - 1);
        skip(end + 1);
        return text;
    }
    bool take_stage(std::string_view function, std::string_view argument) {
        return take("|") && take(function) && take_string() == argument;
    }
    bool take_start() { return take("{{-") || take("{{"); }
    bool take_end() { return (take("-}}") || take("}}")) && rest_.empty(); }

private:
    void skip(std::size_t bytes) {
        rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n", bytes), rest_.size()));
    }

    std::string_view rest_;
};

Error unsupported() {
    return {Errc::invalid_argument,
            R"(this template is not supported; write {{ GetPrivateIP }}, {{ GetInterfaceIP "eth0" }}, )"
            "interface:eth0 or cidr:10.0.0.0/8"};
}

// Linux lists an address with the label "eth0:1" under that name, and Go under "eth0".
std::string_view device_of(std::string_view name) { return name.substr(0, name.find(':')); }

// Go: ifaddrs.go GetPrivateInterfaces.
Addresses private_addresses(Addresses addresses, std::string_view routed) {
    std::erase_if(addresses, [](const HostAddress& any) {
        return !is_special_purpose(any.ip) || !is_forwardable(any.ip);
    });
    std::ranges::stable_sort(addresses, {}, [routed](const HostAddress& any) {
        return std::tuple(device_of(any.interface) != device_of(routed), !any.ip.is_v4(), any.prefix_bits);
    });
    return addresses;
}

// Go: ifaddr.go GetInterfaceIP. Difference: if the interface has only addresses that are not
// forwardable, such as 127.0.0.1, we take one, whereas Go finds nothing.
Result<Addresses> interface_addresses(Addresses addresses, std::string_view name) {
    // Refuse regular expressions. A dot does not count as one, because the names of VLANs have
    // dots.
    if (name.find_first_of(R"(^$*+?|\()[]{})") != std::string_view::npos)
        return Error{Errc::invalid_argument,
                     "GetInterfaceIP takes no pattern here; write the interface's whole name, or "
                     "choose by network, as in cidr:10.0.0.0/8"};
    std::erase_if(addresses, [name](const HostAddress& any) { return device_of(any.interface) != name; });
    std::ranges::stable_sort(addresses, {}, [](const HostAddress& any) {
        return std::tuple(!is_forwardable(any.ip), !any.ip.is_v4(), any.prefix_bits);
    });
    return addresses;
}

Result<Addresses> apply_pipeline(TemplateReader& reader, Addresses addresses) {
    if (!reader.take_stage("include", "network")) return unsupported();
    const auto range = reader.take_string();
    if (!range || !reader.take_stage("attr", "address") || !reader.take_end()) return unsupported();
    const auto network = IpNetwork::parse(*range);
    if (!network) return network.error();
    std::erase_if(addresses, [&](const HostAddress& any) { return !network->contains(any.ip); });
    return addresses;
}

}  // namespace

Result<Addresses> apply_template(std::string_view text, Addresses addresses, const std::string& routed) {
    TemplateReader reader(text);
    if (text.find(R"(\")") != std::string_view::npos)  // as copied from JSON
        return Error{Errc::invalid_argument, "write the template's quotes without backslashes"};
    if (!reader.take_start()) return unsupported();
    if (reader.take("GetAllInterfaces")) return apply_pipeline(reader, std::move(addresses));
    if (reader.take("GetPrivateInterfaces"))
        return apply_pipeline(reader, private_addresses(std::move(addresses), routed));
    if (reader.take("GetInterfaceIP")) {
        const auto name = reader.take_string();
        if (!name || !reader.take_end()) return unsupported();
        return interface_addresses(std::move(addresses), *name);
    }
    if (!reader.take("GetPrivateIP") || !reader.take_end()) return unsupported();
    return private_addresses(std::move(addresses), routed);
}

std::string default_device_in(std::istream& routes) {
    constexpr std::size_t mask_column = 7;
    for (std::string line; std::getline(routes, line);) {
        std::istringstream row(line);
        const std::vector<std::string> columns(std::istream_iterator<std::string>(row), {});
        if (columns.size() > mask_column && columns[mask_column] == "00000000") return columns.front();
    }
    return {};
}

}  // namespace memberlist::net
