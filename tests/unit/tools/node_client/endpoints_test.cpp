// How the tools report a node whose address cannot be resolved.
#include "node_client/endpoints.hpp"

#include "support/catch.hpp"

namespace memberlist::tools::endpoints_test {

TEST_CASE("the tools give the reason for a failed lookup without the node's advice", "[tools]") {
    // An unknown zone fails without a query to a name server.
    const auto found = resolve_nodes("[fe80::1%nosuchlink]", 7946);
    REQUIRE_FALSE(found);
    CHECK_THAT(found.error().detail,
               Catch::StartsWith("cannot resolve 'fe80::1%nosuchlink': name lookup failed: ") &&
                   !Catch::Contains(";"));
}

}  // namespace memberlist::tools::endpoints_test
