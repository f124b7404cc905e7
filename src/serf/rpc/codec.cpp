#include "serf/rpc/codec.hpp"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include "base/lasting.hpp"
#include "msgpack/value_head.hpp"

namespace memberlist::serf::rpc {

namespace {

class WrongType : public Value::exception {
public:
    WrongType(const std::string& what, const std::string& allowed)
        : Value::exception(0, (what + " must be " + allowed).c_str()) {}
};

// Stands for a value that no field can take, but that Go skips in an unknown field: an extension,
// or a map whose keys are not texts.
Value foreign_value() { return Value::binary({}, 0); }

// Converts a value to bytes in the ways that Go does (msgpack.go DecodeBytes). An empty map is
// accepted, because some clients cannot tell it from an empty array.
std::optional<std::string> as_string(const Value& value) {
    if (value.is_string()) return value.get<std::string>();
    if (value.is_binary() && !value.get_binary().has_subtype())
        return std::string(as_text(value.get_binary()));
    if (!value.is_array() && !value.empty()) return std::nullopt;
    std::string text;
    for (const Value& byte : value) {
        if (!byte.is_null() && (!byte.is_number_integer() || byte.get<std::uint64_t>() > 255))
            return std::nullopt;
        text += byte.is_null() ? '\0' : static_cast<char>(byte.get<std::uint8_t>());
    }
    return text;
}

std::string string_in(const char* field, const Value& value, const char* allowed) {
    auto text = as_string(value);
    if (!text) throw WrongType(field, allowed);
    return std::move(*text);
}

Value take_value(BytesView& input);

Value take_map(BytesView& input, std::uint64_t entries) {
    Value map = Value::object();
    bool has_other_keys = false;
    for (; entries > 0; --entries) {
        const auto key = as_string(take_value(input));
        has_other_keys = has_other_keys || !key;
        map[key.value_or("")] = take_value(input);
    }
    if (has_other_keys) return foreign_value();
    return map;
}

// `input` begins with a value that Reader::measure() has checked. The JSON library's own parser
// refuses keys that arrive as bytes.
Value take_value(BytesView& input) {
    using Kind = msgpack::ValueKind;
    const msgpack::ValueHead head = msgpack::parse_head(input).value_or(msgpack::ValueHead());
    const BytesView payload = input.subspan(head.head_bytes, static_cast<std::size_t>(head.payload_bytes()));
    input = input.subspan(head.head_bytes + payload.size());
    switch (head.kind) {
        case Kind::nil: return nullptr;
        case Kind::boolean: return head.argument != 0;
        case Kind::unsigned_integer: return head.argument;
        case Kind::signed_integer: return static_cast<std::int64_t>(head.argument);
        case Kind::floating:
            if (head.head_bytes == 9) return std::bit_cast<double>(head.argument);
            return std::bit_cast<float>(static_cast<std::uint32_t>(head.argument));
        case Kind::raw: return std::string(as_text(payload));
        case Kind::binary: return Value::binary(to_bytes(payload));
        case Kind::map: return take_map(input, head.argument);
        case Kind::array: {
            Value array = Value::array();
            while (array.size() < head.argument) array.push_back(take_value(input));
            return array;
        }
        default: return foreign_value();
    }
}

// Go refuses floating-point numbers here, but some languages write large integers that way.
bool is_between(const Value& number, std::int64_t least, std::uint64_t most) {
    if (number.is_number_unsigned()) return number.get<std::uint64_t>() <= most;
    if (number.is_number_integer())
        return number.get<std::int64_t>() >= least && std::cmp_less_equal(number.get<std::int64_t>(), most);
    return number.is_number_float() && number.get<double>() >= static_cast<double>(least) &&
           number.get<double>() < static_cast<double>(most) + 1;
}

const Value& field_of(const Value& value, const char* field) {
    static const Lasting<Value> none;
    if (value.is_null()) return none.value();
    const auto found = value.get_ref<const Value::object_t&>().find(field);
    return found == value.get_ref<const Value::object_t&>().end() ? none.value() : found->second;
}

Bytes with_body(Bytes header, const Value& body) {
    if (!body.is_null()) append(header, Value::to_msgpack(body));
    return header;
}

}  // namespace

Errc Reader::next(Value& value) {
    constexpr std::size_t kept_bytes = 64 * 1024;
    const Errc measured = measure();
    if (measured == Errc::truncated && input_.size() > value_bytes_max_) return Errc::limit_exceeded;
    if (measured != Errc::ok) return measured;
    BytesView whole = BytesView(input_).first(seen_);
    value = take_value(whole);
    input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(seen_));
    if (input_.empty() && input_.capacity() > kept_bytes) input_ = Bytes();  // free a large buffer
    seen_ = 0;
    open_ = {1};
    return Errc::ok;
}

// Finds the end of the first value in `input_`, resuming where the last call stopped. Checks the
// depth, because take_value() calls itself for each level.
Errc Reader::measure() {
    for (;;) {
        while (!open_.empty() && open_.back() == 0) open_.pop_back();
        if (open_.empty()) return Errc::ok;
        const BytesView rest = BytesView(input_).subspan(seen_);
        const auto head = msgpack::parse_head(rest);
        if (!head || rest.size() - head->head_bytes < head->payload_bytes()) return Errc::truncated;
        if (head->kind == msgpack::ValueKind::invalid) return Errc::malformed_message;
        seen_ += head->head_bytes + static_cast<std::size_t>(head->payload_bytes());
        --open_.back();
        if (head->children() == 0) continue;
        if (open_.size() > depth_max) return Errc::limit_exceeded;
        open_.push_back(head->children());
    }
}

Bytes request(std::uint64_t id, std::string_view command, const Value& body) {
    return with_body(Value::to_msgpack({{"Command", command}, {"Seq", id}}), body);
}

// Both fields of the header are always there: Go's client decodes into the previous header, so a
// missing field would keep its old value.
Bytes message(std::uint64_t id, const std::string& error, const Value& body) {
    return with_body(Value::to_msgpack({{"Error", error}, {"Seq", id}}), body);
}

Value binary(BytesView bytes) { return bytes.empty() ? Value() : Value::binary(to_bytes(bytes)); }

Value as_struct(Value value, std::string_view fields) {
    if (value.is_object()) return value;
    if (!value.is_array() && !value.is_null()) throw WrongType("a request", "a map with texts as keys");
    Value object = Value::object();
    for (std::size_t i = 0; !fields.empty() && (value.is_null() || i < value.size()); ++i) {
        const std::string name(fields.substr(0, fields.find(' ')));
        fields.remove_prefix(std::min(fields.size(), name.size() + 1));
        object[name] = value.is_null() ? Value() : std::move(value[i]);
    }
    return object;
}

std::string text_of(const Value& value, const char* field) {
    return string_in(field, field_of(value, field), "a text or bytes");
}

bool flag_of(const Value& value, const char* field) {
    const Value& flag = field_of(value, field);
    if (flag.is_boolean()) return flag.get<bool>();
    if (flag.is_null()) return false;
    if (!flag.is_number_integer() || flag.get<std::uint64_t>() > 1)
        throw WrongType(field, "true, false, 0 or 1");
    return flag.get<std::uint64_t>() == 1;
}

// Reads a list of texts as Go does: a map counts as a list of its keys and values, and a single
// text is refused.
std::vector<std::string> texts_of(const Value& value, const char* field) {
    const Value& list = field_of(value, field);
    std::vector<std::string> texts;
    for (auto entry = list.begin(); entry != list.end(); ++entry) {
        if (list.is_object()) texts.push_back(entry.key());
        texts.push_back(string_in(field, *entry, "a list of texts"));
    }
    return texts;
}

std::map<std::string, std::string> map_of(const Value& value, const char* field) {
    constexpr const char* allowed = "a map of texts";
    const Value& map = field_of(value, field);
    if (!map.is_object() && !map.empty()) throw WrongType(field, allowed);
    std::map<std::string, std::string> texts;
    for (const auto& [name, entry] : map.items()) texts[name] = string_in(field, entry, allowed);
    return texts;
}

Value number_between(const Value& value, const char* field, std::int64_t least, std::uint64_t most) {
    const Value& number = field_of(value, field);
    if (number.is_null()) return 0;
    if (is_between(number, least, most)) return number;
    throw WrongType(field, "a number from " + std::to_string(least) + " to " + std::to_string(most));
}

}  // namespace memberlist::serf::rpc
