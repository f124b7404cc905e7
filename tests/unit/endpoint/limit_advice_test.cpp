// A join whose answer exceeds a limit advises raising `limits.state_bytes` only where that helps.
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"

namespace memberlist::endpoint::limit_advice_test {

// The error text of a join whose seed sends these bytes.
std::string failure_after(const Bytes& answer, const EndpointConfig& config = {}) {
    test::EndpointBench node(config);
    node.endpoint.begin(node.now, OpId{1}, Join{{"10.0.0.2"}}, node.out);
    const StreamId stream = node.asked<Connect>().at(0).id;
    node.endpoint.on_stream_connected(node.now, stream, node.out);
    node.receive(stream, answer);
    return node.asked<Finish>().at(0).join.failures().at(0).error.message();
}

TEST_CASE("a join whose answer has too much user state advises raising limits.state_bytes") {
    CHECK(failure_after(to_bytes("\x06\x81\xacUserStateLen\xd2\x01\xc9\xc3\x80")) ==
          "user state length (30000000) exceeds limit; if the cluster's state is that large, raise "
          "limits.state_bytes");
}

TEST_CASE("a join whose answer has too many nodes does not advise raising limits.state_bytes") {
    CHECK(failure_after(to_bytes("\x06\x81\xa5Nodes\xd2\x7f\xff\xff\xff")) ==
          "number of nodes in header (2147483647) exceeds limit");
    const std::string empty_nodes(1'025, '\x80');
    CHECK(failure_after(to_bytes("\x06\x81\xa5Nodes\xcd\x04\x01" + empty_nodes)) ==
          "number of nodes in header (1025) exceeds what its bytes can hold");
}

TEST_CASE("a join whose encrypted answer is too large does not advise raising limits.state_bytes") {
    EndpointConfig config;
    config.frame.keyring = *Keyring::create(Bytes(16, 1));
    CHECK(failure_after({0x0a, 0x01, 0x40, 0x00, 0x01}, config) ==
          "remote node state is larger than limit (20971521)");
}

}  // namespace memberlist::endpoint::limit_advice_test
