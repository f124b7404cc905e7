#include "core/state/description.hpp"

#include <optional>

#include "support/catch.hpp"

using namespace memberlist;
using core::Description;
using core::DescriptionPool;

namespace {

const SocketAddress address{.ip = *IpAddress::parse("10.0.0.1"), .port = 7946};

}  // namespace

TEST_CASE("a description holds its own copy of what it describes, shared by its copies") {
    std::string name = "a name too long to be stored in place";
    Bytes meta = to_bytes(as_bytes("metadata"));
    const Description first({name, address, BytesView(meta), {.protocol = 3}});
    name.assign(name.size(), 'x');
    meta.assign(meta.size(), 0);

    Description copy = Description({.name = "other"});
    copy = first;
    CHECK(copy.name() == "a name too long to be stored in place");
    CHECK(copy.address() == address);
    CHECK(as_text(copy.meta()) == "metadata");
    CHECK(copy.versions().protocol == 3);
    CHECK(copy.name().data() == first.name().data());
}

TEST_CASE("a description tells nil metadata from empty metadata, and one form of an address from the other") {
    const Description nil({.name = "a", .address = address});
    CHECK(nil.wire_meta().is_nil);
    CHECK(nil.says({.name = "a", .address = address}));
    CHECK_FALSE(nil.says({.name = "a", .address = address, .meta = BytesView{}}));

    SocketAddress mapped = address;
    mapped.ip = *IpAddress::from_bytes(address.ip.mapped_bytes());
    REQUIRE(mapped == address);
    CHECK_FALSE(nil.says({.name = "a", .address = mapped}));
}

TEST_CASE("while a pool exists, equal descriptions share their memory, and they outlive it") {
    std::optional<DescriptionPool> pool(std::in_place);
    const Description first({.name = "a", .address = address});
    const Description equal({.name = "a", .address = address});
    const Description newer({.name = "a", .address = address, .meta = BytesView{}});
    CHECK(equal.name().data() == first.name().data());
    CHECK(newer.name().data() != first.name().data());
    pool.reset();
    const Description later({.name = "a", .address = address, .meta = BytesView{}});
    CHECK(later.name().data() != newer.name().data());
    CHECK(first.name() == "a");
}
