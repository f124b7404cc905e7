// Dials to a listener whose full queue drops them, as a lossy network does.
#include "node_client/repeated_dial.hpp"

#include <asio/co_spawn.hpp>

#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;
using asio::ip::tcp;

struct Listener {
    Listener() {
        acceptor.bind({asio::ip::address_v4::loopback(), 0});
        acceptor.listen(0);
        address = acceptor.local_endpoint();
    }

    void start_dialing(Duration timeout) {
        asio::co_spawn(io, dial_repeatedly(transports::address_of(address), {}, timeout),
                       [this](const std::exception_ptr&, Dialed result) {
                           dialed = std::move(result);
                           io.stop();
                       });
    }

    asio::io_context io;
    tcp::acceptor acceptor{io, tcp::v4()};
    tcp::endpoint address;
    Dialed dialed;
};

TEST_CASE("a refusal ends the dials", "[tools][probe][loopback]") {
    Listener listener;
    listener.acceptor.close();
    listener.start_dialing(test::patience);
    listener.io.run();
    CHECK(listener.dialed.error == std::errc::connection_refused);
}

#ifdef __linux__  // Other systems do not drop dials at a queue of this length.
TEST_CASE("a lost dial is repeated before the system would", "[tools][probe][loopback]") {
    // The system repeats after a second. If this machine is too busy to dial in time, try again.
    CHECK(test::eventually([] {
        Listener listener;
        tcp::socket filler(listener.io);
        filler.connect(listener.address);
        listener.start_dialing(800ms);
        listener.io.poll();
        const tcp::socket makes_room = listener.acceptor.accept();
        listener.io.run();
        return !listener.dialed.error && listener.dialed.link->is_connected();
    }));
}

TEST_CASE("dials that are all lost time out, and leave nothing running", "[tools][probe][loopback]") {
    Listener listener;
    tcp::socket filler(listener.io);
    filler.connect(listener.address);
    listener.start_dialing(40ms);
    listener.io.run();
    CHECK(listener.dialed.error == std::errc::timed_out);
    listener.io.restart();
    listener.io.run_for(test::patience);
    CHECK(listener.io.stopped());
}
#endif

}  // namespace
}  // namespace memberlist::tools
