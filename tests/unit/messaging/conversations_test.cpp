// The conversations on a connection that the Go package plays, too.
#include <fstream>
#include <iterator>
#include <sstream>

#include "memberlist/encoding.hpp"
#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::conversations_test {

using Words = std::vector<std::string>;

// The member "b".
struct Player : Bench {
    static constexpr std::uint64_t own_token = 1;

    void play_dialer(const std::string& verb, const Bytes& bytes) {
        if (verb == "accepts") {
            accept();
            connection = StreamId{host.streams};
            token = decode_greeting(host.last_frame).value().token;
        } else if (verb == "reads") {
            Bytes frame = encode_frame(Batch{{token, own_token}, 7, {}});
            append(frame, bytes);
            host.last_frame.clear();
            node.inbox().on_frame(now, connection, {}, frame);
            take_turn();
        } else if (verb == "confirms") {
            const Confirmation confirmation = decode_confirmation(host.last_frame).value();
            CHECK(confirmation.tokens.returned == own_token);
            CHECK(to_bytes(confirmation.statuses) == bytes);
            token = confirmation.tokens.fresh;
        } else {
            REQUIRE(verb == "closes");
            CHECK(host.last_frame.empty());
            CHECK(host.closed == 1);
        }
    }

    void play_receiver(const std::string& verb, const Bytes& bytes) {
        connection = StreamId{host.streams};
        if (verb == "sends") {
            const Bytes own = encode_topic_envelope(
                {.topic = "t", .sender = "a", .number = {}, .key = {}, .payload = {}, .part = {}});
            node.send(
                now,
                {.to = member("b"), .message = own, .mode = SendMode::stream, .operation = OpId{++sends}});
        } else if (verb == "writes") {
            now += 300ms;  // longer than any pause before a batch
            take_turn();
            token = batch().tokens.fresh;
            CHECK(to_bytes(BytesView(host.last_frame).subspan(24)) == bytes);
            host.last_frame.clear();
        } else if (verb == "hears") {
            node.outbox().on_frame(now, connection, encode_frame(Confirmation{{token, own_token}, bytes}));
        } else {
            node.outbox().on_closed(now, connection, Errc::stream_closed);
        }
    }

    Words results() {
        take_turn();
        Words words;
        for (const std::error_code& code : host.finished) {
            const char* const failure = code == Errc::unhandled_topic ? "unhandled" : "failed";
            words.emplace_back(code ? failure : "ok");
        }
        return words;
    }

    StreamId connection{};
    std::uint64_t token = 0;  // the node's last one
    std::uint64_t sends = 0;
};

TEST_CASE("connections follow the conversations of both languages") {
    std::map<std::string, Bytes> names;
    const auto bytes_of = [&](std::span<const std::string> words) {
        Bytes all;
        for (const std::string& word : words)
            append(all, names.contains(word) ? names[word] : parse_hex(word).value());
        return all;
    };
    auto player = std::make_unique<Player>();
    std::string title;
    int conversations = 0;
    std::ifstream file(MEMBERLIST_CONVERSATIONS);
    for (std::string line; std::getline(file, line);) {
        if (line.empty() || line.starts_with('#')) continue;
        INFO(title << ": " << line);
        std::istringstream in(line);
        std::string verb;
        in >> verb;
        const Words words(std::istream_iterator<std::string>(in), {});
        if (verb == "bytes") {
            names[words.at(0)] = bytes_of(std::span(words).subspan(1));
        } else if (verb == "conversation") {
            title = line;
            ++conversations;
            player = std::make_unique<Player>();
            player->host.has_handler = title.find("deaf") == std::string::npos;
        } else if (verb == "handled") {
            const test::MessagingHost& host = player->host;
            CHECK(Words{std::to_string(host.messages), std::to_string(host.requests.size())} == words);
        } else if (verb == "results") {
            CHECK(player->results() == words);
        } else if (verb == "dials") {
            player->greet(marked_boot_id(std::stoull(words.at(0)) << 24U));
        } else if (verb == "sends" || verb == "writes" || verb == "hears" || verb == "breaks") {
            player->play_receiver(verb, bytes_of(words));
        } else {
            player->play_dialer(verb, bytes_of(words));
        }
    }
    CHECK(conversations >= 20);
}

}  // namespace memberlist::messaging::conversations_test
