// CoreConfig: the settings of Serf's core, with Go's defaults.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/keyed_hash.hpp"
#include "memberlist/capabilities.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/log.hpp"
#include "memberlist/time.hpp"
#include "serf/config.hpp"

namespace memberlist::serf {

// Of its base, it holds the fields that have a row in serf/settings.hpp, `tags` and
// `is_consul_client`. The others keep their defaults.
struct CoreConfig : Config {
    std::string name;
    std::shared_ptr<Keyring> keyring;  // null: no encryption
    std::shared_ptr<Clock> clock;      // only its time_of_day() is used; null: the system's
    // Whether the shell saves the keys after each change (SaveKeys).
    bool saves_keys = false;
    HashKey hash_key;  // secret
    LogLevel log_level = LogLevel::info;

    std::uint32_t retransmit_mult = 4;
    Duration gossip_interval = std::chrono::milliseconds(200);
    // The largest message that fits into a gossip packet.
    std::size_t gossip_bytes_max = 1'300;

    // A query's answers are accepted for this many gossip intervals, more in large clusters.
    std::uint32_t query_timeout_mult = 16;
    Duration recent_intent_timeout = std::chrono::minutes(5);

    bool keeps_snapshot = false;
    bool has_metrics = false;
    // How often the queues are measured, if there are metrics. Zero: never.
    Duration queue_check_interval = std::chrono::seconds(30);
};

// Limits on what other nodes can make us store or do. Go has few of them. LimitWarnings reports
// those that are reached.
struct CoreLimits {
    // The largest message, and the largest user event or query in it. Go sends no larger events,
    // and by default no queries of more than 1 KiB.
    static constexpr std::size_t message_bytes = 65'535;
    static constexpr std::size_t event_bytes = 9'216;
    // As in memberlist.
    static constexpr std::size_t name_bytes = 512;
    // Members that left or failed. Beyond that, those who went first are forgotten early.
    static constexpr std::size_t gone_members = 65'536;
    static constexpr std::size_t gone_name_bytes = 4 * 1024 * 1024;
    // The part of our state that names members. Together with the events, that is at most 12 MiB.
    // Memberlist's own part gets the rest of the 20 MiB that a peer accepts, less some for what
    // surrounds both.
    static constexpr std::size_t state_member_bytes = 4 * 1024 * 1024;
    static constexpr std::size_t memberlist_state_bytes = 8 * 1024 * 1024 - 64 * 1024;
    // Intents about nodes that we do not know.
    static constexpr std::size_t recent_intents = 8'192;
    // Events and queries that are remembered to recognize repetitions.
    static constexpr std::size_t history_bytes = 8 * 1024 * 1024;
    // Lamport times that are remembered, as in Go, and messages of one time. Each new message is
    // compared with all others of its time.
    static constexpr std::size_t history_slots = 512;
    static constexpr std::size_t history_entries = 1'024;
    // User events that are being coalesced.
    static constexpr std::size_t collected_bytes = 8 * 1024 * 1024;
    // Queries that wait for our answer, and queries of ours.
    static constexpr std::size_t open_queries = 1'024;
    // Replies to all open queries of ours. The application may keep them until the query ends.
    static constexpr std::size_t reply_bytes = 32 * 1024 * 1024;
    // Answers that this node sends without the application, including acknowledgements, and answers
    // that it relays or asks others to relay. One packet can hold 255 queries, and its sender
    // chooses where the answers go.
    static constexpr std::size_t answers_per_second = 1'000;
    static constexpr std::size_t relays_per_second = 500;
    // Changes of our keys that are saved at once, because the application may write a file each
    // time. Further ones are collected for a moment and saved together.
    static constexpr std::size_t key_saves_per_second = 10;
    // Keys that queries may install. A packet from a stranger is tried with each.
    static constexpr std::size_t keys = 128;
    // The largest answer. Leaves room in a datagram for the label and encryption.
    static constexpr std::size_t answer_bytes = 65'000;
    // Members that pass on the same answer. Go: 255.
    static constexpr std::size_t relays_per_answer = 9;
    // The most names of events and queries with a counter of their own.
    static constexpr std::size_t counted_names = 256;
    static constexpr std::size_t counted_name_bytes = 128;
    // The estimated time for regular expressions in the filters of queries, in microseconds; the
    // same again for Consul's events. One packet can use up a second's time at once.
    static constexpr std::size_t matching_time_per_second = 4'000;
};

}  // namespace memberlist::serf
