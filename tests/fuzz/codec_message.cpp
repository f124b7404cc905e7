// The trees of the debug tools. Input: a datagram, a user message's payload, a member's metadata
// and a user state, and all that one side of a connection sends.
#include "dissect/frame_tree.hpp"
#include "dissect/stream_splitter.hpp"
#include "dissect/tree_json.hpp"
#include "dissect/tree_text.hpp"
#include "fuzz_target.hpp"
#include "support/traffic.hpp"
#include "text/json_output.hpp"

namespace memberlist::fuzz {
namespace {

void check_trees(const tools::Layer& with_content, const tools::Layer& without) {
    FUZZ_CHECK(summary(with_content) == summary(without));
    const auto is_control = [](unsigned char byte) { return (byte < ' ' && byte != '\n') || byte == 0x7f; };
    FUZZ_CHECK(std::ranges::none_of(to_text(with_content) + content_outline(with_content), is_control));
    FUZZ_CHECK(to_json(with_content).find('\n') == std::string::npos);
}

}  // namespace

void fuzz_one(BytesView input) {
    tools::TreeOptions options;
    options.limits.decompressed_bytes = 16'384;
    tools::TreeReader deep(options, tools::TreeDepth::content);
    tools::TreeReader shallow(options);
    for (const Bytes& packet : {to_bytes(input), test::traffic::in_packet(input)})
        check_trees(deep.packet(packet), shallow.packet(packet));

    Bytes push_pull;
    wire::encode(wire::PushPull{false, {{"n", {}, 1, input, 1, 0, {}}}, input}, push_pull);
    check_trees(deep.stream(push_pull), shallow.stream(push_pull));

    Bytes rejoined;
    tools::split_stream({tools::Carrier::tcp, {}, {}, {}, to_bytes(input), {}},
                        [&](const tools::Arrival& message) {
                            append(rejoined, message.bytes);
                            check_trees(connection_tree(deep, message.bytes, {}, message.position),
                                        connection_tree(shallow, message.bytes));
                        });
    FUZZ_CHECK(are_equal(rejoined, input));
}

}  // namespace memberlist::fuzz
