#include "core/state/versions.hpp"

#include "support/catch.hpp"

using memberlist::ProtocolVersions;
using memberlist::core::incompatibility;

namespace {

const ProtocolVersions ours{.delegate_min = 2, .delegate_max = 5, .delegate = 4};

// The reason against a node that has our versions except for what `change` does to them.
std::string reason(void (*change)(ProtocolVersions&)) {
    ProtocolVersions theirs = ours;
    change(theirs);
    return incompatibility(theirs, ours).value_or("");
}

}  // namespace

TEST_CASE("nodes are compatible if each understands the versions that the other speaks", "[core][versions]") {
    CHECK_FALSE(incompatibility(ours, ours));
    CHECK(reason([](auto& v) { v.protocol_min = v.protocol_max = 2; }).empty());
    CHECK(reason([](auto& v) { v.protocol = 5; }).empty());
    CHECK(reason([](auto& v) { v.protocol_max = 9; }).empty());
    CHECK(reason([](auto& v) { v.delegate = 2; }).empty());
}

TEST_CASE("a node that speaks a version outside its own range is incompatible", "[core][versions]") {
    CHECK(reason([](auto& v) { v.protocol = 255; }) ==
          "it speaks protocol version 255, outside its own range 1 to 5");
    CHECK(reason([](auto& v) { v.delegate = 0; }) ==
          "it speaks delegate version 0, outside its own range 2 to 5");
}

TEST_CASE("a node that speaks a version that we do not understand is incompatible", "[core][versions]") {
    CHECK(reason([](auto& v) { v.protocol = v.protocol_max = 6; }) ==
          "it speaks protocol version 6, and we understand 1 to 5");
    CHECK(reason([](auto& v) { v.delegate = v.delegate_min = 1; }) ==
          "it speaks delegate version 1, and we understand 2 to 5");
}

TEST_CASE("a node that does not understand the version that we speak is incompatible", "[core][versions]") {
    CHECK(reason([](auto& v) { v.protocol = v.protocol_min = 5; }) ==
          "we speak protocol version 2, and it understands 5 to 5");
    CHECK(reason([](auto& v) { v.delegate = v.delegate_max = 3; }) ==
          "we speak delegate version 4, and it understands 2 to 3");
}

TEST_CASE("only a plain node that meets Serf's versions is led to Serf", "[core][versions]") {
    const ProtocolVersions of_serf{.delegate_min = 2, .delegate_max = 5, .delegate = 4};
    const ProtocolVersions of_another{.delegate_min = 1, .delegate_max = 1, .delegate = 1};
    CHECK_THAT(core::incompatibility(of_serf, {}).value(), Catch::Contains("--serf"));
    CHECK_THAT(core::incompatibility({}, of_serf).value(), !Catch::Contains("--serf"));
    CHECK_THAT(core::incompatibility(of_another, {}).value(), !Catch::Contains("--serf"));
    CHECK_THAT(core::incompatibility(of_serf, of_another).value(), !Catch::Contains("--serf"));
}
