// The part of beside_asio.cpp that uses Asio. It includes nothing of ours.
#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <asio/steady_timer.hpp>

bool own_asio_works() {
    asio::io_context context;
    asio::ip::udp::socket socket(context, {asio::ip::make_address("127.0.0.1"), 0});
    asio::steady_timer timer(context, asio::steady_timer::duration::zero());
    char letter = 'x';
    int completed = 0;
    socket.send_to(asio::buffer(&letter, 1), socket.local_endpoint());
    socket.async_receive(asio::buffer(&letter, 1), [&](std::error_code error, std::size_t) {
        if (!error) ++completed;
    });
    timer.async_wait([&](std::error_code error) {
        if (!error) ++completed;
    });
    context.run();
    return completed == 2;
}
