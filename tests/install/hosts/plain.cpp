// A program with nothing special in its source, for the hosts that differ in their flags. With an
// argument, it reads the value of an error instead.
#include "visit.hpp"

int main(int argc, char** argv) {
    if (argc > 1) {
        const memberlist::Result<int> failure = memberlist::Error{memberlist::Errc::timed_out, argv[1]};
        return failure.value();
    }
    host::visit(host::config_of_node(1));
}
