// Seed: parses an address through which to join the cluster, written by the user in the form below.
// SeedMemory: remembers the seeds of recent joins, so that the node can join them again.
//
//   [name/]host[:port]        (Go: memberlist.go resolveAddr)
//
// The host may have one of dskit's prefixes: `dns+`, or for a service `dnssrv+` or `dnssrvnoa+`.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/address.hpp"
#include "memberlist/result.hpp"

namespace memberlist::endpoint {

struct Seed {
    std::string text;  ///< The seed as the user wrote it. Failures are reported under this text.
    std::string name;  ///< The node's name, if given.
    std::string host;  ///< A host name or an IP literal, a zone included.
    std::uint16_t port = 0;
    bool has_service_prefix = false;
    /// Whether the text names a port. With a service prefix, that port replaces the ports of the
    /// SRV records.
    bool has_port = false;

    // Fails with `invalid_argument`, whose message quotes the text and says what is wrong with it.
    static Result<Seed> parse(std::string_view text, std::uint16_t default_port);

    // Whether the host is the name of a service, whose SRV records name hosts and ports:
    // "_gossip._tcp.example.com", "_gossip._tcp" for the resolver's search domain, or Consul's
    // "_name._tag.service.consul".
    bool is_service() const { return has_service_prefix || host.starts_with('_'); }

    // The address of an IP literal, or nullopt for a host name. Fails with `resolve_failed` if this
    // machine does not have the IPv6 zone that the literal names.
    Result<std::optional<SocketAddress>> literal_address() const;
    // The error for a host that has no address.
    Error resolve_error(std::string_view reason) const;
};

// Remembers seeds as texts, since a name may resolve to another address later. Beyond `seeds_max`,
// the oldest seed is forgotten.
class SeedMemory {
public:
    explicit SeedMemory(std::size_t seeds_max) : seeds_max_(seeds_max) {}

    // A seed that is already remembered becomes the newest.
    void remember(const std::string& text);
    // Notes that the seed has led to the cluster. No effect on a seed that is not remembered.
    void prove(const std::string& text);
    // All remembered seeds, oldest first.
    std::vector<std::string> texts() const;
    // The seeds with a host name that have led to the cluster.
    std::vector<std::string> proven_names() const;

private:
    struct Entry {
        std::string text;
        bool is_name = false;
        bool is_proven = false;
    };

    std::size_t seeds_max_;
    std::deque<Entry> entries_;
};

}  // namespace memberlist::endpoint
