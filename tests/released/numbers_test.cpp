// The numbers of the released enumerators and event kinds, which programs store and compare.
#include "memberlist/broadcast_queue.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/testing.hpp"
#include "memberlist/transports.hpp"
#include "released/types.hpp"
#include "serf/consul_services.hpp"
#include "serf/serf.hpp"
#include "support/catch.hpp"

namespace memberlist::released {

namespace {

// Checks that the enumerators have the numbers from `number` on.
template <class Enum>
void check_numbers(std::initializer_list<Enum> enumerators, int number = 0) {
    for (const Enum enumerator : enumerators) CHECK(static_cast<int>(enumerator) == number++);
}

template <class Variant, class... Kinds>
void check_kinds() {
    CHECK(std::variant_size_v<Variant> == sizeof...(Kinds));  // a new kind breaks std::visit
    check_numbers({Variant(Kinds()).index()...});
}

}  // namespace

TEST_CASE("errors keep their numbers and names", "[numbers]") {
    struct Row {
        Errc code;
        int number;
        std::string name;
    };
    static const std::vector<Row> rows{
        {Errc::ok, 0, "ok"},
        {Errc::invalid_argument, 1, "invalid_argument"},
        {Errc::invalid_key, 2, "invalid_key"},
        {Errc::unknown_key, 3, "unknown_key"},
        {Errc::primary_key_in_use, 4, "primary_key_in_use"},
        {Errc::would_deadlock, 5, "would_deadlock"},
        {Errc::unknown_node, 6, "unknown_node"},
        {Errc::message_too_large, 7, "message_too_large"},
        {Errc::shutting_down, 8, "shutting_down"},
        {Errc::operation_canceled, 9, "operation_canceled"},
        {Errc::timed_out, 10, "timed_out"},
        {Errc::join_failed, 11, "join_failed"},
        {Errc::join_refused, 12, "join_refused"},
        {Errc::own_address, 13, "own_address"},
        {Errc::no_response, 14, "no_response"},
        {Errc::resolve_failed, 15, "resolve_failed"},
        {Errc::stream_closed, 16, "stream_closed"},
        {Errc::remote_error, 17, "remote_error"},
        {Errc::bind_failed, 18, "bind_failed"},
        {Errc::encryption_failed, 19, "encryption_failed"},
        {Errc::empty_message, 20, "empty_message"},
        {Errc::truncated, 21, "truncated"},
        {Errc::malformed_message, 22, "malformed_message"},
        {Errc::unknown_message_type, 23, "unknown_message_type"},
        {Errc::malformed_label, 24, "malformed_label"},
        {Errc::label_mismatch, 25, "label_mismatch"},
        {Errc::unexpected_label, 26, "unexpected_label"},
        {Errc::unsupported_encryption, 27, "unsupported_encryption"},
        {Errc::decrypt_failed, 28, "decrypt_failed"},
        {Errc::not_encrypted, 29, "not_encrypted"},
        {Errc::not_decryptable, 30, "not_decryptable"},
        {Errc::bad_checksum, 31, "bad_checksum"},
        {Errc::malformed_compound, 32, "malformed_compound"},
        {Errc::truncated_compound, 33, "truncated_compound"},
        {Errc::unknown_compression, 34, "unknown_compression"},
        {Errc::malformed_compression, 35, "malformed_compression"},
        {Errc::nesting_too_deep, 36, "nesting_too_deep"},
        {Errc::limit_exceeded, 37, "limit_exceeded"},
        {Errc::incompatible_protocol, 38, "incompatible_protocol"},
        {Errc::refused_by_policy, 39, "refused_by_policy"},
        {Errc::unknown_sender, 40, "unknown_sender"},
        {Errc::unhandled_topic, 41, "unhandled_topic"},
        {Errc::future_broadcast, 42, "future_broadcast"},
        {Errc::stale_broadcast, 43, "stale_broadcast"},
    };
    for (const Row& row : rows) {
        CHECK(make_error_code(row.code).value() == row.number);
        CHECK(errc_name(row.code) == row.name);
    }
    CHECK(std::string(error_category().name()) == "memberlist");
}

TEST_CASE("the other enumerators keep their numbers", "[numbers]") {
    check_numbers({BroadcastEnd::sent, BroadcastEnd::invalidated, BroadcastEnd::dropped});
    check_numbers({CompressionMethod::none, CompressionMethod::lzw, CompressionMethod::lz4});
    check_numbers({LogLevel::trace, LogLevel::debug, LogLevel::info, LogLevel::warn, LogLevel::error});
    check_numbers({NodeState::alive, NodeState::suspect, NodeState::dead, NodeState::left});
    check_numbers(
        {TextForm::utf8, TextForm::printable, TextForm::quoted, TextForm::field, TextForm::sentence});
    check_numbers({SendMode::packet, SendMode::stream, SendMode::automatic});
    check_numbers({SenderEvidence::address, SenderEvidence::name, SenderEvidence::relayed});
    using serf::MemberChange, serf::MemberStatus;
    using Kind = serf::QueryReply::Kind;
    check_numbers({MemberChange::join, MemberChange::leave, MemberChange::failed, MemberChange::update,
                   MemberChange::reap});
    check_numbers({MemberStatus::none, MemberStatus::alive, MemberStatus::leaving, MemberStatus::left,
                   MemberStatus::failed});
    check_numbers({Kind::ack, Kind::answer, Kind::end});
}

TEST_CASE("states keep their names", "[numbers]") {
    const auto names = [](auto name_of, auto last) {
        std::string all;
        for (int i = 0; i <= static_cast<int>(last); ++i)
            all.append(name_of(static_cast<decltype(last)>(i))) += ' ';
        return all;
    };
    CHECK(names(node_state_name, NodeState::left) == "alive suspect dead left ");
    CHECK(names(log_level_name, LogLevel::error) == "TRACE DEBUG INFO WARN ERR ");
    CHECK(names(serf::member_status_name, serf::MemberStatus::failed) == "none alive leaving left failed ");
    CHECK(names(serf::member_change_name, serf::MemberChange::reap) ==
          "member-join member-leave member-failed member-update member-reap ");
}

TEST_CASE("events keep their kinds, in the same order", "[numbers]") {
    check_kinds<Event, NodeJoined, NodeLeft, NodeUpdated, NodeSuspected, NodeUnreachable, NodeRefuted,
                NameConflict, UserMessage, SeedsTried>();
    check_kinds<serf::Event, serf::MemberEvent, serf::UserEvent, serf::Query, serf::NameLost, SeedsTried>();
}

TEST_CASE("the enumerators of the transports keep their numbers", "[numbers]") {
    using enum transports::TlsErrc;
    check_numbers({transports::Framing::dskit, transports::Framing::alertmanager});
    check_numbers({expired_certificate, unknown_ca, wrong_name, bad_certificate, missing_certificate,
                   refused_by_peer, plaintext_peer, failed},
                  1);
}

TEST_CASE("the enumerators of Consul's services keep their numbers", "[numbers]") {
    check_numbers({serf::ConsulHealth::passing, serf::ConsulHealth::warning, serf::ConsulHealth::critical});
    check_numbers({serf::ConsulFailover::verified, serf::ConsulFailover::any, serf::ConsulFailover::off});
}

// The owners were computed with the formula in docs/internals/topics.md.
TEST_CASE("keys keep their owners, so that releases in one cluster agree", "[numbers]") {
    testing::Network network;
    Config config;
    config.log = nullptr;
    std::vector<Memberlist> nodes;
    for (const char* name : {"a", "b", "c", "d", "e"}) {
        config.name = name;
        nodes.push_back(network.create(config).value());
        if (nodes.size() > 1) REQUIRE(nodes.back().join(nodes.front().local_node().address.to_string()));
    }
    network.run_for(10s);
    std::string owners;
    for (int i = 0; i < 30; ++i)
        owners += nodes.front().snapshot().owner("clé " + std::to_string(i)).value().name;
    CHECK(owners == "ccedeeabdccaecccecccacbcceacdd");
    std::string ranking;
    for (const Node& owner : nodes.front().snapshot().owners("clé 0", 9)) ranking += owner.name;
    CHECK(ranking == "cebad");
}

}  // namespace memberlist::released
