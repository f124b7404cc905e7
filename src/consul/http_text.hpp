// Requests and answers of HTTP/1.1 as bytes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::consul {

// A PUT if it has a body, and otherwise a GET.
struct HttpRequest {
    std::string target;
    std::string body = {};
};

struct HttpAnswer {
    unsigned status = 0;
    std::string body = {};
};

using HttpFields = std::map<std::string, std::string>;

std::string encode_request(const HttpRequest& request, const HttpFields& fields);

// Reads one answer of at most 4 MiB.
class AnswerReader {
public:
    AnswerReader();
    ~AnswerReader();
    AnswerReader(const AnswerReader&) = delete;
    AnswerReader& operator=(const AnswerReader&) = delete;

    // No bytes mean that the stream has ended. Returns nullopt while more is needed.
    Result<std::optional<HttpAnswer>> feed(BytesView bytes);

private:
    struct Parser;
    const std::unique_ptr<Parser> parser_;
    std::string unread_;
    std::size_t fed_bytes_ = 0;
};

}  // namespace memberlist::consul
