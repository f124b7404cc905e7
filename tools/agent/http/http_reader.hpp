// Reads HTTP messages, from wherever their bytes come. Boost.Beast parses them; only the .cpp file
// includes its large headers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/http/http_message.hpp"
#include "base/function_ref.hpp"

namespace memberlist::agent {

// Appends the next bytes of a message to `text`. Returns false if there are none.
using ReceiveHttp = std::function<bool(std::string& text)>;

template <bool is_request>
class MessageReader;

class RequestReader {
public:
    explicit RequestReader(ReceiveHttp receive);
    ~RequestReader();
    RequestReader(const RequestReader&) = delete;
    RequestReader& operator=(const RequestReader&) = delete;

    // Reads the request up to its body. It has a fault if it is malformed, if its target is longer
    // than 8 KiB, or if it has more than 32 KiB before its body. nullopt: it ends earlier.
    std::optional<HttpRequest> read_head();
    // Whether nothing of the request is missing.
    bool is_complete() const;
    // Whether a body is still to come, and not known to be too large.
    bool wants_body() const;
    // Reads the body, if there is one. Returns 200, or the status of HTTP that says what is wrong:
    // 413 if it has more than 1 MiB.
    int read_body(std::string& body);

private:
    const std::unique_ptr<MessageReader<true>> message_;
};

// Reads an answer, and passes its body to `on_part` as it arrives. Returns the status of HTTP.
// nullopt: the answer is malformed or ends too early, or `on_part` has returned false.
std::optional<int> read_answer(ReceiveHttp receive, FunctionRef<bool(std::string_view part)> on_part);

}  // namespace memberlist::agent
