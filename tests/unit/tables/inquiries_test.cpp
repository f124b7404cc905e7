// How the tables of one node share their inquiry about a silent member.
#include "tables/inquiries.hpp"

#include "support/catch.hpp"

namespace memberlist::tables::inquiries_test {
namespace {

using namespace std::chrono_literals;

struct OtherTable : MemberKnowledge {
    bool ignores_requests(const std::string& /*member*/) const override { return was_ignored; }
    void note_requests_ignored(const std::string& /*member*/) override { was_ignored = true; }
    bool is_under_inquiry(const std::string& /*member*/) const override { return is_inquiring; }

    bool is_inquiring = true;
    bool was_ignored = false;
};

TEST_CASE("a table waits for another table's inquiry, and goes on when that ends") {
    OtherTable other;
    Context context{"us", {}, {50ms, 1s, 1'500ms, 30s}, 1'000, Rng(1), &other};
    Partners partners{context};
    Inquiries inquiries{context, partners};
    partners.add(FromTheStart{}, "silent");
    REQUIRE(partners.take_due(TimePoint(1h), {}).size() == 1);
    inquiries.on_asked(TimePoint(1h), "silent");
    inquiries.send_due(inquiries.next_deadline());
    REQUIRE(context.out.sends.empty());
    const TimePoint next_look = inquiries.next_deadline();

    SECTION("until then, it looks again in each round") {
        inquiries.send_due(next_look);
        CHECK(inquiries.next_deadline() == next_look + context.timing.round);
        CHECK(context.out.sends.empty());
    }
    SECTION("it adopts a result without a ping of its own") {
        other.is_inquiring = false;
        other.was_ignored = true;
        inquiries.send_due(next_look);
        CHECK_FALSE(partners.is_in_doubt("silent"));
        CHECK(context.out.sends.empty());
    }
    SECTION("without a result, it inquires itself") {
        other.is_inquiring = false;
        inquiries.send_due(next_look);
        CHECK(inquiries.is_open("silent"));
        CHECK_FALSE(context.out.sends.empty());
    }
}

}  // namespace
}  // namespace memberlist::tables::inquiries_test
