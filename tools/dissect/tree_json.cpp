#include "dissect/tree_json.hpp"

#include <nlohmann/json.hpp>

#include "dissect/tree_text.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

namespace {

struct ValueWriter {
    void operator()(Nil) const { out.value(nullptr); }
    void operator()(std::uint64_t number) const { out.number(number); }
    void operator()(const Blob& blob) const {
        out.open('{').key("bytes").number(blob.size).key("hex").text(to_hex(blob.kept)).close('}');
    }
    void operator()(const IpAddress& ip) const { out.text(value_text(ip)); }
    void operator()(const ProtocolVersions& v) const {
        out.open('[');
        for (const auto version :
             {v.protocol_min, v.protocol_max, v.protocol, v.delegate_min, v.delegate_max, v.delegate})
            out.number(version);
        out.close(']');
    }
    // JSON cannot hold text that is not UTF-8.
    void operator()(const std::string& text) const {
        if (!is_plain_text(text) && render_text(text, text.size(), TextForm::utf8) != text)
            return (*this)(Blob(as_bytes(text)));
        out.text(text);
    }
    template <class Plain>
    void operator()(const Plain& plain) const {
        out.value(plain);
    }

    JsonWriter& out;
};

void write_json(const Problem& problem, JsonWriter& out) {
    out.open('{').key("offset").number(problem.offset);
    out.key("code").text(errc_name(static_cast<Errc>(problem.error.code.value())));
    out.key("message").text(problem.error.message()).close('}');
}

// Of several fields with one name, the last counts, as it does for a node.
void write_fields(const std::vector<Field>& fields, JsonWriter& out) {
    if (fields.empty()) return;
    out.key("fields").open('{');
    for (auto field = fields.begin(); field != fields.end(); ++field) {
        if (std::ranges::find(field + 1, fields.end(), field->name, &Field::name) == fields.end())
            std::visit(ValueWriter{out.key(field->name)}, field->value);
    }
    out.close('}');
}

void write_json(const Content& content, JsonWriter& out) {
    out.open('{').key("kind").text(content.kind);
    if (content.is_guess) out.key("guess").flag(true);
    write_fields(content.fields, out);
    if (!content.inner.empty()) {
        out.key("parts").open('[');
        for (const Content& inner : content.inner) write_json(inner, out);
        out.close(']');
    }
    if (content.omitted > 0) out.key("omitted").number(content.omitted);
    out.close('}');
}

}  // namespace

void write_json(const Layer& tree, JsonWriter& out) {
    out.open('{').key("kind").text(tree.kind);
    out.key("offset").number(tree.place.offset).key("length").number(tree.place.length);
    write_fields(tree.fields, out);
    if (!tree.unfolds.empty())
        out.key("unfolds")
            .open('{')
            .key("as")
            .text(tree.unfolds)
            .key("bytes")
            .number(tree.unfolded_bytes)
            .close('}');
    if (!tree.inner.empty()) {
        out.key("layers").open('[');
        for (const Layer& inner : tree.inner) write_json(inner, out);
        out.close(']');
    }
    if (tree.problem) write_json(*tree.problem, out.key("problem"));
    if (tree.content) write_json(*tree.content, out.key("content"));
    out.close('}');
}

std::string to_json(const Layer& tree) {
    JsonWriter out;
    write_json(tree, out);
    return out.take();
}

}  // namespace memberlist::tools
