// Resuming TLS sessions with a server that sends tickets, as Go's does.
#include "transports/tls_contexts.hpp"
#include "unit/transports/test_nodes.hpp"

namespace memberlist::transports::tls_sessions_test {
namespace {

using Time = std::chrono::steady_clock::time_point;
using Connection = std::unique_ptr<SSL, decltype(&SSL_free)>;

void shake_hands_in_memory(const Connection& dialed, const Connection& accepted) {
    BIO* near_end = nullptr;
    BIO* far_end = nullptr;
    REQUIRE(BIO_new_bio_pair(&near_end, 0, &far_end, 0) == 1);
    SSL_set_bio(dialed.get(), near_end, near_end);
    SSL_set_bio(accepted.get(), far_end, far_end);
    for (int flight = 0; flight < 3; ++flight) {
        SSL_connect(dialed.get());
        SSL_accept(accepted.get());
    }
    REQUIRE(SSL_is_init_finished(dialed.get()) == 1);
}

bool resumes(const TlsContexts& client, SSL* server, const SocketAddress& at, Time now) {
    const Connection dialed(client.new_connection(&at.ip), SSL_free);
    const Connection accepted(server, SSL_free);
    client.offer_session(*dialed, at, now);
    shake_hands_in_memory(dialed, accepted);
    char ignored = 0;
    CHECK(SSL_read(dialed.get(), &ignored, 1) < 0);       // takes the tickets
    SSL_set_shutdown(accepted.get(), SSL_SENT_SHUTDOWN);  // as Link does
    client.keep_session(*dialed, at, now);
    return SSL_session_reused(dialed.get()) == 1;
}

TEST_CASE("a TLS session is resumed with the same server, for a while, and until a reload") {
    const Authority ours;
    const TlsOptions identity = ours.issue("server");
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> server(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    REQUIRE(SSL_CTX_use_certificate_chain_file(server.get(), identity.certificate_file.c_str()) == 1);
    REQUIRE(SSL_CTX_use_PrivateKey_file(server.get(), identity.key_file.c_str(), SSL_FILETYPE_PEM) == 1);
    const auto tls = Tls::create(ours.issue("client")).value();
    const auto dial = [&](const char* address, Duration time) {
        return resumes(TlsContexts::of(*tls), SSL_new(server.get()), SocketAddress::parse(address).value(),
                       Time(time));
    };
    using namespace std::chrono_literals;
    CHECK_FALSE(dial("127.0.0.1:1", 0min));
    CHECK(dial("127.0.0.1:1", 1min));
    CHECK(dial("127.0.0.1:1", 9min));
    CHECK_FALSE(dial("127.0.0.1:2", 9min));
    CHECK_FALSE(dial("127.0.0.1:1", 10min));
    CHECK(dial("127.0.0.1:1", 11min));
    REQUIRE(tls->reload());
    CHECK_FALSE(dial("127.0.0.1:1", 11min));
}

TEST_CASE("our server resumes a client's session, but not after it has reloaded its files") {
    const Authority ours;
    const auto server = Tls::create(ours.issue("server")).value();
    const auto client = Tls::create(ours.issue("client")).value();
    const auto dial = [&] {
        return resumes(TlsContexts::of(*client), TlsContexts::of(*server).new_connection(nullptr),
                       SocketAddress::parse("127.0.0.1:1").value(), Time());
    };
    CHECK_FALSE(dial());
    CHECK(dial());
    CHECK(dial());
    REQUIRE(server->reload());
    CHECK_FALSE(dial());
    CHECK_FALSE(dial());  // this one gets a new ticket
    CHECK(dial());
}

TEST_CASE("our server leaves nothing unread with a client that has not asked for a ticket") {
    const Authority ours;
    const auto server = Tls::create(ours.issue("server")).value();
    const TlsOptions identity = ours.issue("client");
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> client(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    REQUIRE(SSL_CTX_use_certificate_chain_file(client.get(), identity.certificate_file.c_str()) == 1);
    REQUIRE(SSL_CTX_use_PrivateKey_file(client.get(), identity.key_file.c_str(), SSL_FILETYPE_PEM) == 1);
    const Connection dialed(SSL_new(client.get()), SSL_free);
    const Connection accepted(TlsContexts::of(*server).new_connection(nullptr), SSL_free);
    shake_hands_in_memory(dialed, accepted);
    REQUIRE(SSL_is_init_finished(accepted.get()) == 1);
    CHECK(BIO_ctrl_pending(SSL_get_rbio(dialed.get())) == 0);
}

}  // namespace
}  // namespace memberlist::transports::tls_sessions_test
