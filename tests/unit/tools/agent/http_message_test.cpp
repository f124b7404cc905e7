#include "agent/http/http_message.hpp"

#include "consul/http_text.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE("the path and the parameters of a target are decoded", "[tools]") {
    HttpRequest request;
    request.decode_target("/v1/%6dembers?name=a%2Fb+c&empty&=x&odd=100%&name=d");
    CHECK(request.path == "/v1/members");
    CHECK(request.parameters.size() == 4);
    CHECK(request.parameter("name") == "a/b c");
    CHECK(request.parameter("empty").empty());
    CHECK(request.parameter("odd") == "100%");
}

TEST_CASE("every byte survives in a parameter", "[tools]") {
    std::string text;
    for (int byte = 0; byte < 256; ++byte) text += static_cast<char>(byte);
    HttpRequest request;
    request.decode_target("/?all=" + consul::url_encoded(text));
    CHECK(request.parameter("all") == text);
}

TEST_CASE("fields are found in any case", "[tools]") {
    const HttpRequest request{.fields = {{"HOST", "a"}, {"Origin", "b"}, {"origin", "c"}}};
    CHECK(request.field("host") == "a");
    CHECK(request.only_field("Host") == "a");
    CHECK(request.field("Origin") == "b");
    CHECK(request.only_field("Origin").empty());
    CHECK(request.field("Range").empty());
}

}  // namespace memberlist::agent
