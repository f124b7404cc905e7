// OptionTable holds the definition (OptionRow) of every option of the agent, and parses the values
// that the user has given into Options.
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

    // Parses each given value, checks which options require or exclude each other, and fills in
    // derived values. An error's message begins with where the faulty option was set, such as a
    // flag or a file. Error: `invalid_argument`.
    Result<Options> read(const GivenOptions& given, ConfigSources sources) const;

private:
    Result<void> check_rules(const GivenOptions& given, bool runs_serf) const;

    OptionRows rows_;
};

}  // namespace memberlist::agent
