// Streams that clients can follow over HTTP: events and the log.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "agent/commands/commands.hpp"
#include "agent/events/event_feed.hpp"

namespace memberlist::agent {

// Returns the next server-sent events, each with one line of data. Never blocks: if there are none,
// returns an empty text. EventFeed::watch() and LogHistory::watch() say when to ask again.
using NextMessages = std::function<std::string()>;

// Returns the stream of a follower's events, beginning with those from before it subscribed. The
// follower's feed must outlive the result.
NextMessages messages_for(std::shared_ptr<EventFeed::Follower> follower);
// Follows the agent's events. `kinds` selects some of them, such as "member-join,query:load", and
// requires --serf; empty means all. A reader that is too slow loses events; the event `dropped`
// says how many. `after`: see EventFeed::follow(). Error: `invalid_argument`.
Result<NextMessages> follow_events(CommandContext& node, const std::string& kinds,
                                   std::optional<std::uint64_t> after = std::nullopt);
// Returns the same stream of events, in which those with a payload keep only what the status page
// shows of them, and have the field `withheld`.
NextMessages without_payloads(NextMessages events);
// Follows the log, beginning with its latest lines. `level` is the lowest level to include, such as
// "info". Error: `invalid_argument` for an unknown level, or without --serf.
Result<NextMessages> follow_log(CommandContext& node, const std::string& level);

}  // namespace memberlist::agent
