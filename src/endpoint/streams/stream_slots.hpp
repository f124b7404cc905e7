// StreamSlots: tracks the streams that occupy a limited number of slots, how many slots each source
// holds, and which stream should be closed to make room for a new one.
//
// Go bounds its push/pulls only in total. Not thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>

#include "base/strong_id.hpp"
#include "memberlist/address.hpp"

namespace memberlist::endpoint {

class StreamSlots {
public:
    using Ids = std::set<StreamId>;  // oldest first, since ids grow

    void add(const IpAddress& ip, StreamId id);
    // No effect on a stream that has no slot.
    void remove(const IpAddress& ip, StreamId id);

    std::size_t total() const { return all_.size(); }
    const Ids& all() const { return all_; }
    const Ids& of_address(const IpAddress& ip) const;
    std::size_t of_source(const IpAddress& ip) const;
    // The streams of the source of `ip`, by address.
    const std::map<IpAddress, Ids>& by_address(const IpAddress& ip) const;

    // Streams are counted together by source: an IPv4 address, or an IPv6 /64 network, all of which
    // one host may own.
    static IpAddress source_of(const IpAddress& ip);

    struct Candidate {
        StreamId id;
        bool at_once = false;  // close the stream even if it is younger than `accepted_grace`
    };
    // The oldest stream of all.
    std::optional<Candidate> oldest() const;
    // The oldest stream of the busiest address within the source of `ip`. The hosts of a LAN share
    // one source, and none of them may shut out the others. Sets `at_once` if the busiest address
    // has at least two more streams than `ip`. Without that, a busy address could renew its streams
    // before any of them is old enough to be closed.
    std::optional<Candidate> oldest_of_busiest(const IpAddress& ip) const;

private:
    Ids all_;
    std::map<IpAddress, std::map<IpAddress, Ids>> sources_;
};

}  // namespace memberlist::endpoint
