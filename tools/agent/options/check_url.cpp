#include "agent/options/check_url.hpp"

#include <algorithm>
#include <filesystem>

#include "base/plain_text.hpp"
#include "consul/services.hpp"
#include "memberlist/address.hpp"
#include "memberlist/encoding.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

bool is_url_letter(char c) { return c > ' ' && c < 0x7f; }

// Percent-encodes spaces and non-ASCII bytes. Some servers put them into the header Location, and
// Consul's checks follow such redirects.
std::string escaped(std::string_view location) {
    std::string text;
    for (const char c : location) {
        const std::string letter(1, c);
        text += is_url_letter(c) ? letter : '%' + to_hex(as_bytes(letter));
    }
    return text;
}

}  // namespace

Result<CheckUrl> CheckUrl::parse(std::string_view text) {
    const Error bad_url{Errc::invalid_argument,
                        "a URL must be http[s]://HOST[:PORT][/PATH] in ASCII, without a user or blanks"};
    const std::string start = in_lower_case(text.substr(0, 8));
    CheckUrl url;
    url.uses_tls = start == "https://";
    if (!url.uses_tls && !start.starts_with("http://")) return bad_url;
    if (!std::ranges::all_of(text, is_url_letter)) return bad_url;
    text.remove_prefix(text.find('/') + 2);
    text = text.substr(0, text.find('#'));
    url.authority = text.substr(0, text.find_first_of("/?"));
    const auto server = HostPort::parse(url.authority);
    if (!server || server->host.empty() || server->port == 0 || url.authority.find('@') != text.npos)
        return bad_url;
    if (!consul::may_be_host(server->host))
        return Error{Errc::invalid_argument, "a URL's host must be an IP address or a host name"};
    url.host = server->host;
    url.port = server->port.value_or(url.uses_tls ? 443 : 80);
    text.remove_prefix(url.authority.size());
    url.path = text.substr(0, text.find('?'));
    url.query = text.substr(url.path.size());
    if (url.path.empty()) url.path = "/";
    return url;
}

Result<CheckUrl> CheckUrl::follow(const std::string& header) const {
    const std::string location = escaped(header);
    const bool has_scheme = location.find(':') < location.find_first_of("/?#");
    if (has_scheme) return parse(location);
    const std::string scheme = uses_tls ? "https:" : "http:";
    if (location.starts_with("//")) return parse(scheme + location);
    const std::string given = location.substr(0, location.find_first_of("?#"));
    if (given.empty()) return parse(without_query() + (location.starts_with('?') ? location : query));
    const auto merged = (std::filesystem::path(path).remove_filename() / given).lexically_normal();
    return parse(scheme + "//" + authority + merged.generic_string() + location.substr(given.size()));
}

std::string CheckUrl::without_query() const { return (uses_tls ? "https://" : "http://") + authority + path; }

}  // namespace memberlist::agent
