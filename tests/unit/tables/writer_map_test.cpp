#include "tables/writer_map.hpp"

#include <map>

#include "base/rng.hpp"
#include "support/catch.hpp"

namespace memberlist::tables {
namespace {

using MapEntries = std::map<std::string, std::string>;
using MapChanges = std::map<std::string, std::optional<std::string>>;  // nullopt erases

WriterMap changed_by(const WriterMap& map, const MapChanges& changes) {
    Bytes records;
    for (const auto& [key, value] : changes) append_record({map.version() + 1, key, value}, records);
    return map.with(records, map.version() + 1);
}

void check_lookups(const WriterMap& map, const MapEntries& expected, const std::string& key) {
    INFO("key " << key);
    const auto next = expected.lower_bound(key);
    REQUIRE(map.find(key).value_or("none") == (expected.contains(key) ? next->second : "none"));
    std::string_view visited = "none";
    map.visit_from(key, [&](std::string_view first, std::string_view) {
        visited = first;
        return false;
    });
    REQUIRE(visited == (next != expected.end() ? next->first : "none"));
}

TEST_CASE("a writer's map finds what was last written, whether singly or in batches") {
    constexpr std::uint64_t keys = 600;
    Rng rng(5);
    WriterMap map("a", 1);
    MapEntries expected;
    check_lookups(map, expected, "1");
    for (std::size_t step = 1; step <= 400; ++step) {
        MapChanges changes;
        for (std::uint64_t left = step % 2 == 0 ? 1 : rng.below(40); left > 0; --left) {
            const std::string key = std::to_string(rng.below(keys));
            // Grows first, then shrinks.
            if (rng.below(10) < (step < 200 ? 8U : 2U)) {
                changes[key] = expected[key] = std::string(step % 150, 'v');
            } else {
                changes[key] = std::nullopt;
                expected.erase(key);
            }
        }
        map = changed_by(map, changes);
        REQUIRE(map.entries() == expected.size());
        if (step % 40 != 0) continue;
        for (std::uint64_t key = 0; key < 2 * keys; ++key) check_lookups(map, expected, std::to_string(key));
        for (const char* outside : {"", "!", "z"}) check_lookups(map, expected, outside);
    }
}

TEST_CASE("keys are ordered by their unsigned bytes, whatever their lengths and wherever they differ") {
    MapEntries entries;
    WriterMap map("a", 1);
    for (std::size_t length = 1; length <= 25; ++length) {
        for (std::size_t at = 0; at < length; ++at) {
            for (const char byte : {'\0', 'k', '\xff'}) {
                std::string key(length, 'k');
                key[at] = byte;
                entries[key] = key;
                map = changed_by(map, {{key, key}});
            }
        }
    }
    CHECK(map.entries() == entries.size());
    for (const auto& [key, value] : entries) {
        check_lookups(map, entries, key);
        check_lookups(map, entries, key + "a");
    }
}

TEST_CASE("a write copies only the entries near its key") {
    MapChanges all;
    for (int i = 10'000; i < 15'000; ++i) all[std::to_string(i)] = "old";
    const WriterMap before = changed_by(WriterMap("a", 1), all);
    const WriterMap after = changed_by(before, {{"12500", "new"}});
    std::size_t copied = 0;
    for (const auto& [key, value] : all) {
        if (before.find(key).value().data() != after.find(key).value().data()) ++copied;
    }
    CHECK(copied < all.size() / 10);
    CHECK(before.find("12500") == "old");
    CHECK(after.find("12500") == "new");
}

TEST_CASE("an entry is found behind one that is too long for the index of a block") {
    for (const std::size_t record_bytes : {65'535U, 65'536U, 200'000U}) {
        INFO(record_bytes << " bytes");
        const std::string value(record_bytes - Record::head_bytes - 1, 'v');
        const MapEntries entries{{"a", value}, {"b", "1"}, {"c", "2"}};
        const WriterMap map = changed_by(WriterMap("a", 1), {entries.begin(), entries.end()});
        for (const char* key : {"a", "b", "c", "d"}) check_lookups(map, entries, key);
    }
}

}  // namespace
}  // namespace memberlist::tables
