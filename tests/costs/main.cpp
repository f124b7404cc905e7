// ordinary_calls TABLE [--record | --seed-set N]
//
// Measures each row of TABLE, prints it, and fails if one of its figures has become worse. --record
// writes the figures to TABLE instead. --seed-set chooses other seeds than those of the record,
// which are set 0.
#include <algorithm>
#include <array>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <numeric>
#include <sstream>
#include <stdexcept>
#include <utility>
#include <vector>

#include "calls.hpp"

namespace memberlist::costs {
namespace {

const Calls& calls() {
    static const Calls all = [] {
        Calls both = memberlist_calls();
        both.merge(serf_calls());
        return both;
    }();
    return all;
}

struct Column {
    double Figures::*figure;
    const char* unit;
    double unnoticed;  // a user does not notice a difference up to this
};
constexpr std::array columns{Column{&Figures::milliseconds, "ms", 3},
                             Column{&Figures::failed_percent, "% failed", 1},
                             Column{&Figures::kilobytes, "kB", 2}};

struct Row {
    std::string call;
    std::size_t members = 0;
    int delay_ms = 0;
    std::string condition;
    std::uint64_t seeds = 0;
    Figures figures;
    bool takes_median = false;  // of the times and bytes, because rare runs would sway their mean
};

Row parse(const std::string& line) {
    Row row;
    std::istringstream words(line);
    words >> row.call >> row.members >> row.delay_ms >> row.condition >> row.seeds;
    for (const Column& column : columns) words >> row.figures.*column.figure;
    const bool is_complete = !words.fail();
    std::string last;
    words >> last;
    row.takes_median = last == "median";
    const bool has_other_words = !last.empty() && !row.takes_median;
    if (!is_complete || has_other_words || !calls().contains(row.call) || row.members < 4 || row.seeds == 0)
        throw std::runtime_error("this is no row of the table: " + line);
    return row;
}

std::string text_of(const Row& row) {
    std::ostringstream line;
    line << std::left << std::setw(20) << row.call << std::right << std::setw(5) << row.members
         << std::setw(8) << row.delay_ms << "  " << std::left << std::setw(10) << row.condition << std::right
         << std::setw(5) << row.seeds << std::fixed << std::setprecision(1);
    for (const Column& column : columns) line << std::setw(10) << row.figures.*column.figure;
    if (row.takes_median) line << "  median";
    return line.str();
}

Condition condition_of(const std::string& word) {
    if (word == "healthy") return Condition::healthy;
    if (word == "vanished") return Condition::vanished;
    if (word == "lossy") return Condition::lossy;
    throw std::runtime_error("the condition '" + word + "' is not healthy, vanished or lossy");
}

double average(std::vector<double> values, bool takes_median) {
    if (values.empty()) return 0;
    std::ranges::sort(values);
    if (takes_median) return values[values.size() / 2];
    return std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
}

// A median would hide a minority of bad runs, so the failures are always a mean.
Figures measure(const Row& row, std::uint64_t seed_set) {
    const Shape shape{row.members, std::chrono::milliseconds(row.delay_ms), condition_of(row.condition)};
    std::vector<double> times;
    std::vector<double> failures;
    std::vector<double> bytes;
    for (std::uint64_t seed = 1; seed <= row.seeds; ++seed) {
        Trial trial(shape, seed_set * row.seeds + seed);
        const Figures run = calls().at(row.call)(trial);
        if (run.failed_percent < 100) times.push_back(run.milliseconds);
        failures.push_back(run.failed_percent);
        bytes.push_back(run.kilobytes);
    }
    return {.milliseconds = average(times, row.takes_median),
            .failed_percent = average(failures, false),
            .kilobytes = average(bytes, row.takes_median)};
}

bool exceeds(double figure, double other, const Column& column) {
    return figure >= other * 1.25 && figure - other > column.unnoticed;
}

// Returns the number of figures that are worse. A better one is named, too, because its record
// would hide a later fault.
int compare(const Figures& recorded, const Figures& measured) {
    int worse = 0;
    for (const Column& column : columns) {
        const double before = recorded.*column.figure;
        const double now = measured.*column.figure;
        if (exceeds(now, before, column)) {
            std::cout << "  WORSE than " << before << ' ' << column.unit;
            ++worse;
        } else if (exceeds(before, now, column)) {
            std::cout << "  better than " << before << ' ' << column.unit;
        }
    }
    return worse;
}

int run(const std::string& path, bool records, std::uint64_t seed_set) {
    std::ifstream table(path);
    std::string new_table;
    int rows = 0;
    int worse = 0;
    for (std::string line; std::getline(table, line); new_table += line + '\n') {
        if (line.empty() || line.starts_with('#')) continue;
        Row row = parse(line);
        const Figures recorded = std::exchange(row.figures, measure(row, seed_set));
        line = text_of(row);
        std::cout << line;
        worse += compare(recorded, row.figures);
        std::cout << '\n' << std::flush;
        ++rows;
    }
    if (rows == 0) throw std::runtime_error("cannot read any row from " + path);
    std::cout << "rows: " << rows << ", worse figures: " << worse << '\n';
    if (!records) return worse == 0 ? 0 : 1;
    if (!(std::ofstream(path) << new_table << std::flush)) throw std::runtime_error("cannot write " + path);
    return 0;
}

}  // namespace
}  // namespace memberlist::costs

int main(int count, char** words) try {
    const std::vector<std::string> arguments(words + 1, words + count);
    const bool records = arguments.size() == 2 && arguments[1] == "--record";
    const bool has_seed_set = arguments.size() == 3 && arguments[1] == "--seed-set";
    if (arguments.size() != 1 && !records && !has_seed_set)
        throw std::runtime_error("usage: ordinary_calls TABLE [--record | --seed-set N]");
    return memberlist::costs::run(arguments[0], records, has_seed_set ? std::stoull(arguments[2]) : 0);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 2;
}
