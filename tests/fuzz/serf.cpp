// Serf's core: a node that receives messages, states and acknowledgements. Input: pieces, each a
// choice, a length of two bytes, and that many bytes.
#include "serf/core/core.hpp"

#include "fuzz_target.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::fuzz {
namespace {

struct Literal final : serf::Matcher {
    bool matches(std::string_view expression, std::string_view text) override { return expression == text; }
};

Node member(std::string name, std::uint8_t host) {
    Node node;
    node.name = std::move(name);
    node.address = {.ip = *IpAddress::from_bytes(Bytes{10, 0, 0, host}), .port = 7946, .scope_id = 0};
    return node;
}

void receive(serf::Core& core, TimePoint now, std::uint8_t choice, BytesView piece) {
    const Node other = member("other", 2);
    switch (choice % 8) {
        case 0: return core.merge_state(now, piece, serf::OldEvents::report);
        case 1: return core.merge_state(now, piece, serf::OldEvents::skip);
        case 2: return core.on_ping_complete(other, std::chrono::milliseconds(piece.size()), piece);
        case 3: return core.on_gone(now, other);
        case 4: return core.on_joined(now, other);
        default: return core.on_message(now, piece);
    }
}

// The node must send only readable messages, and bound its memory.
void check(serf::Core& core, TimePoint now) {
    for (const serf::Output& output : core.take_outputs()) {
        const auto* const sent = std::get_if<serf::SendMessage>(&output);
        if (sent != nullptr) FUZZ_CHECK(!sent->message.empty());
    }
    for (const Bytes& message : core.broadcasts(now, 2, 1'400))
        FUZZ_CHECK(!message.empty() && message.size() <= 1'400);
    FUZZ_CHECK(core.context().members.size() <= 2);
    FUZZ_CHECK(core.context().clock.now() <= serf::LamportClock::highest + 1);
}

}  // namespace

void fuzz_one(BytesView input) {
    Literal matcher;
    serf::CoreConfig config;
    config.name = "us";
    config.keyring = Keyring::create(Bytes(16, 1)).value();
    config.keeps_snapshot = true;
    serf::Core core(std::move(config), Rng(1), matcher);
    TimePoint now{std::chrono::hours(1)};
    core.start(now);
    core.on_joined(now, member("us", 1));
    core.on_joined(now, member("other", 2));
    for (Input script(input); !script.is_empty();) {
        const std::uint8_t choice = script.byte();
        receive(core, now, choice, script.take(script.u16()));
        now += std::chrono::milliseconds(100);
        core.on_deadline(now);
        check(core, now);
    }
    static_cast<void>(serf::parse_snapshot(core.snapshot(), false));
}

}  // namespace memberlist::fuzz
