// Helpers that format members and lists of names for the text of the doctor's findings.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "doctor/observations.hpp"
#include "memberlist/text.hpp"
#include "text/text_table.hpp"

namespace memberlist::tools {

inline constexpr const char* own_limit_advice =
    "This is a limit of the doctor, and no fault of the cluster: it reads up to 256 MiB and 100,000 members.";

inline std::string shown(std::string_view name) {
    return readable_text(name, name_bytes_shown, TextForm::sentence);
}

// Formats a member as "db-1 (10.0.0.1:7946)".
inline std::string shown(const ObservedMember& member) {
    return shown(member.name) + " (" + member.address.to_string() + ")";
}

// Formats a list as "a", "a and b", "a, b and c", or "a, b, c, d and 7 others".
inline std::string shown(const std::vector<std::string>& names) {
    constexpr std::size_t names_max = 5;
    const std::size_t listed = names.size() <= names_max ? names.size() : names_max - 1;
    std::string text;
    for (std::size_t i = 0; i < listed; ++i) {
        const bool is_last = i + 1 == names.size();
        text += (i == 0 ? "" : is_last ? " and " : ", ") + shown(names[i]);
    }
    if (listed < names.size()) text += " and " + std::to_string(names.size() - listed) + " others";
    return text;
}

// Makes a verb agree with the number of its subjects: "lists" for one, "list" for several.
inline std::string verb(const std::string& plural, std::size_t subjects) {
    return subjects == 1 ? plural + "s" : plural;
}

}  // namespace memberlist::tools
