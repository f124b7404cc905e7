// Reads one of Serf's configuration files. Go: config.go DecodeConfig.
#include <algorithm>
#include <cmath>

#include "agent/events/event_filter.hpp"
#include "agent/options/flag_values.hpp"
#include "agent/options/serf_config.hpp"
#include "agent/system/error_output.hpp"
#include "base/advice.hpp"
#include "base/go_duration.hpp"
#include "base/plain_text.hpp"
#include "cli/arguments.hpp"
#include "files/json_text.hpp"
#include "files/saved_text.hpp"
#include "serf/settings.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

using SettingValues = std::vector<std::string>;

Error bad_json(std::string text) { return {Errc::invalid_argument, std::move(text)}; }

// Refuses deeply nested JSON. Serf's files have only two levels, and each further level would cost
// the parser 64 times its size in memory.
Result<void> check_json_depth(std::string_view text) {
    constexpr int depth_max = 16;
    int depth = 0;
    bool is_in_string = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        if (c == '"') is_in_string = !is_in_string;
        if (c == '\\') ++i;
        if (is_in_string) continue;
        if (c == '}' || c == ']') --depth;
        if ((c == '{' || c == '[') && ++depth > depth_max)
            return bad_json(line_at(text, i) + ": the JSON is nested too deeply");
    }
    return {};
}

Result<SettingValues> tags_in(const nlohmann::json& object) {
    const Error wrong = bad_json(R"(must be an object with strings, such as {"role": "web", "rack": "7"})");
    if (!object.is_object()) return wrong;
    SettingValues tags;
    for (const auto& [name, value] : object.items()) {
        if (!value.is_string() && !value.is_null()) return wrong;
        if (name.empty() || name.find('=') != name.npos)
            return bad_json("the name of a tag must not be empty or contain '='");
        tags.push_back(name + '=' + (value.is_null() ? "" : value.get<std::string>()));
    }
    return tags;
}

// Reads a list of seeds or handlers. Validates the items now, while an error can still name this
// file; later, the lists of all files are merged.
Result<SettingValues> items_in(const SerfSetting& setting, const nlohmann::json& list) {
    const Error wrong = bad_json(R"(must be a list of strings, such as ["a", "b"])");
    if (!list.is_array()) return wrong;
    SettingValues items;
    for (const nlohmann::json& item : list) {
        if (item.is_null()) continue;
        if (!item.is_string()) return wrong;
        const auto& text = item.get_ref<const std::string&>();
        if (!text.empty()) items.push_back(text);
    }
    const bool are_seeds = setting.option == "--join";
    if (are_seeds) items = hide_cloud_queries(std::move(items));
    for (const std::string& text : items) {
        if (are_seeds) {
            if (const auto seed = parse_seeds(text); !seed) return seed.error();
        } else if (const auto handler = parse_event_handler(text); !handler) {
            return handler.error();
        }
    }
    return items;
}

// Returns the value as it would be written on the command line.
Result<std::string> scalar_in(const SerfSetting& setting, const nlohmann::json& value) {
    using Kind = SerfSetting::Kind;
    if (setting.kind == Kind::flag) {
        if (!value.is_boolean()) return bad_json("must be true or false, without quotes");
        return value.dump();
    }
    if (setting.kind == Kind::object) {
        if (!value.is_object()) return bad_json("must be an object");
        return std::string(value.empty() ? "" : "true");
    }
    if (setting.kind == Kind::number) {
        if (!value.is_number()) return bad_json("must be a number, without quotes");
        // As in Go, a fraction is cut off.
        return std::to_string(static_cast<std::int64_t>(std::clamp(value.get<double>(), -1e15, 1e15)));
    }
    if (value.is_string()) return value.get<std::string>();
    return bad_json(setting.kind == Kind::duration ? R"(must be a duration in quotes, such as "30s")"
                                                   : "must be a string in quotes");
}

Result<SettingValues> values_in(const SerfSetting& setting, const nlohmann::json& value) {
    using Kind = SerfSetting::Kind;
    if (value.is_null()) return SettingValues();
    if (setting.kind == Kind::tags) return tags_in(value);
    if (setting.kind == Kind::list) return items_in(setting, value);
    const auto text = scalar_in(setting, value);
    if (!text) return text.error();
    if (setting.is_unset_by(*text)) return SettingValues();
    if (setting.option.empty()) return SettingValues(setting.text.empty() ? 0 : 1, std::string(setting.key));
    if (setting.kind == Kind::flag) return SettingValues{std::string(setting.text)};
    return SettingValues{setting.kind == Kind::role ? "role=" + *text : *text};
}

// Lowers a value that exceeds our upper bound to that bound, with a warning. Go has no upper
// bounds, so "87600h" is a common way to say "never".
void lower_to_our_bound(const SerfSetting& setting, const std::string& origin, std::string& value) {
    for (const Setting<serf::Config>& row : settings::of_serf) {
        if (setting.option != flag_of(row.flag.name.empty() ? row.name : row.flag.name)) continue;
        const std::uint64_t most = row.range.highest;
        const bool is_time = row.holds<Duration>();
        if (is_time ? parse_go_duration(value) <= Duration(most)
                    : row.name == "protocol" || parse_number<std::uint64_t>(value) <= most)
            return;
        value = is_time ? flag_text(Duration(most)) : flag_text(most);
        complain(origin + " is lowered to " + value + ", the most that this agent allows");
    }
}

// An unknown key is an error, as in Go, because it may be a misspelled `encrypt_key`.
Error unknown_serf_key(const std::string& key, const std::string& path) {
    if (!is_like_a_name(key)) return bad_json(path + ": one of the keys is not a setting of Serf");
    std::vector<std::string> keys;
    for (const SerfSetting& setting : serf_settings()) {
        if (!setting.key.empty()) keys.emplace_back(setting.key);
    }
    return bad_json(path + ": Serf has no setting '" + key + "'; did you mean '" +
                    tools::closest_name(keys, key) + "'?");
}

}  // namespace

Result<ConfigEntries> read_serf_json(const std::string& text, const std::string& path) {
    const auto is_flat = check_json_depth(text);
    const auto object = is_flat ? parse_json_text(text) : is_flat.error();
    if (!object) return bad_json(path + ": " + object.error().message());
    if (!object->is_object() && !object->is_null()) return bad_json(path + ": must contain a JSON object");
    const auto settings = serf_settings();
    ConfigEntries entries;
    for (const auto& [key, value] : object->items()) {
        const auto setting = std::find_if(settings.begin(), settings.end(),
                                          [lower = in_lower_case(key)](const SerfSetting& row) {
                                              return !lower.empty() && row.key == lower;
                                          });
        if (setting == settings.end()) return unknown_serf_key(key, path);
        const std::string origin = key_in_file(key, path);
        auto values = values_in(*setting, value);
        if (!values) return bad_json(origin + ": " + values.error().message());
        const bool has_only_empty_seeds = setting->option == "--join" && !value.empty();
        if (values->empty() && (setting->supplies_key() || has_only_empty_seeds))
            entries.push_back(
                {.option = unsupported_option, .values = {std::string(setting->key)}, .origin = origin});
        if (values->empty()) continue;
        lower_to_our_bound(*setting, origin, values->front());
        entries.push_back(
            {.option = setting->option.empty() ? unsupported_option : std::string(setting->option),
             .values = std::move(*values),
             .origin = origin,
             .comes_last = setting->kind == SerfSetting::Kind::role});
    }
    return entries;
}

}  // namespace memberlist::agent
