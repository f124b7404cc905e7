// A program with another version of Asio that never includes memberlist/asio.hpp.
#include "visit.hpp"

bool own_asio_works();  // own_asio.cpp

int main() {
    host::require(own_asio_works(), "the program's Asio works before the node runs");
    auto node = memberlist::Memberlist::create(host::config_of_node(1)).value();
    host::join_and_ask(node);
    host::require(own_asio_works(), "the program's Asio works while the node runs");
    node.leave(host::patience).value();
}
