#include "text/iso_time.hpp"

#include <array>
#include <cstdio>

namespace memberlist::tools {

std::string iso_time(std::chrono::system_clock::time_point time) {
    using namespace std::chrono;
    const auto midnight = floor<days>(time);
    const year_month_day date(midnight);
    const hh_mm_ss clock(floor<milliseconds>(time - midnight));
    const auto number = [](auto duration) { return static_cast<int>(duration.count()); };
    std::array<char, 64> text{};
    std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02d:%02d:%02d.%03dZ",
                  static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                  static_cast<unsigned>(date.day()), number(clock.hours()), number(clock.minutes()),
                  number(clock.seconds()), number(clock.subseconds()));
    return text.data();
}

}  // namespace memberlist::tools
