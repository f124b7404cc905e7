// Allowance: lets something happen a limited number of times per interval.
#pragma once

#include <cstddef>

#include "memberlist/time.hpp"

namespace memberlist::core {

class Allowance {
public:
    explicit Allowance(std::size_t per_interval) : per_interval_(per_interval) {}

    // Returns false if the allowance is used up. An interval begins with its first call.
    bool take(TimePoint now, Duration interval) {
        if (now >= renewed_) {
            left_ = per_interval_;
            renewed_ = now + interval;
        }
        if (left_ == 0) return false;
        --left_;
        return true;
    }

private:
    std::size_t per_interval_;
    TimePoint renewed_{};
    std::size_t left_ = 0;  // until `renewed_`
};

}  // namespace memberlist::core
