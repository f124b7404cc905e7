// Encodes HTTP/1.1 requests into bytes, and parses the bytes of the answers, with Beast and zlib.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::consul {

// A request to Consul. It is a PUT if it has a body, and otherwise a GET.
struct HttpRequest {
    std::string target;
    std::string body = {};
    Duration blocks_for{};  ///< How long the server may hold back its answer on purpose.
    /// How long each server may take beyond `blocks_for`. Consul itself waits 7 s for a leader.
    Duration timeout = std::chrono::seconds(15);
    /// Whether to try other servers if the one that we asked seems to have no leader.
    bool seeks_leader = true;
};

struct HttpAnswer {
    unsigned status = 0;
    std::string body = {};
    std::optional<std::uint64_t> index = {};  ///< The header X-Consul-Index.
    /// Whether the token's ACLs hide some results. Only Consul 1.11 and later report this.
    bool is_filtered = false;
    std::string location = {};   ///< Where a redirect leads.
    Duration since_leader{};     ///< The header X-Consul-LastContact.
    bool is_compressed = false;  ///< The body is gzip.
    bool is_copy = false;        ///< X-Consul-Effective-Consistency is "stale".
    bool lacks_leader = false;   ///< X-Consul-KnownLeader is "false".
    /// X-Consul-Default-ACL-Policy is "deny". Only Consul 1.9 and later report this.
    bool denies_by_default = false;
    bool is_anonymous = false;  ///< Our request had no token. ApiClient sets this.
};

// Whether the error may come from a server without a leader, which holds a request for a while, and
// then answers 500.
bool may_lack_leader(const Error& error);

// Returns the answer with its body inflated, if it was gzip. Errors: `limit_exceeded` if the body
// grows beyond `bytes_max`, and `malformed_message`.
Result<HttpAnswer> decompressed(HttpAnswer answer, std::size_t bytes_max);

// The status and the start of the body, for an error.
std::string status_text(const HttpAnswer& answer);

using HttpFields = std::map<std::string, std::string>;

// Escapes everything that has a meaning in a URL.
std::string url_encoded(std::string_view text);

std::string encode_request(std::string_view method, const std::string& target, const HttpFields& fields,
                           const std::string& body = {});

// Reads one answer of at most `bytes_max`, which includes the interim answers before it.
class AnswerReader {
public:
    explicit AnswerReader(std::size_t bytes_max);
    ~AnswerReader();
    AnswerReader(const AnswerReader&) = delete;
    AnswerReader& operator=(const AnswerReader&) = delete;

    // Takes the next bytes of the answer; empty `bytes` mean that the stream has ended. Returns
    // nullopt while more bytes are needed.
    Result<std::optional<HttpAnswer>> feed(BytesView bytes);
    // After the answer: whether its connection can carry another request.
    bool can_take_another() const;
    // The answer without its body, once its head has come.
    const std::optional<HttpAnswer>& head() const { return head_; }
    // Removes the part of the body that has come, for a caller that does not wait for the end.
    std::string take_body();

private:
    struct Parser;

    Result<void> feed_head(std::string_view& text);
    Result<void> on_line(std::string_view line);

    std::unique_ptr<Parser> parser_;
    const std::size_t bytes_max_;
    std::optional<HttpAnswer> head_;
    std::string line_;    // the part of the head's current line that has come
    std::string unread_;  // by the parser
    std::size_t fed_bytes_ = 0;
};

}  // namespace memberlist::consul
