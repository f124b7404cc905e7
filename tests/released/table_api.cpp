// The released functions and fields of memberlist/table.hpp.
#include "memberlist/memberlist.hpp"
#include "released/types.hpp"

namespace memberlist::released {

static_assert(std::copyable<Table> && std::semiregular<TableSnapshot> && std::regular<TableEntry>);
static_assert(std::movable<TableWatch> && std::default_initializable<TableWatch>);

void use_table(Memberlist& node, Table& table, const Table& constant) {
    const Table::Handler handler = [](const TableChange&) {};
    have_type<Table>(node.table("name"), node.table("name", TableLimits{1, 2, 3, 4, 5s}));
    have_type<Result<void>>(constant.status(), table.set("key", "value"), table.erase("key"), table.sync(1s));
    have_type<OpId>(table.start_sync(1s, Completion<>()), table.start_sync(1s, Completion<>(), OpId()));
    have_type<TableWatch>(table.watch(handler), table.watch("key", handler),
                          table.watch_prefix("k", handler));
    have_type<TableSnapshot>(constant.snapshot());
    have_type<Memberlist>(constant.node());
}

void use_table_snapshot(const TableSnapshot& snapshot) {
    have_type<std::vector<TableEntry>>(snapshot.entries(), snapshot.entries("key"),
                                       snapshot.entries_with_prefix("k"),
                                       snapshot.entries_with_prefix("k", 1));
    have_type<std::vector<TableChange>>(snapshot.changes_since(TableSnapshot()));
    have_type<std::size_t>(snapshot.size(), snapshot.stored_bytes());
    have_type<Strings>(snapshot.omitted_members());

    const TableEntry entry{.member = "a", .key = "key", .value = "value"};
    const TableChange change{.member = "a", .key = "key", .value = std::nullopt};
    have_type<std::string>(entry.member, entry.key, entry.value, change.member, change.key);
    have_type<std::optional<std::string>>(change.value, snapshot.find("a", "key"));
}

void use_table_of_0_4_0(Table& table, const Table& constant) {
    have_type<Result<void>>(table.set_with_ttl("key", "value", 1s));
    have_type<bool>(constant.is_caught_up());
    table.close();
}

}  // namespace memberlist::released
