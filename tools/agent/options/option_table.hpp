// OptionTable: the rows of all options, and how given texts become Options.
#pragma once

#include "agent/options/option_row.hpp"

namespace memberlist::agent {

class OptionTable {
public:
    OptionTable();

    // Returns all rows, in the order of the help.
    const OptionRows& rows() const { return rows_; }
    // Finds an option by any of its names, written with the dashes. Returns null if there is none.
    const OptionRow* find(const std::string& name) const;

    // Reads each value, checks what the options need and exclude, and fills in what follows from
    // them. An error begins with the origin of the option at fault. Error: `invalid_argument`.
    Result<Options> read(const GivenOptions& given, ConfigSources sources) const;

private:
    Result<void> check_rules(const GivenOptions& given, bool runs_serf) const;

    OptionRows rows_;
};

}  // namespace memberlist::agent
