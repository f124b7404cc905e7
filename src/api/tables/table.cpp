#include "memberlist/table.hpp"

#include "api/blocking_calls.hpp"
#include "api/running_node.hpp"
#include "base/lasting.hpp"
#include "base/seams/table_entries.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist {

using tables::WriterMap;

// --- TableSnapshot -------------------------------------------------------------------------------

const tables::View& TableSnapshot::view() const {
    static const Lasting<tables::View> empty;
    return view_ != nullptr ? *view_ : empty.value();
}

std::vector<TableEntry> TableSnapshot::entries() const { return entries_with_prefix({}); }

std::vector<TableEntry> TableSnapshot::entries(std::string_view key) const {
    std::vector<TableEntry> found;
    for (const auto& map : view().maps) {
        if (const auto value = map->find(key))
            found.push_back({map->writer(), std::string(key), std::string(*value)});
    }
    return found;
}

void visit_entries(const TableSnapshot& snapshot, std::string_view prefix,
                   FunctionRef<bool(const EntryView&)> visit) {
    bool wants_more = true;
    for (const auto& map : api::RunningTable::view_of(snapshot).maps) {
        map->visit_from(prefix, [&](std::string_view key, std::string_view value) {
            if (!key.starts_with(prefix)) return false;
            wants_more = visit({map->writer(), key, value});
            return wants_more;
        });
        if (!wants_more) return;
    }
}

std::vector<TableEntry> TableSnapshot::entries_with_prefix(std::string_view prefix, std::size_t most) const {
    std::vector<TableEntry> found;
    visit_entries(*this, prefix, [&](const EntryView& entry) {
        if (found.size() == most) return false;
        found.push_back({std::string(entry.member), std::string(entry.key), std::string(entry.value)});
        return true;
    });
    return found;
}

std::optional<std::string> TableSnapshot::find(std::string_view member, std::string_view key) const {
    const WriterMap* const map = view().find(member);
    return map != nullptr ? std::optional<std::string>(map->find(key)) : std::nullopt;
}

std::vector<TableChange> TableSnapshot::changes_since(const TableSnapshot& earlier) const {
    std::vector<TableChange> changes;
    view().visit_changes_since(earlier.view(), [&](const std::string& writer, const WriterMap& before,
                                                   const WriterMap& after) {
        after.visit_changes_since(before, [&](std::string_view key, std::optional<std::string_view> value) {
            changes.push_back({writer, std::string(key), std::optional<std::string>(value)});
        });
    });
    return changes;
}

std::size_t TableSnapshot::size() const { return view().entries(); }
std::size_t TableSnapshot::stored_bytes() const { return view().stored_bytes(); }
std::vector<std::string> TableSnapshot::omitted_members() const { return view().omitted; }

// --- TableWatch ----------------------------------------------------------------------------------

TableWatch& TableWatch::operator=(TableWatch&& other) noexcept {
    const TableWatch ended(std::exchange(watcher_, std::move(other.watcher_)));
    return *this;
}

TableWatch::~TableWatch() {
    if (watcher_ != nullptr) watcher_->release();
}

// --- Table ---------------------------------------------------------------------------------------

Table Memberlist::table(std::string_view name, const TableLimits& limits) {
    return Table(node().tables().open(name, limits));
}

Result<void> Table::status() const { return table_->status(); }
Result<void> Table::set(std::string_view key, std::string_view value) { return table_->write(key, value); }
Result<void> Table::set_with_ttl(std::string_view key, std::string_view value, Duration ttl) {
    return table_->write(key, value, ttl);
}
Result<void> Table::erase(std::string_view key) { return table_->write(key, std::nullopt); }
TableSnapshot Table::snapshot() const { return TableSnapshot(table_->view()); }
Memberlist Table::node() const { return table_->node().handle(); }

TableWatch Table::watch(std::string_view key, Handler handler) {
    TableWatch watch(std::make_shared<api::TableWatcher>(key, false, std::move(handler)));
    table_->add_watcher(watch.watcher_);
    return watch;
}

TableWatch Table::watch_prefix(std::string_view prefix, Handler handler) {
    TableWatch watch(std::make_shared<api::TableWatcher>(prefix, true, std::move(handler)));
    table_->add_watcher(watch.watcher_);
    return watch;
}

Result<void> Table::sync(Duration timeout) {
    if (auto open = status(); !open) return open;
    return api::without_value(
        api::wait_for(table_->node(), api::any_start_function, [&](api::RunningNode::Done done) {
            table_->start_sync(timeout, std::move(done), {});
            return timeout;
        }));
}

OpId Table::start_sync(Duration timeout, Completion<> done, OpId id) {
    auto pass_on = [done = std::move(done)](std::error_code, const endpoint::Finish& finish) mutable {
        done.call_with_detail(finish.error);
    };
    return table_->start_sync(timeout, std::move(pass_on), id);
}

bool Table::is_caught_up() const { return table_->is_caught_up(); }
void Table::close() { table_->node().tables().close(*table_); }

}  // namespace memberlist
