// The forms in which callers may write a payload.
#include "memberlist/topic.hpp"
#include "support/catch.hpp"

namespace memberlist::payload_test {
namespace {

// Whether `{0, 5}` compiles, in which the zero would be a null pointer.
template <class Payload>
concept TakesTwoNumbers = requires {
    Payload{0, 5};
};

TEST_CASE("a payload may be a pointer and a size, or two iterators, but never two numbers") {
    const Bytes bytes{1, 2, 3};
    CHECK(to_bytes(BytesOrText{bytes.data(), 2}.bytes) == Bytes{1, 2});
    CHECK(to_bytes(BytesOrText{bytes.begin() + 1, bytes.end()}.bytes) == Bytes{2, 3});
    CHECK_FALSE(TakesTwoNumbers<BytesOrText>);
}

}  // namespace
}  // namespace memberlist::payload_test
