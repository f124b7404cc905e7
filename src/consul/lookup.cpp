#include "consul/lookup.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/assert.hpp"
#include "base/backoff.hpp"
#include "base/plain_text.hpp"
#include "consul/failover.hpp"
#include "consul/instance_list.hpp"

namespace memberlist::consul {

namespace {

// How long a query may block. It is less than Consul's five minutes, because only an answer shows
// that the connection works. Consul adds up to a sixteenth to this time, and Consul 1.22.4 cuts off
// an answer at 30 s.
constexpr std::chrono::seconds query_wait{25};
// A stale query needs little time: a server answers it from its own copy at once, unless it hangs.
constexpr std::chrono::seconds stale_timeout{3};
// Queries are limited by a token bucket: a few changes in a row are fetched without delay, and a
// list that changes constantly is fetched once per `query_interval`.
constexpr int query_burst = 8;
constexpr std::chrono::milliseconds query_interval{500};
constexpr Backoff query_retries{.first = std::chrono::milliseconds(250), .longest = std::chrono::seconds(5)};

// Returns our tags with `dc` set to the datacenter to ask about. Our own servers forward a query
// for another datacenter.
serf::Tags in_datacenter(serf::Tags tags, const std::string& datacenter) {
    if (!datacenter.empty()) tags["dc"] = in_lower_case(datacenter);
    return tags;
}

Listing listing_of(const HttpAnswer& answer, const InstanceList& list) {
    // The index is at least 1, because a query with the index 0 would never block.
    Listing listing{std::max<std::uint64_t>(answer.index.value_or(0), 1), list.offered.empty()};
    if (answer.is_copy) listing.source = Listing::Source::copy;
    if (answer.lacks_leader) listing.source = Listing::Source::copy_without_leader;
    return listing;
}

}  // namespace

Lookup::Lookup(const serf::ConsulQuery& query, const serf::Tags& tags)
    : target_(target_of("health/service/" + url_encoded(query.name), in_datacenter(tags, query.datacenter)) +
              (query.tag.empty() ? "" : "&tag=" + url_encoded(query.tag))),
      permission_("service:read on " + in_quotes(query.name) + " and node:read on its nodes"),
      worst_offered_(query.only_passing ? serf::ConsulHealth::passing : serf::ConsulHealth::warning) {}

void Lookup::assert_invariants() const {
    MEMBERLIST_ASSERT((knowledge_ == Knowledge::none) == (query_.index == 0));
    MEMBERLIST_ASSERT(query_.kind != Query::Kind::stale || knowledge_ == Knowledge::none);
    MEMBERLIST_ASSERT(query_.kind != Query::Kind::plain || !is_known());
    MEMBERLIST_ASSERT(!status_ || knowledge_ == Knowledge::confirmed);
    MEMBERLIST_ASSERT(query_.kind != Query::Kind::blocking || (status_ && failures_ == 0));
}

HttpRequest Lookup::request() const {
    // Without a leader, asking all servers can take a minute. A program that starts needs a list
    // sooner, so its first query does not search for a leader, and can fall back to one server's
    // own, possibly stale copy of the catalog.
    const bool seeks_leader = knowledge_ != Knowledge::none || query_.has_missed_leader;
    switch (query_.kind) {
        case Query::Kind::plain: return {.target = target_, .seeks_leader = seeks_leader};
        case Query::Kind::to_leader: return {.target = target_ + from_leader, .seeks_leader = seeks_leader};
        case Query::Kind::consistent:
            return {.target = target_ + "&consistent", .seeks_leader = seeks_leader};
        case Query::Kind::stale: return {.target = target_ + "&stale", .timeout = stale_timeout};
        case Query::Kind::blocking: break;
    }
    return {.target = target_ + from_leader + "&index=" + std::to_string(query_.index) +
                      "&wait=" + std::to_string(query_wait.count()) + 's',
            .blocks_for = query_wait};
}

Result<InstanceList> Lookup::read(const Result<HttpAnswer>& answer) const {
    if (const auto checked = check_status(answer, permission_); !checked) return checked.error();
    auto list = read_instances(answer->body, worst_offered_);
    if (!list) return list;
    if (!answer->index)
        return Error{Errc::malformed_message, "the answer is no list with an index; check CONSUL_HTTP_ADDR"};
    // Once we have seen an instance, we know that the token suffices. An empty list then means that
    // the instances have gone.
    if (!list->has_entries && answer->is_filtered && !has_seen_instance_)
        return Error{Errc::refused_by_policy, "Consul hides all instances; the token needs " + permission_};
    return list;
}

Lookup::Outcome Lookup::on_answer(TimePoint now, const Result<HttpAnswer>& answer) {
    auto list = read(answer);
    const Listing listing = list ? listing_of(*answer, *list) : Listing{};
    Outcome outcome{judge(query_, list ? std::optional(listing) : std::nullopt)};
    if (list && list->has_entries) may_suspect_token_ = false;
    switch (outcome.judgment) {
        case Judgment::publish:
            outcome.may_lack_token = suspects_missing_token(*answer);
            publish(std::move(*list), listing.index, Knowledge::confirmed, outcome);
            confirmed_ = now;
            status_ = {};
            failures_ = 0;
            ask_soon(now, Query::Kind::blocking);
            break;
        case Judgment::publish_allowed:
            publish(std::move(*list), listing.index, Knowledge::allowed, outcome);
            confirmed_ = now - answer->since_leader;
            status_ = Error{Errc::remote_error,
                            "no leader answers; the list is a server's copy, as discovery_max_stale allows"};
            retry_leader(now);
            break;
        case Judgment::publish_unconfirmed:
            publish(std::move(*list), listing.index, Knowledge::unconfirmed, outcome);
            confirmed_ = now - answer->since_leader;
            retry_leader(now);
            break;
        case Judgment::ask_leader: ask_soon(now, Query::Kind::to_leader); break;
        case Judgment::ask_consistent: ask_soon(now, Query::Kind::consistent); break;
        case Judgment::fail_over:
            // After a stale query, the status still says why the leader has not answered.
            query_.kind == Query::Kind::stale ? retry_leader(now) : on_failure(now, list.error());
    }
    assert_invariants();
    return outcome;
}

// Consul tells only callers with a token that it has hidden instances (agent/consul/rpc.go
// maskResultsFilteredByACLs). For the others, its default policy is a hint, but no proof: the
// anonymous token, or the default token of the host's client, may have the rights. So the empty
// list is published all the same.
bool Lookup::suspects_missing_token(const HttpAnswer& answer) {
    return answer.is_anonymous && answer.denies_by_default && std::exchange(may_suspect_token_, false);
}

void Lookup::publish(InstanceList list, std::uint64_t index, Knowledge knowledge, Outcome& outcome) {
    MEMBERLIST_ASSERT(knowledge >= knowledge_);
    std::ranges::set_difference(list.skipped, skipped_, std::back_inserter(outcome.newly_skipped));
    skipped_ = std::move(list.skipped);
    has_seen_instance_ = has_seen_instance_ || !list.offered.empty();
    // The first list that a leader confirms is reported as a change even if it is empty. A first
    // unconfirmed list needs no such rule: it is never empty, so it differs from the initial list.
    const bool is_first_confirmed = knowledge == Knowledge::confirmed && knowledge_ != Knowledge::confirmed;
    outcome.is_news = is_first_confirmed || list.offered != *published_.list;
    knowledge_ = knowledge;
    query_.index = index;
    if (outcome.is_news)
        published_.list = std::make_shared<const std::vector<serf::ConsulInstance>>(std::move(list.offered));
}

void Lookup::ask_soon(TimePoint now, Query::Kind kind) {
    query_.kind = kind;
    bucket_full_ = std::max(bucket_full_, now) + query_interval;
    due_ = bucket_full_ - query_burst * query_interval;
}

// Only a watch without any list falls back to a server's own copy. A list that we have is at least
// as recent as the copy of a server that is cut off.
void Lookup::on_failure(TimePoint now, const Error& error) {
    status_ = error;
    if (knowledge_ != Knowledge::none || !may_lack_leader(error)) return retry_leader(now);
    query_.kind = Query::Kind::stale;
    query_.has_missed_leader = true;
    due_ = now;
}

// Schedules a retry after a pause. The retry is no blocking query, so we learn at once when the
// outage is over. A plain query may be answered from a server's possibly stale copy of the catalog,
// which is of use only to a program that still waits for its first list.
void Lookup::retry_leader(TimePoint now) {
    query_.kind = is_known() ? Query::Kind::to_leader : Query::Kind::plain;
    due_ = now + query_retries.after(++failures_);
}

Result<serf::ConsulInstances> Lookup::instances(TimePoint now) const {
    if (knowledge_ == Knowledge::none) return status_.error();
    return serf::ConsulInstances{.list = published_.list, .age = now - confirmed_, .status = status_};
}

}  // namespace memberlist::consul
