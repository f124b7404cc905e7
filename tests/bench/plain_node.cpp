// plain_node: a node on the library alone, whose memory scripts/bench measures beside that of
// interop/plain-peer. Like that program, it prints its number of members whenever it changes, and
// runs until it is killed.
//
//   plain_node NAME PORT
#include <unistd.h>

#include <iostream>
#include <stdexcept>
#include <string>

#include "memberlist/memberlist.hpp"

int main(int argc, char** argv) try {
    using namespace memberlist;
    if (argc != 3) throw std::runtime_error("unknown arguments");
    Config config = Config::lan();
    config.name = argv[1];
    config.bind_host = "127.0.0.1";
    config.bind_port = static_cast<std::uint16_t>(std::stoul(argv[2]));
    config.compression = CompressionMethod::none;
    config.limits.members_bytes = std::size_t{32} * 1024 * 1024;  // for 100,000 members
    config.log = nullptr;
    std::size_t members = 0;
    config.on_event = [&members](const Event& event) {
        if (std::holds_alternative<NodeJoined>(event))
            ++members;
        else if (std::holds_alternative<NodeLeft>(event))
            --members;
        else
            return;
        std::cout << "{\"members\":" << members << "}\n" << std::flush;
    };
    const Memberlist node = Memberlist::create(config).value();
    ::pause();
} catch (const std::exception& error) {
    std::cerr << "plain_node: " << error.what() << '\n';
    return 1;
}
