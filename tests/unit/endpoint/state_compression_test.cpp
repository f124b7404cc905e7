#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::state_compression_test {
namespace {

struct FixedState : Delegate {
    Bytes local_state(bool) override { return state; }
    Bytes state = Bytes(100'000);
};

TEST_CASE("a push/pull is compressed unless the application's state cannot shrink", "[endpoint]") {
    const bool is_noise = GENERATE(false, true);
    FixedState delegate;
    Rng rng(1);
    for (std::uint8_t& byte : delegate.state) byte = static_cast<std::uint8_t>(rng.below(is_noise ? 256 : 4));
    core::Questions questions;
    questions.delegate = &delegate;
    EndpointBench node({}, 0s, questions);
    Bytes request;
    wire::encode_push_pull_header(false, 0, 0, request);
    node.receive(node.accept("10.0.0.2:5000").value(), request);
    const auto type = static_cast<wire::MessageType>(node.asked<endpoint::WriteStream>().at(0).data.at(0));
    CHECK(type == (is_noise ? wire::MessageType::push_pull : wire::MessageType::compress));
}

}  // namespace
}  // namespace memberlist::test::state_compression_test
