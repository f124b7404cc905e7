// Setting: one row in a table of settings, such as api/settings.hpp. It describes a field that
// holds a truth value, a number or a duration. validate() checks the field with it, and the agent
// makes an option and its help from it. The setting's default is the field's initial value.
#pragma once

#include <concepts>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "base/advice.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist {

// All values are numbers here: a truth value is 0 or 1, and a duration is its count of ticks.
struct SettingRange {
    constexpr SettingRange() = default;
    constexpr SettingRange(std::uint64_t from, std::uint64_t to, bool or_zero = false)
        : lowest(from), highest(to), allows_zero(or_zero) {}
    constexpr SettingRange(Duration from, Duration to)
        : SettingRange(static_cast<std::uint64_t>(from.count()), static_cast<std::uint64_t>(to.count())) {}

    bool contains(std::uint64_t value) const {
        return (value >= lowest && value <= highest) || (allows_zero && value == 0);
    }

    // Returns the range in words, such as "1 to 100". `text` formats each bound.
    std::string to_string(std::string (*text)(std::uint64_t)) const {
        return (allows_zero ? "0 or " : "") + text(lowest) + " to " + text(highest);
    }

    std::uint64_t lowest = 0;
    std::uint64_t highest = 1;
    /// Zero is allowed, too, besides the values from `lowest` to `highest`.
    bool allows_zero = false;
};

// How the agent's command-line option for a setting differs from the usual form.
struct SettingFlag {
    /// An additional name for the option, listed before the one derived from the field.
    std::string_view name = {};
    bool is_switch = false;          ///< The option takes no value.
    std::string_view excludes = {};  ///< An option that cannot be combined with this one.
};

template <class Owner>
struct Setting {
    // Fundamental types, because std::size_t is one of them and differs between platforms.
    using Field = std::variant<bool Owner::*, unsigned char Owner::*, unsigned Owner::*,
                               unsigned long Owner::*, unsigned long long Owner::*, Duration Owner::*>;

    /// The heading under which the agent's help lists the option.
    std::string_view group;
    std::string_view name;  ///< The name of the field.
    Field field;
    SettingRange range;
    std::string_view help;  ///< docs/configuration.md shows the first sentence.
    SettingFlag flag = {};

    template <class Value>
    bool holds() const {
        return std::holds_alternative<Value Owner::*>(field);
    }

    std::uint64_t get(const Owner& owner) const {
        return std::visit([&](auto member) { return number_of(owner.*member); }, field);
    }

    void set(Owner& owner, std::uint64_t value) const {
        std::visit([&]<class Value>(Value Owner::*member) { owner.*member = static_cast<Value>(value); },
                   field);
    }

private:
    static std::uint64_t number_of(Duration time) { return static_cast<std::uint64_t>(time.count()); }
    static std::uint64_t number_of(std::integral auto number) { return static_cast<std::uint64_t>(number); }
};

inline Error wrong_setting(std::string_view field, const std::string& value, const std::string& allowed) {
    return config_error(field, "is " + value + ", must be " + allowed);
}

inline std::string setting_number(std::uint64_t number) { return std::to_string(number); }

inline std::string setting_milliseconds(std::uint64_t ticks) {
    const std::chrono::duration<double, std::milli> milliseconds = Duration(ticks);
    std::string number = std::to_string(milliseconds.count());
    number.erase(number.find_last_not_of('0') + 1);
    if (number.ends_with('.')) number.pop_back();
    return number + " ms";
}

template <class Owner>
void copy_settings(std::span<const Setting<std::type_identity_t<Owner>>> rows, const Owner& from,
                   std::type_identity_t<Owner>& to) {
    for (const Setting<Owner>& row : rows) row.set(to, row.get(from));
}

// Returns an error for the first field that is out of its range. `prefix` goes before its name.
template <class Owner>
Result<void> check_settings(std::span<const Setting<std::type_identity_t<Owner>>> rows, const Owner& owner,
                            std::string_view prefix = {}) {
    for (const Setting<Owner>& row : rows) {
        if (row.range.contains(row.get(owner))) continue;
        const auto text = row.template holds<Duration>() ? setting_milliseconds : setting_number;
        return wrong_setting(std::string(prefix).append(row.name), text(row.get(owner)),
                             row.range.to_string(text));
    }
    return {};
}

}  // namespace memberlist
