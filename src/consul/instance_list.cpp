#include "consul/instance_list.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace memberlist::consul {

namespace {

// Go writes a nil list or map as null.
bool holds_texts(const Json& value, Json::value_t type) {
    return value.is_null() ||
           (value.type() == type &&
            std::all_of(value.begin(), value.end(), [](const Json& one) { return one.is_string(); }));
}

std::optional<std::int64_t> integer_field(const Json& object, const std::string& name,
                                          std::int64_t if_absent) {
    if (!object.contains(name)) return if_absent;
    if (!object[name].is_number_integer()) return std::nullopt;
    return object[name].get<std::int64_t>();
}

// Returns false if the entry is malformed.
bool add_instance(const Json& entry, serf::ConsulHealth worst_offered, InstanceList& list) {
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
    const auto port = integer_field(service, "Port", 0);
    const auto weight = integer_field(
        field(service, "Weights"), instance.health == serf::ConsulHealth::passing ? "Passing" : "Warning", 1);
    if (instance.node.empty() || instance.id.empty() || !port || !weight || !checks.is_array() ||
        !holds_texts(tags, Json::value_t::array) || !holds_texts(meta, Json::value_t::object))
        return false;
    if (!std::in_range<std::uint16_t>(*port)) {
        list.skipped.insert(instance.node + '/' + instance.id);
        return true;
    }
    instance.port = static_cast<std::uint16_t>(*port);
    instance.weight = static_cast<std::uint16_t>(
        std::clamp<std::int64_t>(*weight, 0, std::numeric_limits<std::uint16_t>::max()));
    if (!tags.is_null()) tags.get_to(instance.tags);
    if (!meta.is_null()) meta.get_to(instance.meta);
    if (instance.health <= worst_offered) list.offered.push_back(std::move(instance));
    return true;
}

}  // namespace

Result<InstanceList> read_instances(const Json& entries, serf::ConsulHealth worst_offered) {
    InstanceList list;
    list.has_entries = !entries.empty();
    for (const Json& entry : entries) {
        if (!add_instance(entry, worst_offered, list))
            return Error{Errc::malformed_message, "the answer has a malformed instance"};
    }
    std::ranges::sort(list.offered, {}, [](const auto& any) { return std::tie(any.node, any.id); });
    return list;
}

}  // namespace memberlist::consul
