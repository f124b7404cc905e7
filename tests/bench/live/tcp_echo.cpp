// live_tcp_echo: the least that an encrypted request can cost; see payloads.hpp. It has one
// blocking socket, sets up AES-256-GCM once, and reuses its buffers. Both sides know the size.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <sys/socket.h>

#include <cstring>
#include <thread>

#include "payloads.hpp"

namespace {

using namespace memberlist;
using bench::Setup;

constexpr int nonce_bytes = 12;
constexpr int tag_bytes = 16;

void require(bool has_succeeded, const char* action) {
    if (!has_succeeded) throw std::runtime_error(std::string("cannot ") + action);
}

// A frame is a nonce, a tag and the ciphertext.
class Channel {
public:
    Channel(int socket, const Setup& setup)
        : socket_(socket),
          plain_(setup.payload.size()),
          frame_(nonce_bytes + tag_bytes + plain_.size()),
          next_nonce_(setup.is_caller ? 0 : 1) {
        const int on = 1;
        require(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "set TCP_NODELAY");
        require(setup.key.size() == 32 && EVP_EncryptInit_ex(cipher_.get(), EVP_aes_256_gcm(), nullptr,
                                                             setup.key.data(), nullptr) == 1,
                "use the key");
    }

    void write(BytesView plain) {
        next_nonce_ += 2;
        std::memcpy(frame_.data(), &next_nonce_, sizeof next_nonce_);
        int size = static_cast<int>(plain.size());
        require(EVP_EncryptInit_ex(cipher_.get(), nullptr, nullptr, nullptr, frame_.data()) == 1 &&
                    EVP_EncryptUpdate(cipher_.get(), ciphertext(), &size, plain.data(), size) == 1 &&
                    EVP_EncryptFinal_ex(cipher_.get(), ciphertext() + size, &size) == 1 &&
                    EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_GCM_GET_TAG, tag_bytes, tag()) == 1,
                "seal");
        require(send(socket_, frame_.data(), frame_.size(), MSG_NOSIGNAL) == std::ssize(frame_), "send");
    }

    BytesView read() {
        require(recv(socket_, frame_.data(), frame_.size(), MSG_WAITALL) == std::ssize(frame_), "receive");
        int size = static_cast<int>(plain_.size());
        require(EVP_DecryptInit_ex(cipher_.get(), nullptr, nullptr, nullptr, frame_.data()) == 1 &&
                    EVP_DecryptUpdate(cipher_.get(), plain_.data(), &size, ciphertext(), size) == 1 &&
                    EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_GCM_SET_TAG, tag_bytes, tag()) == 1 &&
                    EVP_DecryptFinal_ex(cipher_.get(), plain_.data() + size, &size) == 1,
                "open");
        return plain_;
    }

private:
    std::uint8_t* tag() { return frame_.data() + nonce_bytes; }
    std::uint8_t* ciphertext() { return tag() + tag_bytes; }

    int socket_;
    Bytes plain_;
    Bytes frame_;
    std::uint64_t next_nonce_;  // the caller's are even
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher_{EVP_CIPHER_CTX_new(),
                                                                            EVP_CIPHER_CTX_free};
};

void answer(int listener, const Setup& setup) try {
    Channel channel(accept(listener, nullptr, nullptr), setup);
    for (;;) channel.write(channel.read());
} catch (const std::exception& error) {
    std::cerr << "live_tcp_echo: " << error.what() << '\n';
    std::_Exit(1);
}

}  // namespace

int main(int argc, char** argv) try {
    const Setup setup = bench::parse_setup(argc, argv);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(setup.port);
    require(inet_pton(AF_INET, setup.host.c_str(), &address.sin_addr) == 1, "parse the host");
    const auto* generic = reinterpret_cast<const sockaddr*>(&address);
    const int own = socket(AF_INET, SOCK_STREAM, 0);
    if (!setup.is_caller) {
        require(bind(own, generic, sizeof address) == 0 && listen(own, 1) == 0, "listen");
        std::thread(answer, own, setup).detach();
        bench::repeat_on_demand([] { return std::size_t{0}; });
        return 0;
    }
    require(connect(own, generic, sizeof address) == 0, "connect");
    Channel channel(own, setup);
    bench::repeat_on_demand([&] {
        channel.write(as_bytes(setup.payload));
        return setup.verified(channel.read());
    });
} catch (const std::exception& error) {
    std::cerr << "live_tcp_echo: " << error.what() << '\n';
    return 1;
}
