#include "agent/events/event_printer.hpp"

#include "captured_output.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

TEST_CASE("a name conflict is printed when it begins, and not each time that it is repeated",
          "[tools][loopback]") {
    NameConflict conflict;
    conflict.existing.name = "b";
    const std::string printed = test::printed_by([&] {
        EventPrinter printer({OutputFormat::json});
        printer.print(conflict, 2);
        conflict.is_repeated = true;
        for (conflict.claims = 2; conflict.claims < 240; ++conflict.claims) printer.print(conflict, 2);
        conflict.is_repeated = false;
        printer.print(conflict, 2);
        CHECK(printer.finish(memberlist::test::patience) == 0);
    });
    CHECK(std::count(printed.begin(), printed.end(), '\n') == 2);
    CHECK_THAT(printed, Catch::Contains(R"("event":"conflict","node":"b",)") &&
                            Catch::Contains(R"("claims":1})") && Catch::EndsWith("\"claims\":240}\n"));
}

TEST_CASE("a join that keeps failing is printed once, and again when it fails for another reason",
          "[tools][loopback]") {
    const auto failed = [](const char* reason) {
        return Event(SeedsTried{.summary = {}, .error = {Errc::join_failed, reason}});
    };
    const std::string printed = test::printed_by([&] {
        EventPrinter printer({OutputFormat::json});
        for (int i = 0; i < 120; ++i) printer.print(failed("no answer"), 1);
        printer.print(failed("Connection refused"), 1);
        CHECK(printer.finish(memberlist::test::patience) == 0);
    });
    CHECK(std::count(printed.begin(), printed.end(), '\n') == 2);
    CHECK_THAT(printed, Catch::Contains("no answer") && Catch::EndsWith("\"Connection refused\"}\n"));
}

}  // namespace memberlist::agent
