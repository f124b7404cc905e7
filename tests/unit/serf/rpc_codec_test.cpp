// The values of Serf's RPC, as they arrive.
#include "serf/rpc/records.hpp"
#include "support/catch.hpp"

namespace memberlist::serf::rpc {

TEST_CASE("a large table is read in any pieces") {
    std::vector<Member> members(2'000);
    for (std::size_t i = 0; i < members.size(); ++i) {
        members[i].name = "member-" + std::to_string(i);
        members[i].address.ip = IpAddress::from_bytes(Bytes{10, 0, 1, 2}).value();
        members[i].tags = {{"role", "web"}, {"zone", "eu-west-1a"}};
    }
    const Bytes sent = message(7, "", {{"Members", to_value(members)}});
    Reader reader(sent.size());
    std::vector<Value> values;
    for (BytesView rest = sent; !rest.empty();) {
        const BytesView piece = rest.first(std::min<std::size_t>(rest.size(), 1'000));
        rest = rest.subspan(piece.size());
        reader.add(piece);
        for (Value value; reader.next(value) == Errc::ok;) values.push_back(std::move(value));
    }
    REQUIRE(values.size() == 2);
    CHECK(number_of<int>(values[0], "Seq") == 7);
    CHECK(members_of(values[1]) == members);
}

TEST_CASE("values that are too long, too deep or malformed are refused") {
    const auto read = [](const Bytes& bytes) {
        Reader reader(100);
        reader.add(bytes);
        Value value;
        return reader.next(value);
    };
    CHECK(read(Bytes(64, 0x91)) == Errc::truncated);
    CHECK(read(Bytes(65, 0x91)) == Errc::limit_exceeded);  // as deep as it is long
    CHECK(read({0xc1}) == Errc::malformed_message);
    Bytes endless{0xdb, 0xff, 0xff, 0xff, 0xff};  // a text of 4 GiB
    CHECK(read(endless) == Errc::truncated);
    endless.resize(101);
    CHECK(read(endless) == Errc::limit_exceeded);
}

}  // namespace memberlist::serf::rpc
