// live_packets: sends and answers packets as fast as the system allows. Its standard input is a UDP
// socket, which the caller has bound or connected.
//
//   live_packets echo BYTES                   answers each packet with BYTES bytes, until killed
//   live_packets ask MILLISECONDS PACKET N    keeps at most N packets unanswered
//   live_packets flood MILLISECONDS PACKET    sends without waiting for answers
//
// PACKET is in hexadecimal. At the end, `ask` and `flood` print how many packets they sent and how
// many were answered.
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using Packet = std::vector<std::uint8_t>;

constexpr unsigned batch_max = 32;
constexpr std::size_t packet_bytes_max = 2048;

// The packets of one call of recvmmsg or sendmmsg.
class Batch {
public:
    Batch() : packets_(batch_max, Packet(packet_bytes_max)) { point_at_packets(); }
    explicit Batch(const Packet& packet) : packets_(batch_max, packet) { point_at_packets(); }
    Batch(const Batch&) = delete;
    Batch& operator=(const Batch&) = delete;

    // Keeps the senders' addresses, so that send() answers them.
    void keep_senders() {
        for (std::size_t i = 0; i < batch_max; ++i) {
            headers_[i].msg_hdr.msg_name = &senders_[i];
            headers_[i].msg_hdr.msg_namelen = sizeof senders_[i];
        }
    }
    void resize_packets(std::size_t bytes) {
        for (iovec& buffer : buffers_) buffer.iov_len = bytes;
    }
    // Returns the number of packets, which is 0 after some time without any.
    unsigned receive() {
        return counted(::recvmmsg(STDIN_FILENO, headers_.data(), batch_max, MSG_WAITFORONE, nullptr));
    }
    unsigned send(unsigned first, unsigned end) {
        return counted(::sendmmsg(STDIN_FILENO, headers_.data() + first, end - first, 0));
    }

private:
    static unsigned counted(int result) { return static_cast<unsigned>(std::max(result, 0)); }

    void point_at_packets() {
        for (std::size_t i = 0; i < batch_max; ++i) {
            buffers_[i] = {packets_[i].data(), packets_[i].size()};
            headers_[i].msg_hdr.msg_iov = &buffers_[i];
            headers_[i].msg_hdr.msg_iovlen = 1;
        }
    }

    std::vector<Packet> packets_;
    std::array<sockaddr_in, batch_max> senders_{};
    std::array<iovec, batch_max> buffers_{};
    std::array<mmsghdr, batch_max> headers_{};
};

[[noreturn]] void echo(std::size_t answer_bytes) {
    Batch batch;
    batch.keep_senders();
    while (true) {
        batch.resize_packets(packet_bytes_max);
        const unsigned received = batch.receive();
        batch.resize_packets(answer_bytes);
        for (unsigned sent = 0, more = 1; sent < received && more > 0; sent += more)
            more = batch.send(sent, received);
    }
}

void send_until(Clock::time_point end, const Packet& packet, bool waits_for_answers,
                unsigned unanswered_max) {
    Batch questions(packet), answers;
    unsigned long long sent = 0, answered = 0;
    unsigned unanswered = 0;
    while (Clock::now() < end) {
        const unsigned count = questions.send(0, std::min(batch_max, unanswered_max - unanswered));
        sent += count;
        if (!waits_for_answers) continue;
        unanswered += count;
        if (count == batch_max) continue;
        const unsigned received = answers.receive();
        answered += received;
        // Packets that are not answered in time are lost.
        unanswered = received == 0 ? 0 : unanswered - std::min(received, unanswered);
    }
    std::printf("%llu %llu\n", sent, answered);
}

Packet from_hexadecimal(std::string_view text) {
    Packet packet(text.size() / 2);
    for (std::size_t i = 0; i < packet.size(); ++i)
        std::from_chars(text.data() + 2 * i, text.data() + 2 * i + 2, packet[i], 16);
    return packet;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view task = argc > 1 ? argv[1] : "";
    const timeval patience{.tv_sec = 0, .tv_usec = 50'000};
    if (::setsockopt(STDIN_FILENO, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) != 0)
        return std::perror("live_packets: standard input"), 1;
    if (task == "echo" && argc == 3) echo(std::strtoul(argv[2], nullptr, 10));
    if ((task != "ask" || argc != 5) && (task != "flood" || argc != 4))
        return std::fputs("live_packets: unknown arguments\n", stderr), 2;
    const std::chrono::milliseconds duration(std::strtoul(argv[2], nullptr, 10));
    const auto unanswered_max = task == "ask" ? static_cast<unsigned>(std::atoi(argv[4])) : batch_max;
    send_until(Clock::now() + duration, from_hexadecimal(argv[3]), task == "ask", unanswered_max);
}
