// live_tables: a node with one table. interop/rust has the same program on the crate chitchat.
//
//   live_tables --name NAME --bind HOST:PORT [--join HOST:PORT] --report-from ENTRIES
//
// It ignores other flags. Each line `KEY VALUE` on its standard input sets an entry. Once the
// table has ENTRIES, it prints the count and the time for each entry. It also prints each value of
// the key `timed`. It ends with its input.
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>

#include "memberlist/memberlist.hpp"
#include "memberlist/table.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;

// Writes the line in one piece, because two threads print.
void print_object(const std::string& fields) { std::cout << '{' + fields + "}\n" << std::flush; }

int fail(std::string_view why) {
    std::cerr << "live_tables: " << why << '\n';
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    std::map<std::string, std::string> flags;
    for (int i = 1; i + 1 < argc; i += 2) flags[argv[i]] = argv[i + 1];
    const std::string bind = flags["--bind"];
    const std::size_t colon = bind.find(':');
    if (colon == std::string::npos) return fail("--bind takes HOST:PORT");
    const std::size_t report_from = std::strtoul(flags["--report-from"].c_str(), nullptr, 10);

    Config config = Config::lan();
    config.name = flags["--name"];
    config.bind_host = bind.substr(0, colon);
    config.bind_port = static_cast<std::uint16_t>(std::strtoul(&bind[colon + 1], nullptr, 10));
    config.gossip_interval = 200ms;
    config.log_level = LogLevel::error;
    auto node = Memberlist::create(config);
    if (!node) return fail(node.error().message());
    Table table = node->table("bench");
    std::size_t entries = 0;
    const auto watch = table.watch([&](const TableChange& change) {
        entries = change.value ? entries + 1 : entries - 1;
        if (entries < report_from && change.key != "timed") return;
        const auto unix_us = std::chrono::system_clock::now().time_since_epoch() / 1us;
        const std::string what = change.key == "timed" ? R"("timed":")" + change.value.value_or("") + '"'
                                                       : R"("entries":)" + std::to_string(entries);
        print_object(what + R"(,"unix_us":)" + std::to_string(unix_us));
    });
    print_object(R"("event":"listening")");
    if (flags.contains("--join")) {
        if (const auto joined = node->join(flags["--join"], 10s); !joined)
            return fail(joined.error().message());
        print_object(R"("event":"joined")");
    }
    for (std::string key, value; std::cin >> key >> value;)
        if (const auto set = table.set(key, value); !set) return fail(set.error().message());
    node->shutdown();
}
