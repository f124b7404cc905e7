// System services that an application can replace: Config::clock, Config::entropy and
// Config::resolver. Config::transport is the fourth (transport.hpp). For each one that is absent,
// the node uses the system's.
//
// The network of testing.hpp supplies all four itself and rejects a Config that sets any of them.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "memberlist/address.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

// The source of time for a node's probes, timeouts, deadlines and TimePoints such as
// Node::state_changed: a steady clock, plus the wall-clock time. Only EventStream::next(timeout),
// which blocks a thread, always uses the system's clock. Nodes may share a clock. Go has no
// counterpart.
//
// now() may run at any rate, stand still or jump. After a jump forward, the node does whatever has
// become due, like a process that was suspended; other nodes may have noticed its silence. When
// now() goes backward, the node treats it as standing still until it has caught up.
struct Clock {
    virtual ~Clock() = default;
    // Returns the current time. The allowed range is TimePoint{} to 2^62 ns (146 years) after it;
    // values outside it are clamped. Called often, on any thread. Must not throw or call the node.
    virtual TimePoint now() = 0;
    // Sets an alarm: calls `ring` once, on any thread, when now() reaches `due` or soon after.
    // Returns true if the alarm is set. Override it for a clock that does not run by itself, such
    // as one that a test advances.
    //
    // If it returns false, or `ring` is called too early, the node waits on its own and reads the
    // clock at least once a second. That suffices for a clock that runs at the usual rate, and a
    // jump is noticed within a second.
    //
    // Each call sets a separate alarm. There are few of them, because a node sets one only when its
    // next deadline is earlier than every pending alarm. An alarm that is no longer needed does no
    // harm. It does not keep the node alive, and may be dropped once the node has stopped. Called
    // on the node's thread. Must not throw.
    virtual bool ring_at(TimePoint due, std::function<void()> ring) {
        static_cast<void>(due);
        static_cast<void>(ring);
        return false;
    }
    // Returns the wall-clock time, which log records carry, and from which an absent
    // Config::first_incarnation comes. The numbers of a node's broadcasts on topics are derived
    // from this time, too, so it must be within a day of the other nodes' clocks. topic.hpp
    // describes what happens if the clock has gone back after a restart. Times before 1970 count as
    // 1970. Called on the node's thread, and by Memberlist::create() on the thread that called
    // create(). Must not throw or call the node.
    virtual std::chrono::system_clock::time_point time_of_day() { return std::chrono::system_clock::now(); }
};

// A source of unpredictable bytes: for encryption nonces, for the secret key with which names are
// hashed and, unless Config::random_seed is set, for the seed of the protocol's random choices. A
// predictable source breaks encryption, and lets others slow the node down with names whose hashes
// collide; use one only in tests. Go: crypto/rand.
struct Entropy {
    virtual ~Entropy() = default;
    // Fills `out` and returns true, or returns false if there is no entropy. On false, a message
    // that was to be encrypted is dropped and counted as `encryption_failed`, and
    // Memberlist::create() fails. Called on the node's thread, and by create() on the thread that
    // called it. Must not throw.
    virtual bool fill(std::span<std::uint8_t> out) = 0;
};

// Returns all addresses of a seed's host name, or an error. An empty list means `resolve_failed`.
// It may block: the node calls it on up to four separate threads, and a call may still be running
// when shutdown() has returned. Not called for IP literals. With your own resolver, the node looks
// up no SRV records: it passes the name of a service, such as "_gossip._tcp.example.com", to the
// resolver unchanged, and all addresses that come back get the port of the seed. Must not throw.
// Go: net.DefaultResolver, which the whole process shares.
using HostResolver = std::function<Result<std::vector<IpAddress>>(const std::string& host)>;

// Reads a compression that is not built in, such as the Snappy of Grafana's fork of memberlist.
// `algorithm` is the number in the message. Appends at most `output_max` bytes to `out`, or returns
// `unknown_compression`, `malformed_compression` or `limit_exceeded`. `data` comes from the
// network. Called on the node's thread. Must not throw anything but std::bad_alloc.
using Decompressor =
    std::function<Result<void>(std::uint8_t algorithm, BytesView data, std::size_t output_max, Bytes& out)>;

}  // namespace memberlist
