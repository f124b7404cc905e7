// A node on the program's executor survives daemon(), without a call of notify_fork().
#include "node_on_asio.hpp"
#include "supervisor.hpp"

int main() {
    host::Supervisor supervisor;
    host::NodeOnAsio node;
    node.join();
    supervisor.daemonize();
    node.ask();
    node.leave_and_stop();
}
