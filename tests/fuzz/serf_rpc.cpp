// The values of Serf's RPC. Input: what a client or an agent sends.
#include "fuzz_target.hpp"
#include "serf/rpc/records.hpp"

namespace memberlist::fuzz {

namespace {

using serf::rpc::Reader;
using serf::rpc::Value;

constexpr std::size_t value_bytes_max = 16 * 1024;

// The values up to the first error, and that error.
std::pair<std::vector<Value>, Errc> read(BytesView input, std::size_t piece) {
    Reader reader(value_bytes_max);
    std::vector<Value> values;
    Errc error = Errc::truncated;
    while (!input.empty() && error == Errc::truncated) {
        const std::size_t size = std::min(piece, input.size());
        reader.add(input.first(size));
        input = input.subspan(size);
        for (Value value; (error = reader.next(value)) == Errc::ok;) values.push_back(std::move(value));
    }
    return {std::move(values), error};
}

// Unlike ==, this takes a NaN to be the same as itself.
bool are_same(const Value& one, const Value& other) {
    return Value::to_msgpack(one) == Value::to_msgpack(other);
}

// `convert` either refuses the value or gives something that is written as it was read.
template <class Convert, class Write>
void check(const Value& value, const Convert& convert, const Write& write) {
    try {
        const auto meaning = convert(value);
        const Value written = write(meaning);
        FUZZ_CHECK(are_same(write(convert(written)), written));
    } catch (const Value::exception&) {  // refused
    }
}

}  // namespace

void fuzz_one(BytesView input) {
    const auto [values, error] = read(input, input.size());
    const auto [same, same_error] = read(input, 7);
    // A value that is too long may be read if it arrives at once.
    FUZZ_CHECK(same.size() <= values.size() || error != Errc::truncated);
    if (input.size() <= value_bytes_max) FUZZ_CHECK(are_same(values, same) && error == same_error);
    const auto write = [](const auto& meaning) { return serf::rpc::to_value(meaning); };
    for (const Value& value : values) {
        check(value, serf::rpc::members_of, [&](const auto& members) {
            return Value{{"Members", write(members)}};
        });
        check(value, serf::rpc::event_of,
              [](const serf::Event& event) { return serf::rpc::to_value(event, 3); });
        check(value, serf::rpc::reply_of, write);
        check(value, serf::rpc::key_answers_of, write);
        check(value, serf::rpc::coordinate_of, write);
    }
}

}  // namespace memberlist::fuzz
