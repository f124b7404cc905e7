#include "consul/lookup.hpp"

#include <algorithm>
#include <tuple>

#include "base/backoff.hpp"
#include "consul/api_calls.hpp"

namespace memberlist::consul {

namespace {

// Shorter than Consul's five minutes, because only an answer shows that the connection works.
constexpr std::chrono::seconds query_wait{30};
// A token bucket: a few changes in a row arrive at once, and constant change is polled.
constexpr int query_burst = 8;
constexpr std::chrono::milliseconds query_interval{500};
constexpr Backoff query_retries{.first = std::chrono::milliseconds(250), .longest = std::chrono::seconds(5)};

// Go writes an empty list or map as null.
bool holds_texts(const Json& value, Json::value_t type) {
    return value.is_null() ||
           (value.type() == type &&
            std::all_of(value.begin(), value.end(), [](const Json& one) { return one.is_string(); }));
}

std::optional<std::uint16_t> small_number(const Json& object, const std::string& name,
                                          std::uint16_t if_absent) {
    if (!object.contains(name)) return if_absent;
    const auto number = number_field(object, name);
    if (!number || *number > 65'535) return std::nullopt;
    return static_cast<std::uint16_t>(*number);
}

std::optional<serf::ConsulInstance> instance_of(const Json& entry) {
    const Json& service = field(entry, "Service");
    const Json& checks = field(entry, "Checks");
    const Json& tags = field(service, "Tags");
    const Json& meta = field(service, "Meta");
    serf::ConsulInstance instance;
    instance.node = text_field(field(entry, "Node"), "Node");
    instance.id = text_field(service, "ID");
    instance.address = text_field(service, "Address");
    if (instance.address.empty()) instance.address = text_field(field(entry, "Node"), "Address");
    for (const Json& check : checks) instance.health = std::max(instance.health, health_of(check));
    const auto port = small_number(service, "Port", 0);
    const auto weight = small_number(
        field(service, "Weights"), instance.health == serf::ConsulHealth::passing ? "Passing" : "Warning", 1);
    if (instance.node.empty() || instance.id.empty() || !port || !weight || !checks.is_array() ||
        !holds_texts(tags, Json::value_t::array) || !holds_texts(meta, Json::value_t::object))
        return std::nullopt;
    instance.port = *port;
    instance.weight = *weight;
    if (!tags.is_null()) tags.get_to(instance.tags);
    if (!meta.is_null()) meta.get_to(instance.meta);
    return instance;
}

}  // namespace

Lookup::Lookup(const serf::ConsulQuery& query, const serf::Tags& tags)
    : target_(target_of("health/service/" + url_encoded(query.name), tags) +
              (query.tag.empty() ? "" : "&tag=" + url_encoded(query.tag))),
      permission_("service:read on " + in_quotes(query.name) + " and node:read on its nodes"),
      worst_offered_(query.only_passing ? serf::ConsulHealth::passing : serf::ConsulHealth::warning) {}

HttpRequest Lookup::request() const {
    if (!index_) return {target_};
    return {.target = target_ + "&index=" + std::to_string(*index_) +
                      "&wait=" + std::to_string(query_wait.count()) + 's',
            .blocks_for = query_wait};
}

Result<Lookup::List> Lookup::read(const Result<HttpAnswer>& answer) const {
    const auto entries = json_of(answer, permission_);
    if (!entries) return entries.error();
    if (!entries->is_array() || !answer->index)
        return Error{Errc::malformed_message, "the answer is no list with an index; check CONSUL_HTTP_ADDR"};
    // Once we have seen an instance, the token is right, and an empty list means that it has gone.
    if (entries->empty() && answer->is_filtered && !has_seen_instance_)
        return Error{Errc::refused_by_policy, "Consul hides all instances; the token needs " + permission_};
    List list;
    for (const Json& entry : *entries) {
        auto instance = instance_of(entry);
        if (!instance) return Error{Errc::malformed_message, "the answer has a malformed instance"};
        if (instance->health <= worst_offered_) list.push_back(std::move(*instance));
    }
    std::ranges::sort(list, {}, [](const auto& any) { return std::tie(any.node, any.id); });
    return list;
}

bool Lookup::on_answer(TimePoint now, const Result<HttpAnswer>& answer) {
    auto list = read(answer);
    if (!list) {
        status_ = list.error();
        index_.reset();  // so that we learn at once when the outage is over
        due_ = now + query_retries.after(++failures_);
        return false;
    }
    status_ = {};
    failures_ = 0;
    has_seen_instance_ = has_seen_instance_ || !list->empty();
    confirmed_ = now;
    bucket_full_ = std::max(bucket_full_, now) + query_interval;
    due_ = bucket_full_ - query_burst * query_interval;
    // The index 0 would never block. One that goes back, as after a restored snapshot, starts anew.
    const std::uint64_t index = std::max<std::uint64_t>(answer->index.value_or(0), 1);
    index_ = index < index_.value_or(0) ? std::nullopt : std::optional(index);
    if (list_ != nullptr && *list_ == *list) return false;
    list_ = std::make_shared<const List>(std::move(*list));
    return true;
}

Result<serf::ConsulInstances> Lookup::instances(TimePoint now) const {
    if (list_ == nullptr) return status_.error();
    return serf::ConsulInstances{.list = list_, .age = now - confirmed_, .status = status_};
}

}  // namespace memberlist::consul
