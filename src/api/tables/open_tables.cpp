#include "api/tables/open_tables.hpp"

#include "api/running_node.hpp"
#include "api/settings.hpp"

namespace memberlist::api {

namespace {

Result<void> check_table(std::string_view name, const TableLimits& limits) {
    if (!name.empty() && name.size() <= tables::name_bytes_max)
        return check_settings(settings::of_table, limits);
    return Error{Errc::invalid_argument, "the name of a table is " + std::to_string(name.size()) +
                                             " bytes long, must be 1 to " +
                                             std::to_string(tables::name_bytes_max)};
}

}  // namespace

OpenTables::OpenTables(RunningNode& node, const Config& config)
    : node_(node),
      timing_{
          .round = std::max<Duration>(
              std::chrono::milliseconds(1),
              (config.gossip_interval > Duration::zero() ? config.gossip_interval : config.probe_interval) /
                  4),
          .compare = config.probe_interval,
          .answer_timeout = 3 * config.probe_timeout,
          .pull_timeout = 3 * config.tcp_timeout} {}

std::shared_ptr<RunningTable> OpenTables::make(std::string_view name, const TableLimits& limits,
                                               Result<void> status) {
    constexpr std::size_t labels_max = 256;
    const std::string topic = topic_of_table(name);
    const messaging::Context& shared = node_.messenger().context();
    const std::size_t envelope_bytes = messaging::topic_overhead(
        {.topic = topic, .sender = shared.name, .number = {}, .key = {}, .payload = {}});
    const std::size_t packet_bytes = node_.messenger().gossip_bytes_max();
    tables::Context context{.self = shared.name,
                            .limits = limits,
                            .timing = timing_,
                            .packet_bytes = packet_bytes - std::min(packet_bytes, envelope_bytes),
                            // Adding `closed_`, the number of tables closed so far, makes a table
                            // that is opened again draw a new epoch (the random id of one opening).
                            .rng = Rng(shared.hash(topic) + closed_),
                            .knowledge = this};
    const std::string_view label = tables_.size() < labels_max ? name : std::string_view();
    auto table = std::make_shared<RunningTable>(node_, name, label, std::move(context), std::move(status));
    table->schedule_turns();
    return table;
}

std::shared_ptr<RunningTable> OpenTables::handle_to(const std::shared_ptr<RunningTable>& table) const {
    using Owners = std::pair<std::shared_ptr<RunningNode>, std::shared_ptr<RunningTable>>;
    return {std::make_shared<Owners>(node_.shared_from_this(), table), table.get()};
}

std::shared_ptr<RunningTable> OpenTables::open(std::string_view name, const TableLimits& limits) {
    Result<void> status = check_table(name, limits);
    if (status) status = node_.messenger().check_topics();
    if (status) status = node_.check_running();
    std::unique_lock lock(mutex_);
    if (const auto found = tables_.find(name); found != tables_.end()) return handle_to(found->second);
    if (!status) return handle_to(make(name, {}, status));
    const auto table = make(name, limits, status);
    tables_.emplace(name, table);
    // Register the handlers before the table sends anything. Without them, the node would refuse
    // requests for the table, which tells the other members that we have closed it.
    const std::string topic = topic_of_table(name);
    node_.messenger().set_handler(topic,
                                  [table](const TopicMessage& message) { table->on_message(message); });
    node_.messenger().set_request_handler(
        topic, [table](const TopicRequest& request) { table->on_request(request); });
    lock.unlock();
    table->wake();
    return handle_to(table);
}

// Removes the table's handlers. The node then refuses other members' next requests to compare the
// table, which tells those members that we have closed it.
void OpenTables::close(RunningTable& table) {
    std::unique_lock lock(mutex_);
    const auto found = tables_.find(table.name());
    if (found == tables_.end() || found->second.get() != &table) return;
    node_.messenger().set_handler(topic_of_table(table.name()), nullptr);
    node_.messenger().set_request_handler(topic_of_table(table.name()), nullptr);
    tables_.erase(found);
    ++closed_;
    lock.unlock();
    table.close();
}

std::vector<TableStats> OpenTables::stats() const {
    std::vector<TableStats> listed;
    std::optional<TableStats> rest;
    for (const auto& table : all()) {
        const TableStats empty{.name = table->label(), .is_caught_up = true};
        if (table->label().empty()) {
            table->add_to(rest ? *rest : rest.emplace(empty));
        } else {
            table->add_to(listed.emplace_back(empty));
        }
    }
    if (rest) listed.push_back(*rest);
    return listed;
}

std::vector<std::shared_ptr<RunningTable>> OpenTables::all() const {
    std::vector<std::shared_ptr<RunningTable>> all;
    const std::lock_guard lock(mutex_);
    all.reserve(tables_.size());
    for (const auto& [name, table] : tables_) all.push_back(table);
    return all;
}

void OpenTables::wake_all() const {
    for (const auto& table : all()) table->wake();
}

void OpenTables::on_event(const Event& event) const {
    if (!std::holds_alternative<NodeJoined>(event) && !std::holds_alternative<NodeLeft>(event)) return;
    for (const auto& table : all()) table->on_event(event);
}

void OpenTables::set_disputed_members(const DisputedMembers& members) {
    if (members == disputed_members_) return;
    disputed_members_ = members;
    wake_all();
}

bool OpenTables::cancel_sync(OpId id) const {
    return std::ranges::any_of(all(), [&](const auto& table) { return table->cancel_sync(id); });
}

void OpenTables::stop() const {
    for (const auto& table : all()) table->stop();
}

// --- what is known of the members ----------------------------------------------------------------

messaging::Capabilities* OpenTables::capabilities_of(const std::string& member) const {
    return node_.messenger().core().outbox().capabilities_of(member);
}

bool OpenTables::reads_requests(const std::string& member) const {
    const auto* const known = capabilities_of(member);
    return known != nullptr && known->reads_requests();
}

bool OpenTables::ignores_requests(const std::string& member) const {
    const auto* const known = capabilities_of(member);
    return known != nullptr && known->ignores_requests();
}

void OpenTables::note_request_or_answer(const std::string& member) {
    if (auto* const known = capabilities_of(member)) known->on_request_or_answer();
}

void OpenTables::note_requests_ignored(const std::string& member) {
    if (auto* const known = capabilities_of(member)) known->on_requests_ignored();
    wake_all();
}

bool OpenTables::is_under_inquiry(const std::string& member) const {
    return std::ranges::any_of(all(), [&](const auto& table) { return table->is_inquiring(member); });
}

}  // namespace memberlist::api
