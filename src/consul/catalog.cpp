#include "consul/catalog.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace memberlist::consul {

namespace {

bool is_ours(const Json& entry) { return text_field(field(entry, "Meta"), marker_key) == marker_value; }

// Consul writes an empty list as null, so all empty values count as equal.
bool is_as_wanted(const Json& entry, const Json& wanted) {
    const auto fields = wanted.items();
    return std::all_of(fields.begin(), fields.end(), [&](const auto& one) {
        const Json& found = field(entry, one.key());
        return found == one.value() || (found.empty() && one.value().empty());
    });
}

Result<void> check_listed_address(const Json& node, const IpAddress& ours) {
    const auto listed = IpAddress::parse(text_field(node, "Address"));
    if (!listed || *listed == ours) return {};
    return Error{Errc::unknown_node,
                 "Consul still lists this node at " + listed->to_string() +
                     ", and accepts a new address only 30 s after it has found the old one dead"};
}

Error needs_sync() { return {Errc::remote_error, "a check is not as we last saw it"}; }

}  // namespace

// --- passes --------------------------------------------------------------------------------------

void Catalog::begin(const serf::Member& self, std::vector<WantedService> services) {
    make_ = CatalogCalls(self);
    wanted_ = std::move(services);
    calls_.clear();
    result_ = {};
    address_status_ = {};
}

void Catalog::begin_sync(const serf::Member& self, std::vector<WantedService> services) {
    begin(self, std::move(services));
    calls_.push_back(make_.read_services());
}

void Catalog::begin_health_writes(const serf::Member& self, std::vector<WantedService> services) {
    begin(self, std::move(services));
    for (const WantedService& wanted : wanted_) {
        if (has_wanted_health(wanted)) continue;
        const auto known = checks_.find(check_id_for(id_of(wanted.service)));
        if (known == checks_.end()) return note(needs_sync());
        calls_.push_back(make_.replace_check(wanted, known->second));
    }
}

// --- answers -------------------------------------------------------------------------------------

void Catalog::on_answer(const Result<Json>& answer) {
    using enum CatalogCall::Purpose;
    MEMBERLIST_ASSERT(!calls_.empty());
    const CatalogCall call = std::move(calls_.front());
    calls_.pop_front();
    if (!answer) note(answer.error());
    switch (call.purpose) {
        case read_services:
            if (answer) on_services(*answer);
            break;
        case read_checks: on_checks(answer); break;
        case read_checks_after_adding: on_checks_after_adding(answer); break;
        case replace_check: on_replaced(call.id, answer); break;
        case remove_check:
            // A removed check is forgotten, or has_wanted_health() would still find it.
            if (answer) checks_.erase(call.id);
            break;
        case add_service:
        case remove_service: break;
    }
}

void Catalog::on_services(const Json& answer) {
    MEMBERLIST_ASSERT(calls_.empty());
    if (auto listed = make_.check_node(answer); !listed) return note(std::move(listed));
    address_status_ = check_listed_address(field(answer, "Node"), make_.self().address.ip);
    listed_services_ = field(answer, "Services");
    kept_foreign_.clear();
    // If the services are as wanted, and the node's only check was Consul's own serfHealth, the
    // checks need not be read again.
    const bool has_only_gossip_check = checks_.size() == 1;
    if (has_only_gossip_check && outdated().empty()) return remove_unwanted_services();
    calls_.push_back(make_.read_checks(CatalogCall::Purpose::read_checks));
}

void Catalog::on_checks(const Result<Json>& answer) {
    MEMBERLIST_ASSERT(calls_.empty());
    added_ = take_checks(answer) ? outdated() : std::vector<WantedService>();
    if (added_.empty()) {
        remove_unwanted_services();
        return remove_unwanted_checks();
    }
    // A request that lingers in a stalled server must not undo a later change of health, so a
    // registration includes the check only if the listed health is not the wanted one.
    for (const WantedService& wanted : added_)
        calls_.push_back(has_wanted_health(wanted) ? make_.add_service(wanted.service)
                                                   : make_.add_service_and_check(wanted));
    calls_.push_back(make_.read_checks(CatalogCall::Purpose::read_checks_after_adding));
}

// If Consul removed our node just before we added services, adding has brought it back without the
// check serfHealth. DNS would offer those services even after a crash, so they are removed again.
void Catalog::on_checks_after_adding(const Result<Json>& answer) {
    MEMBERLIST_ASSERT(calls_.empty());
    if (const auto taken = take_checks(answer); !taken && taken.error().code == Errc::unknown_node) {
        for (const WantedService& wanted : added_)
            calls_.push_back(make_.remove_service(id_of(wanted.service), wanted.service.name));
    }
    remove_unwanted_services();
    remove_unwanted_checks();
    refresh_tags_of_checks();
}

// Queries for checks can filter by the tags of their services, which Consul copies into each check.
void Catalog::refresh_tags_of_checks() {
    for (const WantedService& wanted : added_) {
        const auto check = checks_.find(check_id_for(id_of(wanted.service)));
        if (!wanted.service.health || check == checks_.end()) continue;
        if (check->second.service_tags.value_or(wanted.service.tags) != wanted.service.tags)
            calls_.push_back(make_.replace_check(wanted, check->second));
    }
}

void Catalog::on_replaced(const std::string& check_id, const Result<Json>& answer) {
    if (answer && !field(*answer, "Results").empty())
        checks_[check_id] = listed_check(field(field(*answer, "Results").front(), "Check"));
    const bool has_failed = std::ranges::any_of(wanted_, [&](const WantedService& wanted) {
        return check_id_for(id_of(wanted.service)) == check_id && !has_wanted_health(wanted);
    });
    if (!has_failed) return;
    note(needs_sync());
    calls_.clear();
}

void Catalog::note(Result<void> outcome) {
    if (result_) result_ = std::move(outcome);
}

Result<void> Catalog::take_checks(const Result<Json>& answer) {
    const auto checks = make_.checks_in(answer);
    checks_ = checks.value_or(ListedChecks());
    if (checks) return {};
    note(checks.error());
    return checks.error();
}

// --- differences ---------------------------------------------------------------------------------

const WantedService* Catalog::find_wanted(const std::string& id) const {
    const auto found = std::ranges::find(wanted_, id, [](const auto& any) { return id_of(any.service); });
    return found == wanted_.end() ? nullptr : &*found;
}

bool Catalog::has_wanted_health(const WantedService& wanted) const {
    if (!wanted.service.health) return true;
    const auto found = checks_.find(check_id_for(id_of(wanted.service)));
    return found != checks_.end() && found->second.health == wanted.service.health &&
           found->second.output == wanted.note;
}

// The services that are missing or differ, and that we may write.
std::vector<WantedService> Catalog::outdated() {
    std::vector<WantedService> all;
    for (const WantedService& wanted : wanted_) {
        const std::string id = id_of(wanted.service);
        const auto found = std::find_if(listed_services_.begin(), listed_services_.end(),
                                        [&](const Json& entry) { return text_field(entry, "ID") == id; });
        const bool is_listed = found != listed_services_.end();
        if (is_listed && !is_ours(*found) && foreign_ == Foreign::keep) {
            note(Error{Errc::remote_error,
                       "somebody else has registered " + id + " for this node; --service-prune replaces it"});
        } else if (!is_listed || !is_as_wanted(*found, entry_of(wanted.service)) ||
                   !has_wanted_health(wanted)) {
            all.push_back(wanted);
        }
    }
    return all;
}

void Catalog::remove_unwanted_services() {
    for (const Json& entry : listed_services_) {
        const std::string id = text_field(entry, "ID");
        if (find_wanted(id) == nullptr)
            dispose_of(make_.remove_service(id, text_field(entry, "Service")), is_ours(entry));
    }
}

// Checks of services that we do not want are skipped: Consul removes a check with its service.
void Catalog::remove_unwanted_checks() {
    for (const auto& [id, check] : checks_) {
        const WantedService* const wanted = find_wanted(check.service_id);
        if (id == gossip_check || (wanted == nullptr && !check.service_id.empty())) continue;
        const bool is_our_check = wanted != nullptr && id == check_id_for(check.service_id);
        if (!is_our_check || !wanted->service.health)
            dispose_of(make_.remove_check(id, check.service_name), is_our_check);
    }
}

void Catalog::dispose_of(CatalogCall removal, bool is_our_entry) {
    if (!is_our_entry && foreign_ == Foreign::keep) {
        kept_foreign_.push_back(removal.id);
    } else if (!removal.id.empty()) {
        calls_.push_back(std::move(removal));
    }
}

}  // namespace memberlist::consul
