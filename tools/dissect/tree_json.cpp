#include "dissect/tree_json.hpp"

#include "dissect/tree_text.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

namespace {

using Json = nlohmann::ordered_json;

struct ValueJson {
    Json operator()(Nil) const { return nullptr; }
    Json operator()(const Blob& blob) const { return {{"bytes", blob.size}, {"hex", to_hex(blob.kept)}}; }
    Json operator()(const IpAddress& ip) const { return value_text(ip); }
    Json operator()(const ProtocolVersions& v) const {
        return Json::array(
            {v.protocol_min, v.protocol_max, v.protocol, v.delegate_min, v.delegate_max, v.delegate});
    }
    // JSON cannot hold text that is not UTF-8.
    Json operator()(const std::string& text) const {
        if (render_text(text, text.size(), TextForm::utf8) == text) return text;
        return (*this)(Blob(as_bytes(text)));
    }
    template <class Plain>
    Json operator()(const Plain& plain) const {
        return plain;
    }
};

Json problem_json(const Problem& problem) {
    const auto& code = problem.error.code;
    return {{"offset", problem.offset},
            {"code", errc_name(static_cast<Errc>(code.value()))},
            {"message", problem.error.message()}};
}

void add_fields(const std::vector<Field>& fields, Json& json) {
    if (fields.empty()) return;
    Json& by_name = json["fields"];
    for (const Field& field : fields) by_name[field.name] = std::visit(ValueJson{}, field.value);
}

// Returns an object with room reserved for its keys, because an ordered_json object copies all its
// values, however deep, whenever it grows.
Json object_of_kind(const std::string& kind) {
    constexpr std::size_t keys_max = 8;
    Json json = Json::object();
    json.get_ref<Json::object_t&>().reserve(keys_max);
    json["kind"] = kind;
    return json;
}

Json content_json(const Content& content) {
    Json json = object_of_kind(content.kind);
    if (content.is_guess) json["guess"] = true;
    add_fields(content.fields, json);
    for (const Content& inner : content.inner) json["parts"].push_back(content_json(inner));
    if (content.omitted > 0) json["omitted"] = content.omitted;
    return json;
}

}  // namespace

nlohmann::ordered_json to_json(const Layer& tree) {
    Json json = object_of_kind(tree.kind);
    json["offset"] = tree.place.offset;
    json["length"] = tree.place.length;
    add_fields(tree.fields, json);
    if (!tree.unfolds.empty()) json["unfolds"] = {{"as", tree.unfolds}, {"bytes", tree.unfolded_bytes}};
    for (const Layer& inner : tree.inner) json["layers"].push_back(to_json(inner));
    if (tree.problem) json["problem"] = problem_json(*tree.problem);
    if (tree.content) json["content"] = content_json(*tree.content);
    return json;
}

}  // namespace memberlist::tools
