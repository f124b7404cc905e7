#include "agent/options/kept_maintenance.hpp"

#include <algorithm>

#include "files/json_text.hpp"
#include "files/small_file.hpp"
#include "files/write_back.hpp"

namespace memberlist::agent {

namespace {

constexpr const char* key_of_all_services = "*";  // no service can have this name

std::string service_name_in(const std::string& key) { return key.substr(0, key.find(':')); }

// Whether `wider` stands for all services for which `key` stands.
bool key_covers(const std::string& wider, const std::string& key) {
    return wider == key_of_all_services || wider == key || wider == service_name_in(key);
}

}  // namespace

Result<KeptMaintenance> KeptMaintenance::read(const std::string& path) {
    KeptMaintenance kept;
    if (is_missing_file(path)) return kept;
    const auto text = read_text_file(path, Pipes::refuse);
    if (!text) return text.error();
    const auto object = parse_json_text(*text);
    if (!object) return object.error();
    const auto services = object->find("services");
    const auto is_reason = [](const nlohmann::json& value) { return value.is_string(); };
    if (services == object->end() || !services->is_object() ||
        !std::all_of(services->begin(), services->end(), is_reason))
        return Error{Errc::invalid_argument, R"(must have the form {"services": {"NAME": "REASON"}})"};
    services->get_to(kept.reasons_);
    return kept;
}

Result<void> KeptMaintenance::write(const std::string& path) const {
    nlohmann::json object;
    object["services"] = reasons_;
    // Only ASCII is written, so that read_text_file() neither changes nor refuses a reason.
    const std::string text = object.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) + '\n';
    if (text.size() > small_file_bytes_max)
        return Error{Errc::invalid_argument, "cannot write " + path + ": the reasons are too long"};
    return write_back(path, text, 0644);
}

std::optional<std::string> KeptMaintenance::reason_for(const std::string& id) const {
    for (const std::string& key : {id, service_name_in(id), std::string(key_of_all_services)}) {
        if (const auto found = reasons_.find(key); found != reasons_.end()) return found->second;
    }
    return std::nullopt;
}

bool KeptMaintenance::mentions(const std::string& service) const {
    return service != key_of_all_services &&
           std::ranges::any_of(reasons_, [&](const auto& entry) { return key_covers(service, entry.first); });
}

void KeptMaintenance::enable(const std::optional<std::string>& service, const std::string& reason) {
    const std::string key = service.value_or(key_of_all_services);
    erase_within(key);
    reasons_[key] = reason;
}

void KeptMaintenance::disable(const std::optional<std::string>& service, std::span<const std::string> ids) {
    const std::string key = service.value_or(key_of_all_services);
    erase_within(key);
    // The narrower entry is split first, so that its reason wins, as in reason_for().
    const std::string name = service_name_in(key);
    for (const std::string& wider : {name, std::string(key_of_all_services)}) {
        const auto entry = reasons_.extract(wider);
        if (entry.empty()) continue;
        for (const std::string& id : ids) {
            if (!key_covers(wider, id) || key_covers(key, id)) continue;
            const bool shares_name = service_name_in(id) == name;
            reasons_.try_emplace(shares_name ? id : service_name_in(id), entry.mapped());
        }
    }
}

void KeptMaintenance::erase_within(const std::string& key) {
    std::erase_if(reasons_, [&](const auto& entry) { return key_covers(key, entry.first); });
}

}  // namespace memberlist::agent
