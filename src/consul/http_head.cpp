#include "consul/http_head.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/assert.hpp"
#include "base/plain_text.hpp"
#include "consul/failover.hpp"

namespace memberlist::consul {

namespace {

constexpr std::string_view protocol_name = "HTTP/";
// A stored field takes far more memory than its line, hence a limit. Ordinary answers have a dozen
// fields.
constexpr std::size_t fields_kept_max = 10'000;

}  // namespace

Error not_http() { return {Errc::malformed_message, "the answer is not HTTP"}; }

std::string HttpHead::field(const std::string& name) const {
    const auto found = fields.find(name);
    return found == fields.end() ? "" : found->second;
}

Result<void> HeadReader::feed(std::string_view& text) {
    while (!is_done() && !text.empty()) {
        const std::size_t end = text.find('\n');
        line_ += text.substr(0, end);
        text.remove_prefix(end == text.npos ? text.size() : end + 1);
        // The start of the status line is checked at once, because a server that does not speak
        // HTTP may never end the line.
        if (expected_ == Expected::status_line &&
            !protocol_name.starts_with(std::string_view(line_).substr(0, protocol_name.size())))
            return not_http();
        if (end == text.npos) break;
        std::string line = std::exchange(line_, {});
        if (line.ends_with('\r')) line.pop_back();
        if (expected_ == Expected::fields) {
            on_field_line(line);
        } else if (auto read = on_status_line(line); !read) {
            return read;
        }
    }
    return {};
}

Result<void> HeadReader::on_status_line(std::string_view line) {
    const std::string_view version = line.substr(0, line.find(' '));
    const std::string_view rest = trimmed(line.substr(version.size()));
    const std::string_view code = rest.substr(0, rest.find(' '));
    head_ = {};
    head_.is_version_1_0 = version == "HTTP/1.0";
    std::from_chars(code.data(), code.data() + code.size(), head_.status);
    if (code.size() != 3 || head_.status < 100) return not_http();
    expected_ = Expected::fields;
    return {};
}

void HeadReader::on_field_line(std::string_view line) {
    MEMBERLIST_ASSERT(head_.status >= 100);
    if (line.empty()) {
        const bool is_interim = head_.status < 200;
        expected_ = is_interim ? Expected::status_line : Expected::nothing;
        return;
    }
    const std::size_t colon = line.find(':');
    if (colon == line.npos || head_.fields.size() == fields_kept_max) return;
    head_.fields.emplace(in_lower_case(line.substr(0, colon)), trimmed(line.substr(colon + 1)));
}

}  // namespace memberlist::consul
