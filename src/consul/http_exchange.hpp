// One HTTP request and its answer on a link. HttpConnection is the blocking form.
#pragma once

#include "consul/http_connection.hpp"
#include "transports/link.hpp"

namespace memberlist::consul {

// Fails with `timed_out` if the answer takes longer than `timeout`. If there is an `on_part`, it
// gets the body as that arrives.
asio::awaitable<Result<HttpAnswer>> converse(transports::Link& link, const std::string& request,
                                             Duration timeout, AnswerReader& reader, const OnPart& on_part);

}  // namespace memberlist::consul
