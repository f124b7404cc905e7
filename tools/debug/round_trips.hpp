// RoundTrips computes the statistics that ping(8) prints at its end.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace memberlist::tools {

class RoundTrips {
public:
    using Time = std::chrono::nanoseconds;

    void add(Time time);

    std::uint64_t count() const { return count_; }
    // In milliseconds.
    struct Summary {
        double min = 0;
        double mean = 0;
        double max = 0;
        double deviation = 0;  ///< The standard deviation, which ping(8) calls "mdev".

        // Returns min/mean/max/deviation, such as "0.201/0.244/0.290/0.036".
        std::string to_string() const;
    };
    // Needs at least one add().
    Summary summary() const;

private:
    std::uint64_t count_ = 0;
    // This field and the following ones are computed from times in milliseconds.
    double least_ = 0;
    double most_ = 0;
    double sum_ = 0;
    double sum_of_squares_ = 0;
};

double in_milliseconds(RoundTrips::Time time);
// Returns text such as "0.213 ms".
std::string milliseconds_text(RoundTrips::Time time);

}  // namespace memberlist::tools
