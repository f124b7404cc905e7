// A program that runs its node on another version of Asio.
#include "node_on_asio.hpp"

int main() {
    host::NodeOnAsio node;
    node.join();
    node.ask();
    node.leave_and_stop();
}
