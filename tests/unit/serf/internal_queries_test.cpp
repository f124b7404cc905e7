// Our answers to Serf's own queries when they cannot be fulfilled.
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

namespace memberlist::serf::internal_queries_test {

Bytes answer_to(std::string_view query, BytesView payload, std::shared_ptr<Keyring> keyring = nullptr) {
    CoreConfig config;
    config.keyring = std::move(keyring);
    Fixture f(config);
    const Bytes address{10, 0, 0, 1};
    f.receive(MessageType::query, QueryMessage{.time = 5,
                                               .address = BytesView(address),
                                               .port = 9,
                                               .source = "a",
                                               .filters = {},
                                               .name = query,
                                               .payload = payload});
    const SendMessage answer = f.sent().at(0);
    return to_bytes(decode_body<QueryResponse>(BytesView(answer.message).subspan(1)).value().payload.bytes);
}

Bytes key_request_of(std::size_t bytes, MessageType type = MessageType::key_request) {
    const Bytes key(bytes, 2);
    return encode_message(type, KeyRequest{.key = BytesView(key)});
}

TEST_CASE("an impossible change of keys is refused in Go's words") {
    const auto keyring = Keyring::create(Bytes(16, 1)).value();
    CHECK(answer_to(query_install_key, key_request_of(5), keyring) ==
          key_response(false, "key size must be 16, 24 or 32 bytes"));
    CHECK(answer_to(query_use_key, key_request_of(16), keyring) ==
          key_response(false, "requested key is not in the keyring"));
    CHECK(answer_to(query_install_key, key_request_of(16)) ==
          key_response(false, "No keyring to modify (encryption not enabled)"));
    CHECK(answer_to(query_install_key, key_request_of(16, MessageType::relay), keyring) ==
          key_response(false, ""));
    CHECK(keyring->keys().size() == 1);
}

TEST_CASE("a node that does not save its keys adds one field to Go's confirmation of a new key") {
    const auto keyring = Keyring::create(Bytes(16, 1)).value();
    const Bytes installed = answer_to(query_install_key, key_request_of(16), keyring);
    CHECK(as_text(installed).ends_with("\xa6Result\xc3\xa7Unsaved\xc3"));
    CHECK(answer_to(query_use_key, key_request_of(16), keyring) == key_response(true, ""));
    CHECK(as_text(key_response(true, "")).ends_with("\xa6Result\xc3"));
}

TEST_CASE("the vote on the name of an unknown member is nil") {
    CHECK(answer_to(query_conflict, as_bytes("nobody")) == Bytes{6, 0xc0});
}

}  // namespace memberlist::serf::internal_queries_test
