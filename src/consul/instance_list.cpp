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

// Whether add_instance() reads this field of a part of an entry.
bool is_wanted(std::string_view part, std::string_view name) {
    if (part == "Checks") return name == "Status";
    if (part == "Node") return name == "Node" || name == "Address";
    return name == "ID" || name == "Address" || name == "Port" || name == "Tags" || name == "Meta" ||
           name == "Weights";
}

// Takes the events of Json::sax_parse(). It builds the tree of one entry at a time, and only of the
// wanted fields, because a tree of the whole answer takes longer than all the rest of a change.
class EntryReader {
public:
    explicit EntryReader(serf::ConsulHealth worst_offered) : worst_offered_(worst_offered) {}

    InstanceList& list() { return list_; }
    // Why parsing has stopped.
    const char* fault() const { return fault_; }

    bool null() { return add(nullptr); }
    bool boolean(bool value) { return add(value); }
    bool number_integer(std::int64_t value) { return add(value); }
    bool number_unsigned(std::uint64_t value) { return add(value); }
    bool number_float(double value, const std::string&) { return add(value); }
    bool string(const std::string& value) { return add(value); }
    bool binary(const Json::binary_t&) { return false; }
    bool start_object(std::size_t) { return open(Json::value_t::object); }
    bool start_array(std::size_t) { return !std::exchange(is_in_list_, true) || open(Json::value_t::array); }
    bool end_object() { return close(); }
    bool end_array() { return open_.empty() || close(); }
    bool parse_error(std::size_t, const std::string&, const Json::exception&) {
        return fail("the answer is not JSON; check CONSUL_HTTP_ADDR");
    }
    bool key(const std::string& name) {
        if (skipped_levels_ > 0) return true;
        if (open_.size() == 1) {
            part_ = name;
            skips_value_ = part_ != "Node" && part_ != "Service" && part_ != "Checks";
        } else {
            skips_value_ = open_.size() == (part_ == "Checks" ? 3U : 2U) && !is_wanted(part_, name);
        }
        if (!skips_value_) name_ = name;
        return true;
    }

private:
    // One byte of text can become a value of some fifty bytes. Consul's entries have about twenty
    // wanted values.
    static constexpr std::size_t values_max = 100'000;
    static constexpr std::size_t levels_max = 16;

    bool fail(const char* fault) {
        fault_ = fault;
        return false;
    }
    bool refuse() {
        return fail(is_in_list_ ? "the answer has a malformed instance"
                                : "the answer is no list with an index; check CONSUL_HTTP_ADDR");
    }
    bool skips() { return skipped_levels_ > 0 || std::exchange(skips_value_, false); }
    Json& insert(Json value) {
        Json& parent = *open_.back();
        return parent.is_array() ? parent.emplace_back(std::move(value)) : parent[name_] = std::move(value);
    }
    template <class Value>
    bool add(const Value& value) {
        if (skips()) return true;
        if (open_.empty() || ++values_ > values_max) return refuse();
        insert(value);
        return true;
    }
    bool open(Json::value_t type) {
        if (skips()) {
            ++skipped_levels_;
            return true;
        }
        if (!is_in_list_ || open_.size() == levels_max || ++values_ > values_max) return refuse();
        open_.push_back(open_.empty() ? &(entry_ = type) : &insert(type));
        return true;
    }
    bool close() {
        if (skipped_levels_ > 0) {
            --skipped_levels_;
            return true;
        }
        open_.pop_back();
        if (!open_.empty()) return true;
        values_ = 0;
        list_.has_entries = true;
        return add_instance(entry_, worst_offered_, list_) || refuse();
    }

    const serf::ConsulHealth worst_offered_;
    InstanceList list_;
    const char* fault_ = "";
    bool is_in_list_ = false;
    Json entry_ = Json::object();
    std::size_t values_ = 0;   // in `entry_`
    std::vector<Json*> open_;  // the entry, and its lists and objects that have not ended
    std::string part_;         // the field of the entry that we are in
    std::string name_;         // of the next value
    bool skips_value_ = false;
    std::size_t skipped_levels_ = 0;
};

}  // namespace

Result<InstanceList> read_instances(const std::string& text, serf::ConsulHealth worst_offered) {
    EntryReader reader(worst_offered);
    if (!Json::sax_parse(text, &reader)) return Error{Errc::malformed_message, reader.fault()};
    std::ranges::sort(reader.list().offered, {}, [](const auto& any) { return std::tie(any.node, any.id); });
    return std::move(reader.list());
}

}  // namespace memberlist::consul
