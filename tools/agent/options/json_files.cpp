#include "agent/options/json_files.hpp"

#include <filesystem>
#include <nlohmann/json.hpp>

#include "files/small_file.hpp"
#include "files/write_back.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"
#include "text/json_input.hpp"

namespace memberlist::agent {

namespace {

// Not ordered_json, which takes quadratic time to read an object.
using SortedJson = nlohmann::json;

// As Go writes it: two spaces, and no line break at the end.
Result<void> write_json(const std::string& path, const SortedJson& content) {
    return tools::write_back(path, content.dump(2, ' ', false, SortedJson::error_handler_t::replace));
}

}  // namespace

Result<void> write_keyring_file(const std::string& path, const std::vector<Bytes>& keys) {
    SortedJson list = SortedJson::array();
    for (const Bytes& key : keys) list.push_back(to_base64(key));
    return write_json(path, list);
}

Result<serf::Tags> read_tags_file(const std::string& path) {
    std::error_code error;  // reading says what is wrong
    if (!std::filesystem::exists(path, error) && !error) return serf::Tags();
    const auto text = read_text_file(path);
    if (!text) return text.error();
    const auto object = tools::parse_json_text(*text);
    if (!object) return object.error();
    // Go reads `null` as no tags, or as an empty value.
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
    SortedJson object = SortedJson::object();
    for (const auto& [name, value] : tags) object[name] = value;
    return write_json(path, object);
}

}  // namespace memberlist::agent
