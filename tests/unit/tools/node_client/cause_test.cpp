// Which cause the tools conclude from which evidence.
#include "node_client/cause.hpp"

#include "memberlist/error.hpp"
#include "node_client/cause_text.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

TEST_CASE("one try over TCP tells apart why packets get no answer", "[tools][doctor]") {
    const auto cause = [](std::error_code failure, bool was_connected) {
        return cause_of({.stream = stream_answer(failure, was_connected),
                         .stream_failure = failure,
                         .answers_packets = false});
    };
    CHECK(cause(Errc::decrypt_failed, true) == Cause::wrong_key);
    CHECK(cause(Errc::not_decryptable, true) == Cause::missing_key);
    CHECK(cause(Errc::not_encrypted, true) == Cause::sends_plaintext);
    CHECK(cause(Errc::stream_closed, true) == Cause::wrong_label);
    CHECK(cause(Errc::unknown_message_type, true) == Cause::other_program);
    CHECK(cause(Errc::timed_out, true) == Cause::stuck);
    CHECK(cause(Errc::timed_out, false) == Cause::silence);
    CHECK(cause(make_error_code(std::errc::connection_refused), false) == Cause::closed_port);
    CHECK(cause(make_error_code(std::errc::network_unreachable), false) == Cause::no_route);
    CHECK(cause(make_error_code(std::errc::host_unreachable), false) == Cause::silence);
}

TEST_CASE("a remedy that works overrules the look of another key", "[tools][doctor]") {
    CHECK(cause_of({.stream = StreamAnswer::other_key, .remedy = Remedy::key_as_text}) == Cause::key_is_text);
    CHECK(cause_of({.stream = StreamAnswer::other_key, .remedy = Remedy::no_label}) == Cause::needless_label);
}

TEST_CASE("a hexadecimal key is blamed only if the node has a key", "[tools][doctor]") {
    const auto cause = [](std::error_code failure) {
        return cause_of(
            {.stream = StreamAnswer::other_key, .stream_failure = failure, .remedy = Remedy::convert_key});
    };
    CHECK(cause(Errc::not_encrypted) == Cause::sends_plaintext);
    const Explanation explanation = explain_cause(cause(Errc::decrypt_failed), "10.0.0.1:7946", "");
    CHECK_THAT(explanation.problem, Catch::Contains("does not share our key"));
    CHECK_THAT(explanation.advice, Catch::Contains("hexadecimal") && Catch::Contains("xxd -r -p | base64"));
}

TEST_CASE("the advice names the usual gossip ports, and the MTU if no answer comes", "[tools][doctor]") {
    CHECK_THAT(explain_cause(Cause::wrong_label, "10.0.0.1:8300", "").advice, Catch::Contains("port 8301"));
    const auto advice = [](Cause cause) { return explain_cause(cause, "10.0.0.1:7946", "").advice; };
    CHECK_THAT(advice(Cause::closed_port), Catch::Contains("Nomad on 4648"));
    CHECK_THAT(advice(Cause::other_program), Catch::Contains("Nomad 4648"));
    CHECK_THAT(advice(Cause::stuck), Catch::Contains("MTU"));
    CHECK_THAT(advice(Cause::tcp_unanswered), Catch::Contains("MTU"));
    CHECK_THAT(advice(Cause::tcp_blocked), !Catch::Contains("MTU"));
}

TEST_CASE("UDP is blamed only if it was tried", "[tools][doctor]") {
    CHECK(cause_of({.stream = StreamAnswer::understood}) == Cause::none);
    CHECK(cause_of({.stream = StreamAnswer::understood, .answers_packets = false}) == Cause::udp_blocked);
}

TEST_CASE("an odd address is blamed only if the members miss the node there", "[tools][doctor]") {
    Evidence evidence{.stream = StreamAnswer::understood, .answers_packets = true};
    evidence.*GENERATE(&Evidence::is_on_other_network, &Evidence::is_alone_on_loopback) = true;
    CHECK(cause_of(evidence) == Cause::none);
    evidence.answers_members = true;
    CHECK(cause_of(evidence) == Cause::none);
    evidence.answers_members = false;
    CHECK(is_wrong_address(cause_of(evidence)));
}

TEST_CASE("a node that sends plain text is not said to lack the key", "[tools][doctor]") {
    const auto explanation = [](Remedy remedy) {
        const Evidence evidence{
            .stream = StreamAnswer::other_key, .stream_failure = Errc::not_encrypted, .remedy = remedy};
        return explain_cause(cause_of(evidence), "10.0.0.1:7946", "");
    };
    CHECK(explanation(Remedy::none).problem ==
          "The node at 10.0.0.1:7946 sends plain text, whereas we have a key.");
    CHECK(explanation(Remedy::accept_plaintext).problem ==
          "The node at 10.0.0.1:7946 has our key, but sends plain text.");
    for (const Remedy remedy : {Remedy::none, Remedy::accept_plaintext})
        CHECK_THAT(explanation(remedy).advice, Catch::Contains("right while a key is being introduced"));
}

}  // namespace
}  // namespace memberlist::tools
