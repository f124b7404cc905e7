// SeedJoining: joins seeds in the background, so that no application needs a loop for it.
//
// - A node that is alone, or that was refused, tries its seeds until one accepts it. These are the
//   configured seeds, and the host names through which the application has joined before. The
//   pauses grow from one second to half a minute. One attempt begins when `founding_delay` ends.
// - A node that knows other members checks from time to time whether one of the configured seeds
//   leads to a node that it does not list, and joins that one. Groups that started apart, because
//   each found other addresses under the same name, thus become one cluster. The pauses between
//   these checks double until they reach `seed_rejoin_interval`.
// - Without that interval and without healing, all this ends for good once a seed is reached, as
//   `retry_join` does in Serf and Consul.
//
// The Reconnector decides about addresses that may have passed to another cluster.
//
// Names are looked up anew each time. Nothing happens after a leave or while any join is under way.
// Each pause varies by a quarter, so that nodes that started together do not dial together. Go has
// no counterpart; its users write this loop themselves.
#pragma once

#include <optional>

#include "base/rng.hpp"
#include "core/sync/reconnector.hpp"
#include "endpoint/endpoint_config.hpp"

namespace memberlist::endpoint {

struct OperationContext;

class SeedJoining {
public:
    static constexpr Duration first_pause = std::chrono::seconds(1);
    static constexpr Duration longest_pause = std::chrono::seconds(30);
    // Futile ones by all members together, once their pauses have reached `seed_rejoin_interval`.
    static constexpr std::size_t checks_per_interval = 8;
    // For one attempt with all seeds.
    static constexpr Duration timeout = std::chrono::seconds(30);
    // Members that start or stop together do so within this time.
    static constexpr Duration together = std::chrono::seconds(5);

    // `config` and `reconnector` outlive this object.
    SeedJoining(const EndpointConfig& config, core::Reconnector& reconnector, Rng rng);

    void start(TimePoint now);
    // `seed`, which need not be a configured one, has led to a member.
    void on_reached(const std::string& seed);
    void on_event(const Event& event);
    std::optional<TimePoint> next_deadline() const;
    // Begins a join if it is time for one.
    void on_deadline(OperationContext& context);

private:
    // Whether we also join the names that the application has joined.
    bool retries_for_application() const;
    void join_because_alone(OperationContext& context);
    bool joins_only_once() const;
    void rejoin_seeds(OperationContext& context);

    const EndpointConfig& config_;
    core::Reconnector& reconnector_;
    Rng rng_;
    std::optional<TimePoint> next_;
    TimePoint alone_since_;                     // the first attempt since we last had company
    std::size_t attempts_ = 0;                  // those that have lengthened the pause
    std::optional<TimePoint> seed_rejoin_due_;  // only while we have company
    bool has_reached_a_host_name_ = false;
    bool is_second_look_due_ = false;
};

}  // namespace memberlist::endpoint
