// Catalog: brings the services of one node in Consul's catalog in line with a list, without I/O or
// a clock. Consul's agents do this by RPC (agent/local/state.go).
//
// The work comes in passes. A pass is a series of calls, and each answer may add further ones.
// Not thread-safe.
//
// A sync has these stages, and skips those that it does not need: read the services, read the
// checks, add services, read the checks again, remove unwanted entries, refresh the checks' tags.
//
// What always holds:
// - Each answer belongs to the first call in the queue.
// - No call is queued behind a read, because the answer to the read decides what comes next.
#pragma once

#include <deque>

#include "consul/catalog_calls.hpp"

namespace memberlist::consul {

class Catalog {
public:
    // What becomes of the services and checks that others have registered for our node.
    enum class Foreign : std::uint8_t { keep, prune };

    explicit Catalog(Foreign foreign = Foreign::keep) : foreign_(foreign) {}

    // Begins a series of calls that compares all of `services` with the catalog, and corrects it.
    // If nothing has to change, it takes one call, or two if there are checks. After an error with
    // one service, the others are still tried.
    void begin_sync(const serf::Member& self, std::vector<WantedService> services);
    // Begins a series of calls that only writes each changed check, with one call each. Allowed
    // only after a successful begin_sync(). If it fails, begin_sync() must follow.
    void begin_health_writes(const serf::Member& self, std::vector<WantedService> services);

    // The call to make next, or null once the pass is over.
    const CatalogCall* next_call() const { return calls_.empty() ? nullptr : &calls_.front(); }
    void on_answer(const Result<Json>& answer);
    // The first error of the pass. `unknown_node`: the node is not listed yet.
    Result<void> result() const { return result_ ? address_status_ : result_; }

    // The ids of the services and checks that others have registered for our node, and that the
    // last sync has left in place.
    const std::vector<std::string>& kept_foreign() const { return kept_foreign_; }

private:
    void begin(const serf::Member& self, std::vector<WantedService> services);
    void on_services(const Json& answer);
    void on_checks(const Result<Json>& answer);
    void on_checks_after_adding(const Result<Json>& answer);
    void on_replaced(const std::string& check_id, const Result<Json>& answer);
    void note(Result<void> outcome);
    Result<void> take_checks(const Result<Json>& answer);

    const WantedService* find_wanted(const std::string& id) const;
    bool has_wanted_health(const WantedService& wanted) const;
    std::vector<WantedService> outdated();
    void remove_unwanted_services();
    void remove_unwanted_checks();
    void refresh_tags_of_checks();
    void dispose_of(CatalogCall removal, bool is_our_entry);

    Foreign foreign_;
    ListedChecks checks_;
    std::vector<std::string> kept_foreign_;

    // The state of the current pass.
    CatalogCalls make_;
    std::vector<WantedService> wanted_;
    std::vector<WantedService> added_;
    Json listed_services_;
    std::deque<CatalogCall> calls_;
    Result<void> result_;
    Result<void> address_status_;
};

}  // namespace memberlist::consul
