// The options that only tests use.
#include "agent/options/option_row.hpp"
#include "files/small_file.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

Result<std::string> read_stream_file(const std::string& path) {
    // Read at most 16 MiB, so that the message stays below the 20 MiB that a peer accepts on an
    // encrypted stream.
    return read_file(path, 16 * 1024 * 1024);
}

Result<std::string> parse_refusal(const std::string& text) {
    if (text.empty()) return Error{Errc::invalid_argument, "must not be empty"};
    return text;
}

}  // namespace

// Some of these options exclude --serf, because Serf uses the user messages and the topics itself.
OptionRows test_options() {
    // clang-format off
    return {
        {"For tests", "--send-every", takes("DURATION", tools::parse_duration, &Options::send_every),
         "Send a user message to every member at this interval. Packets and streams take turns",
         {.excludes = {"--serf"}}},
        {"For tests", "--stream-file", takes("FILE", read_stream_file, &Options::on_streams),
         "Payload for --send-every on streams, at most 16 MiB"},
        {"For tests", "--topics-every", takes("DURATION", tools::parse_duration, &Options::topics_every),
         "Send a message on a topic at this interval. One to each member and one broadcast take turns",
         {.excludes = {"--serf"}}},
        {"For tests", "--refuse-merge", takes("TEXT", parse_refusal, &Options::refuse_merge),
         "Refuse every join, in either direction, with this reason"},
        {"For tests", "--broadcast", takes_number(&Options::broadcasts, {1, 10'000}),
         "User messages to gossip to all members", {.excludes = {"--serf"}}},
    };
    // clang-format on
}

}  // namespace memberlist::agent
