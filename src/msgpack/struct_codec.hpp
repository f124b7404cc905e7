// Encodes and decodes Go structs as msgpack, as go-msgpack does: as maps with the fields' names as
// keys.
//
// A struct has a table of its fields, its Schema, used for both directions. The table lists the
// fields in wire order: ascending by key, because go-msgpack sorts the names. Each field also has
// its position in the Go struct's declaration, which array-form structs follow when decoded.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <functional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "msgpack/reader.hpp"
#include "msgpack/writer.hpp"
#include "os/compiler.hpp"

namespace memberlist::msgpack {

enum class Presence : std::uint8_t { always, unless_empty };  // unless_empty: Go's `omitempty`

template <class Access>
struct Field {
    std::string_view key;
    std::size_t declared;
    Access access;  // member pointer, or function from struct to member
    Presence presence = Presence::always;

    // Returns the struct member of `owner` that this Field describes; const if `owner` is const.
    template <class Struct>
    constexpr auto& of(Struct& owner) const {
        return std::invoke(access, owner);
    }
};
template <class Access>
Field(std::string_view, std::size_t, Access) -> Field<Access>;
template <class Access>
Field(std::string_view, std::size_t, Access, Presence) -> Field<Access>;

// Specialized for each struct, with a member `static constexpr std::tuple fields`.
template <class Struct>
struct Schema;

// Checks that keys ascend and that the declared positions are a permutation of 0, 1, 2, ...
template <class Struct>
constexpr bool schema_is_sound() {
    return std::apply(
        [](const auto&... field) {
            const std::array keys{field.key...};
            std::array<int, sizeof...(field)> uses{};
            (++uses.at(field.declared), ...);
            for (std::size_t i = 0; i < keys.size(); ++i) {
                if (uses[i] != 1 || (i > 0 && keys[i - 1] >= keys[i])) return false;
            }
            return true;
        },
        Schema<Struct>::fields);
}

// Calls `function` with all fields of a struct. Unlike std::apply(), it is always inlined, so that
// `function` sees the keys and their sizes as constants.
template <class Struct, class Function>
[[gnu::always_inline]] inline auto with_fields(const Function& function) {
    constexpr std::size_t fields = std::tuple_size_v<decltype(Schema<Struct>::fields)>;
    const auto call = [&]<std::size_t... index>(std::index_sequence<index...>) MEMBERLIST_INLINED {
        return function(std::get<index>(Schema<Struct>::fields)...);
    };
    return call(std::make_index_sequence<fields>());
}

// Whether Go's `omitempty` leaves the field out; nil and empty are treated alike.
inline bool is_empty(std::integral auto value) { return value == 0; }
inline bool is_empty(std::string_view value) { return value.empty(); }
inline bool is_empty(BytesView value) { return value.empty(); }
inline bool is_empty(const NilableBytes& value) { return value.bytes.empty(); }

// A field that holds several values, such as a list, reads and writes itself.
template <class T>
concept WritesItself = requires(const T& value, Writer& writer) {
    value.write_to(writer);
};
template <class T>
void read_value(Reader& reader, T& value) {
    if constexpr (requires { value.read_from(reader); }) {
        value.read_from(reader);
    } else {
        reader.read(value);
    }
}

template <class Access, class Struct>
[[gnu::always_inline]] inline bool is_written(const Field<Access>& field, const Struct& value) {
    if constexpr (requires { is_empty(field.of(value)); }) {
        return field.presence == Presence::always || !is_empty(field.of(value));
    } else {
        return true;
    }
}

// The bytes that a field takes with its key. Fields that write themselves make their own room.
template <class Access, class Struct>
[[gnu::always_inline]] inline std::size_t written_bytes(const Field<Access>& field, const Struct& value) {
    if (!is_written(field, value)) return 0;
    if constexpr (WritesItself<std::remove_cvref_t<decltype(field.of(value))>>) {
        return 1 + field.key.size();
    } else {
        return 1 + field.key.size() + encoded_bytes(field.of(value));
    }
}

template <class Struct>
[[gnu::always_inline]] inline std::size_t struct_bytes(const Struct& value) {
    return with_fields<Struct>([&](const auto&... field)
                                   MEMBERLIST_INLINED { return (1 + ... + written_bytes(field, value)); });
}

template <class Struct>
void write_struct(Writer& writer, const Struct& value) {
    static_assert(schema_is_sound<Struct>());
    static_assert(std::tuple_size_v<decltype(Schema<Struct>::fields)> < 0x10);
    with_fields<Struct>([&](const auto&... field) MEMBERLIST_INLINED {
        const std::size_t bytes = struct_bytes(value);
        std::uint8_t* at = writer.room_for(bytes);
        *at++ = static_cast<std::uint8_t>((0x80u + ... + static_cast<unsigned>(is_written(field, value))));
        const auto write_field = [&](const auto& next) MEMBERLIST_INLINED {
            if (!is_written(next, value)) return;
            at = put_key(at, next.key);
            const auto& member = next.of(value);
            if constexpr (WritesItself<std::remove_cvref_t<decltype(member)>>) {
                writer.end_at(at);
                member.write_to(writer);
                at = writer.room_for(bytes);
            } else {
                at = put(at, member);
            }
        };
        (write_field(field), ...);
        writer.end_at(at);
    });
}

// Reads the field that `matches` selects, or skips the value if there is none.
template <class Struct, class Matches>
void read_matching_field(Reader& reader, Struct& value, const Matches& matches) {
    const auto read_if_matching = [&](const auto& field) {
        if (!matches(field)) return false;
        read_value(reader, field.of(value));
        return true;
    };
    const bool is_known = std::apply([&](const auto&... field) { return (read_if_matching(field) || ...); },
                                     Schema<Struct>::fields);
    if (!is_known) reader.skip();
}

// Reads the fields that come in wire order, as in every message of a Go node. Returns how many.
template <class Struct>
std::uint64_t read_ordered_fields(Reader& reader, Struct& value, std::uint64_t size) {
    std::uint64_t left = size;
    // This local copy of the reader stays in registers, because only inlined functions see it.
    Reader next = reader;
    const auto read_if_next = [&](const auto& field) MEMBERLIST_INLINED {
        if (left == 0 || !next.take_key(field.key)) return;
        --left;
        auto& member = field.of(value);
        if constexpr (requires { next.read_usual(member); }) {
            if (next.read_usual(member)) return;
        }
        reader = next;
        read_value(reader, member);
        next = reader;
        if (reader.has_failed()) left = 0;
    };
    with_fields<Struct>([&](const auto&... field) MEMBERLIST_INLINED { (read_if_next(field), ...); });
    reader = next;
    return size - left;
}

// The size of the struct at the start of `input`, if it has all its fields, in wire order and in
// their usual forms. Otherwise returns 0, and only read_struct() or Reader::skip() can find the
// struct's end.
template <class Struct>
std::size_t usual_struct_bytes(BytesView input) {
    constexpr std::size_t fields = std::tuple_size_v<decltype(Schema<Struct>::fields)>;
    if (input.empty() || input.front() != (0x80u | fields)) return 0;
    Reader next(input.subspan(1), 0);
    Struct unused;
    const bool is_usual = with_fields<Struct>([&](const auto&... field) MEMBERLIST_INLINED {
        return ((next.take_key(field.key) && next.read_usual(field.of(unused))) && ...);
    });
    return is_usual ? input.size() - next.rest().size() : 0;
}

// Go: decode.go kStruct. Accepts a map in any order, where the last of equal keys wins; an array in
// declaration order, which may be shorter or longer than the struct; and nil. Missing fields of
// `value` stay unchanged.
template <class Struct>
void read_struct(Reader& reader, Struct& value) {
    const auto head = reader.read_struct_head();
    const std::uint64_t first = head.is_array ? 0 : read_ordered_fields(reader, value, head.size);
    for (std::uint64_t i = first; i < head.size && !reader.has_failed(); ++i) {
        if (head.is_array) {
            read_matching_field(reader, value, [&](const auto& field) { return field.declared == i; });
        } else {
            const std::string_view key = reader.read_key();
            read_matching_field(reader, value, [&](const auto& field) { return field.key == key; });
        }
    }
}

}  // namespace memberlist::msgpack
