// Requests and answers of HTTP/1.1 as bytes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::consul {

// A PUT if it has a body, and otherwise a GET.
struct HttpRequest {
    std::string target;
    std::string body = {};
    Duration blocks_for{};  ///< How long the server may hold back its answer on purpose.
};

struct HttpAnswer {
    unsigned status = 0;
    std::string body = {};
    std::optional<std::uint64_t> index = {};  ///< X-Consul-Index.
    /// Consul 1.11 and later say if the token hides some results.
    bool is_filtered = false;
    std::string location = {};  ///< Where a redirect leads.
};

// The status and the start of the body, for an error.
std::string status_text(const HttpAnswer& answer);

using HttpFields = std::map<std::string, std::string>;

std::string encode_request(const HttpRequest& request, const HttpFields& fields);

// Reads one answer.
class AnswerReader {
public:
    explicit AnswerReader(std::size_t bytes_max);
    ~AnswerReader();
    AnswerReader(const AnswerReader&) = delete;
    AnswerReader& operator=(const AnswerReader&) = delete;

    // No bytes mean that the stream has ended. Returns nullopt while more is needed.
    Result<std::optional<HttpAnswer>> feed(BytesView bytes);
    // After the answer: whether its connection can carry another request.
    bool can_take_another() const;

private:
    struct Parser;
    const std::unique_ptr<Parser> parser_;
    const std::size_t bytes_max_;
    std::string unread_;
    std::size_t fed_bytes_ = 0;
};

}  // namespace memberlist::consul
