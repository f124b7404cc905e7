// These classes increment a field of Stats, and report the change to the MetricsSink under the name
// in the field's row (counter_rows.hpp). The row is found at compile time.
#pragma once

#include <array>
#include <atomic>

#include "base/counter_rows.hpp"
#include "base/metrics.hpp"

namespace memberlist {

// Counts what happens within a step of the node. MemberView publishes a copy after each step. Not
// thread-safe.
class Counters : public Stats {
public:
    explicit Counters(Metrics metrics = {}) : metrics_(std::move(metrics)) {}

    template <auto field>
    void count(std::uint64_t times = 1) {
        this->*field += times;
        if (times > 0) metrics_.count(metric_of<field>, times);
    }

private:
    Metrics metrics_;
};

// Counts what happens between the node's steps. The engine's thread counts, and any thread may call
// add_to().
class SharedCounters {
public:
    explicit SharedCounters(Metrics metrics) : metrics_(std::move(metrics)) {}

    template <auto field>
    void count(std::uint64_t times = 1) {
        set<field>(values_[row_of<field>].load(std::memory_order_relaxed) + times);
    }
    // Sets a gauge, or a total that is counted elsewhere. The sink is called only if the value has
    // changed.
    template <auto field>
    void set(std::uint64_t value) {
        const std::uint64_t before = values_[row_of<field>].load(std::memory_order_relaxed);
        if (value == before) return;
        values_[row_of<field>].store(value, std::memory_order_relaxed);
        if constexpr (counter_rows[row_of<field>].kind == CounterRow::counter) {
            metrics_.count(metric_of<field>, value - before);
        } else if constexpr (counter_rows[row_of<field>].kind != CounterRow::polled_gauge) {
            metrics_.gauge(metric_of<field>, static_cast<double>(value));
        }
    }

    void add_to(Stats& stats) const {
        for (std::size_t i = 0; i < values_.size(); ++i) {
            const auto add = [&]<class Number>(Number Stats::*field) {
                stats.*field += static_cast<Number>(values_[i].load(std::memory_order_relaxed));
            };
            std::visit(add, counter_rows[i].field);
        }
    }

private:
    const Metrics metrics_;
    std::array<std::atomic<std::uint64_t>, std::size(counter_rows)> values_{};
};

}  // namespace memberlist
