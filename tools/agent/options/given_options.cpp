#include "agent/options/given_options.hpp"

#include <utility>

namespace memberlist::agent {

void GivenOptions::replace(ConfigEntry entry) {
    ConfigEntry& place = entries_[entry.option];
    place = std::move(entry);
}

void GivenOptions::append(const ConfigEntry& entry) {
    // Limits the joined list of origins, because a folder may have a thousand files.
    constexpr std::size_t origin_bytes_max = 300;
    ConfigEntry* const sum = find(entry.option);
    if (sum == nullptr) return replace(entry);
    sum->values.insert(sum->values.end(), entry.values.begin(), entry.values.end());
    if (sum->origin != entry.origin && sum->origin.size() < origin_bytes_max)
        sum->origin += " or " + entry.origin;
}

const ConfigEntry* GivenOptions::find(const std::string& option) const {
    const auto found = entries_.find(option);
    return found == entries_.end() ? nullptr : &found->second;
}

ConfigEntry* GivenOptions::find(const std::string& option) {
    const auto found = entries_.find(option);
    return found == entries_.end() ? nullptr : &found->second;
}

bool GivenOptions::is_on(const std::string& option) const {
    const ConfigEntry* const entry = find(option);
    return entry != nullptr && entry->values.back() != "false";
}

std::string ConfigSources::origin_of(const std::string& option) const {
    const auto found = origins.find(option);
    return found == origins.end() ? option : found->second;
}

std::string ConfigSources::origin_of(const std::string& option, const std::string& value) const {
    const std::string origin = origin_of(option);
    const bool is_flag = origin.starts_with("--");
    return origin + (is_flag ? " " : ": ") + value;
}

}  // namespace memberlist::agent
