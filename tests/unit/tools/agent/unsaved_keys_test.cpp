#include "agent/node/unsaved_keys.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE("without a keyring file, each rotation succeeds with one warning", "[tools]") {
    const Bytes first = to_bytes("first");
    const Bytes second = to_bytes("second");
    int warnings = 0;
    UnsavedKeys save({first}, "--encrypt", Logger([&](const LogRecord&) { ++warnings; }, LogLevel::warn));
    CHECK(save({first}));
    CHECK(warnings == 0);
    CHECK(save({first, second}));
    CHECK(save({second, first}));
    CHECK(save({second}));
    CHECK(save({second, first}));
    CHECK(warnings == 1);
    CHECK(save({second, to_bytes("third")}));
    CHECK(warnings == 2);
}

}  // namespace memberlist::agent
