#include "agent/options/json_files.hpp"

#include <nlohmann/json.hpp>

#include "files/json_text.hpp"
#include "files/small_file.hpp"
#include "files/write_back.hpp"
#include "memberlist/text.hpp"

namespace memberlist::agent {

Result<serf::Tags> read_tags_file(const std::string& path) {
    if (is_missing_file(path)) return serf::Tags();
    const auto text = read_text_file(path);
    if (!text) return text.error();
    const auto object = parse_json_text(*text);
    if (!object) return object.error();
    // Accept `null` as Go does: it means no tags as the whole file, and an empty string as a value.
    if (!object->is_object() && !object->is_null())
        return Error{Errc::invalid_argument, "must contain a JSON object"};
    serf::Tags tags;
    for (const auto& [name, value] : object->items()) {
        if (!value.is_string() && !value.is_null())
            return Error{Errc::invalid_argument, "the tag " +
                                                     render_text(name, name_bytes_shown, TextForm::quoted) +
                                                     " is not a string; put the value in quotes"};
        tags[name] = value.is_null() ? "" : value.get<std::string>();
    }
    return tags;
}

Result<void> write_tags_file(const std::string& path, const serf::Tags& tags) {
    nlohmann::json object = nlohmann::json::object();
    for (const auto& [name, value] : tags) object[name] = value;
    // Use Go's format: an indent of two spaces, and no line break at the end.
    return write_back(path, object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace memberlist::agent
