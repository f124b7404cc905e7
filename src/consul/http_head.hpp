// HeadReader: reads the status line and the fields of an answer of HTTP/1, as leniently as Go's
// client does (net/http ReadResponse).
//
// Beast's parser refuses what simple servers send and Consul's checks pass: bare line feeds, a
// status without a reason, and fields of any length. The caller limits the bytes. Not thread-safe.
//
// The reader expects a status line, then fields, and then nothing. An interim answer starts it
// over. What always holds: fields are read only after a valid status line.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist::consul {

struct HttpHead {
    bool is_version_1_0 = false;
    unsigned status = 0;
    /// The header fields by lower-case name. Of a repeated field, only the first value is kept.
    std::map<std::string, std::string> fields;

    // Returns the value of a header field, or an empty text if there is no such field.
    std::string field(const std::string& name) const;
};

class HeadReader {
public:
    // Takes the bytes of the head from the front of `text`. Skips interim answers, such as 103.
    // Error: `malformed_message`.
    Result<void> feed(std::string_view& text);
    bool is_done() const { return expected_ == Expected::nothing; }
    const HttpHead& head() const { return head_; }

private:
    enum class Expected : std::uint8_t { status_line, fields, nothing };

    Result<void> on_status_line(std::string_view line);
    void on_field_line(std::string_view line);

    Expected expected_ = Expected::status_line;
    std::string line_;  // the part of the current line that has arrived
    HttpHead head_;
};

Error not_http();

}  // namespace memberlist::consul
