#include "core/state/send_order.hpp"

#include <algorithm>
#include <optional>

#include "base/rng.hpp"
#include "support/catch.hpp"

using namespace memberlist;
using namespace memberlist::core;

namespace {

// What SendOrder must agree with.
class SortedPlaces {
public:
    void insert(const Place& place) { places_.insert(from(place), place); }
    void erase(const Place& place) { places_.erase(from(place)); }
    std::optional<std::uint64_t> find(const Place& wanted) {
        const auto found = from(wanted);
        return found == places_.end() ? std::nullopt : std::optional(found->id);
    }
    const std::vector<Place>& all() const { return places_; }

private:
    std::vector<Place>::iterator from(const Place& place) {
        return std::partition_point(places_.begin(), places_.end(),
                                    [&](const Place& other) { return other.is_before(place); });
    }
    std::vector<Place> places_;
};

}  // namespace

TEST_CASE("the send order agrees with a sorted list through random changes") {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Rng rng(seed);
        SendOrder order;
        SortedPlaces expected;
        const auto random_place = [&](std::uint64_t id) {
            return Place{.tier = static_cast<std::uint32_t>(rng.below(4)),
                         .size = static_cast<std::uint32_t>(rng.below(seed * 5)),
                         .id = id,
                         .item = static_cast<std::uint32_t>(id)};
        };
        for (std::uint64_t step = 1; step <= 10'000; ++step) {
            // Grows first, then shrinks.
            if (rng.below(10) < (step < 5'000 ? 8U : 2U)) {
                const Place place = random_place(step);
                order.insert(place);
                expected.insert(place);
            } else if (order.size() > 0) {
                const Place place = expected.all()[rng.below(order.size())];
                order.erase(place);
                expected.erase(place);
            }
            REQUIRE(order.size() == expected.all().size());
            const Place wanted = random_place(rng.below(step));
            const Place* const found = order.find(wanted);
            REQUIRE((found != nullptr ? std::optional(found->id) : std::nullopt) == expected.find(wanted));
            if (order.size() > 0) REQUIRE(order.last().id == expected.all().back().id);
        }
    }
}

// As packets do: they take out many places in a row and put them back together, after most others.
TEST_CASE("places that are taken out and put back in a row stay in the order of a sorted list", "[long]") {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        Rng rng(seed);
        SendOrder order;
        SortedPlaces expected;
        std::uint64_t id = 0;
        const auto add = [&](std::size_t count) {
            for (std::size_t i = 0; i < count; ++i) {
                const Place place{
                    .tier = 0, .size = static_cast<std::uint32_t>(rng.below(3)), .id = ++id, .item = 0};
                order.insert(place);
                expected.insert(place);
            }
        };
        add(2'000);
        for (int packet = 0; packet < 1'500; ++packet) {
            const Place wanted = Place::before_all(0, static_cast<std::uint32_t>(rng.below(3)));
            std::vector<Place> taken;
            SendOrder::Position position = order.seek(wanted);
            for (std::uint64_t count = 1 + rng.below(40); count > 0; --count) {
                if (order.at(position) == nullptr) position = order.seek(wanted);
                if (order.at(position) == nullptr) break;
                taken.push_back(*order.at(position));
                REQUIRE(taken.back().id == expected.find(wanted));
                order.erase(position);
                expected.erase(taken.back());
            }
            for (Place& place : taken) {
                ++place.tier;
                expected.insert(place);
            }
            for (std::span<const Place> rest = taken; !rest.empty();) rest = rest.subspan(order.insert(rest));
            REQUIRE(order.size() == expected.all().size());
            if (rng.below(3) == 0) add(rng.below(10));
        }
        for (const Place& place : expected.all()) {
            REQUIRE(order.find(place)->id == place.id);
            order.erase(place);
        }
        REQUIRE(order.size() == 0);
    }
}

TEST_CASE("a place is found before all others of its tier that are not longer") {
    SendOrder order;
    order.insert({.tier = 1, .size = 20, .id = 1, .item = 7});
    order.insert({.tier = 1, .size = 10, .id = 2, .item = 8});
    order.insert({.tier = 2, .size = 30, .id = 3, .item = 9});
    CHECK(order.find(Place::before_all(0, 100))->item == 7);
    CHECK(order.find(Place::before_all(1, 20))->item == 7);
    CHECK(order.find(Place::before_all(1, 19))->item == 8);
    CHECK(order.find(Place::before_all(1, 9))->item == 9);
    CHECK(order.find(Place::before_all(2, 29)) == nullptr);
}
