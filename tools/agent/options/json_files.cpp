#include "agent/options/json_files.hpp"

#include <filesystem>
#include <nlohmann/json.hpp>

#include "common/saved_text.hpp"
#include "common/small_file.hpp"
#include "common/write_back.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/text.hpp"

namespace memberlist::agent {

namespace {

// Not ordered_json, which takes quadratic time to read an object.
using SortedJson = nlohmann::json;

// As Go writes it: two spaces, and no line break at the end.
Result<void> write_json(const std::string& path, const SortedJson& content) {
    return tools::write_back(path, content.dump(2, ' ', false, SortedJson::error_handler_t::replace));
}

// The library's message ends with what it has read last, which may be a key.
std::string syntax_error(std::string_view text, const SortedJson::parse_error& error) {
    const std::size_t at = std::min(error.byte, text.size()) - 1;
    std::string_view why = error.what();
    why = why.substr(0, why.find("; last read"));
    if (const auto dash = why.find(" - "); dash != why.npos) why.remove_prefix(dash + 3);
    std::string message = tools::line_at(text, at) + ": invalid JSON: ";
    // They are not skipped, because writing the file back would erase them.
    if (text[at] == '#' || text[at] == '/') return message + "it cannot have comments";
    const bool is_closing = text[at] == '}' || text[at] == ']';
    message += why;
    if (is_closing && tools::trimmed(text.substr(0, at)).ends_with(','))
        message += "; remove the comma before it";
    return message;
}

Result<SortedJson> parse_json_text(const std::string& text) {
    if (tools::trimmed(text).empty())
        return Error{Errc::invalid_argument, "the file is empty, but must contain JSON"};
    try {
        return SortedJson::parse(text);
    } catch (const SortedJson::parse_error& error) {
        return Error{Errc::invalid_argument, syntax_error(text, error)};
    } catch (const SortedJson::out_of_range&) {
        return Error{Errc::invalid_argument, "contains a number; put the value in quotes"};
    }
}

}  // namespace

Result<std::vector<Bytes>> read_keyring_file(const std::string& path) {
    const auto text = tools::read_text_file(path);
    if (!text) return text.error();
    const std::string expected = "must contain a JSON list of keys in base64";
    if (parse_keys(*text))
        return Error{Errc::invalid_argument, expected + "; one key per line is for --keys-file"};
    const auto list = parse_json_text(*text);
    if (!list) return list.error();
    if (!list->is_array() || list->empty()) return Error{Errc::invalid_argument, expected};
    std::vector<Bytes> keys;
    for (const SortedJson& entry : *list) {
        auto key = parse_key(entry.is_string() ? entry.get_ref<const std::string&>() : std::string_view());
        if (!key)
            return Error{Errc::invalid_argument,
                         "key " + std::to_string(keys.size() + 1) + " " + key.error().message()};
        keys.push_back(std::move(*key));
    }
    return keys;
}

Result<void> write_keyring_file(const std::string& path, const std::vector<Bytes>& keys) {
    SortedJson list = SortedJson::array();
    for (const Bytes& key : keys) list.push_back(to_base64(key));
    return write_json(path, list);
}

Result<serf::Tags> read_tags_file(const std::string& path) {
    std::error_code error;  // reading says what is wrong
    if (!std::filesystem::exists(path, error) && !error) return serf::Tags();
    const auto text = tools::read_text_file(path);
    if (!text) return text.error();
    const auto object = parse_json_text(*text);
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
