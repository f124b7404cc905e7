// One row for each number in TableStats, for the JSON, the MetricsSink and Prometheus.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "memberlist/stats.hpp"

namespace memberlist {

struct TableRow {
    std::string_view metric;
    const char* help = "";
    std::uint64_t (*value_in)(const TableStats&) = nullptr;
    bool is_counter = false;

    std::string json_name() const { return std::string(metric.substr(metric.rfind('.') + 1)); }
};

inline constexpr const char* table_label = "table";
inline constexpr std::string_view failed_pulls_metric = "memberlist.table.failed_pulls";

inline constexpr std::array<TableRow, 5> table_rows{{
    {"memberlist.table.entries", "Entries of all members.",
     [](const TableStats& table) { return table.entries; }},
    {"memberlist.table.bytes", "Size of the entries of all members, in bytes.",
     [](const TableStats& table) { return table.bytes; }},
    {"memberlist.table.omitted_members", "Members whose entries do not fit the limit total_bytes.",
     [](const TableStats& table) { return table.omitted_members; }},
    {"memberlist.table.caught_up", "1 if the table has synced since the join, and otherwise 0.",
     [](const TableStats& table) -> std::uint64_t { return table.is_caught_up ? 1 : 0; }},
    {failed_pulls_metric, "Requests for missing entries that got no answer.",
     [](const TableStats& table) { return table.failed_pulls; }, true},
}};

}  // namespace memberlist
