#include "node_client/examination.hpp"

#include "memberlist/encoding.hpp"
#include "node_client/hexadecimal_key.hpp"
#include "node_client/packet_socket.hpp"
#include "node_client/stream_exchange.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {

namespace {

// Encodes a ping without a source address. The node then answers to the address from which the
// packet came, which also works through a NAT.
Bytes trial_ping(std::string_view name) {
    const wire::Source source{.address = {}, .port = 0, .name = "memberlist-tools"};
    Bytes message;
    wire::encode(wire::Ping{.seq_no = 1, .node = name, .source = source}, message);
    return message;
}

Examination try_stream(const Contact& contact, std::string_view name) {
    bool is_connected = false;
    Error failure(Errc::timed_out, "no answer in time");
    StreamExchange::Handlers handlers;
    handlers.request = [&](const SocketAddress&) {
        is_connected = true;
        return trial_ping(name);
    };
    handlers.on_answer = [&](const wire::StreamMessage&) { failure = Errc::ok; };
    handlers.on_failure = [&](const Error& why) { failure = why; };
    asio::io_context io;
    std::make_shared<StreamExchange>(io, contact.frame, std::move(handlers), contact.route)
        ->start({contact.address}, contact.timeout);
    io.run();
    if (!failure.code) return {{.stream = StreamAnswer::understood}, {}};
    return {{.stream = stream_answer(failure.code, is_connected), .stream_failure = failure.code},
            failure.message()};
}

// Whether the node answers a ping over UDP. The tries are spread over the first half of the
// timeout, so that the last one has time for its answer.
bool answers_packet(const Contact& contact, int tries) {
    asio::io_context io;
    bool is_answered = false;
    const auto take = [&](const wire::PacketMessage&, const SocketAddress&) {
        is_answered = true;
        io.stop();
    };
    const auto socket = PacketSocket::open(io, contact.frame, contact.address, {.on_message = take});
    if (!socket) return false;
    const auto packet = (*socket)->pack(trial_ping(""));
    for (int i = 0; i < tries && !is_answered; ++i) {
        if (!packet || (*socket)->send(*packet, contact.address)) return false;
        io.run_for(contact.timeout / 2 / tries);
    }
    if (!is_answered) io.run_for(contact.timeout / 2);
    return is_answered;
}

// Looks for a change to our settings that makes the node answer. Tries each change that applies
// with one ping over TCP. `failure` is why the node's answer could not be read.
Remedy find_remedy(const Contact& contact, const std::error_code& failure) {
    if (!contact.frame.keyring || contact.frame.keyring->empty()) return Remedy::none;
    const auto answers = [](const Contact& changed) {
        return try_stream(changed, "").evidence.stream == StreamAnswer::understood;
    };
    if (failure == Errc::not_encrypted) {
        Contact lenient = contact;
        lenient.frame.verify_incoming = false;
        const Examination tried = try_stream(lenient, "");
        if (tried.evidence.stream == StreamAnswer::understood) return Remedy::accept_plaintext;
        // Go's words (security.go decryptPayload), which are ours, too.
        if (tried.error.find("installed keys could decrypt") != std::string::npos) return Remedy::replace_key;
    }
    const std::string text = to_base64(contact.frame.keyring->keys().front());
    if (const auto keyring = Keyring::create(as_bytes(text))) {
        Contact with_text = contact;
        with_text.frame.keyring = *keyring;
        if (answers(with_text)) return Remedy::key_as_text;
    }
    Contact unlabeled = contact;
    unlabeled.frame.label.clear();
    if (!contact.frame.label.empty() && answers(unlabeled)) return Remedy::no_label;
    return has_hexadecimal_key(contact.frame.keyring->keys()) ? Remedy::convert_key : Remedy::none;
}

}  // namespace

Examination examine(const Contact& contact, std::string_view name) {
    Examination result = try_stream(contact, "");
    Evidence& evidence = result.evidence;
    if (evidence.stream == StreamAnswer::other_key) {
        evidence.remedy = find_remedy(contact, evidence.stream_failure);
        return result;
    }
    if (evidence.stream == StreamAnswer::understood && !name.empty())
        evidence.has_other_name = try_stream(contact, name).evidence.stream == StreamAnswer::closed;
    // Send many packets, so that packet loss does not look like blocked UDP. But send only one if
    // the node has not understood us over TCP, because a node logs each packet that it cannot read.
    const int tries = evidence.stream == StreamAnswer::understood ? 16 : 1;
    if (!contact.route.framing) evidence.answers_packets = answers_packet(contact, tries);
    return result;
}

bool may_answer_pings(StreamAnswer answer, const std::error_code& failure) {
    const bool is_unreadable =
        answer == StreamAnswer::not_memberlist && failure != Errc::unknown_message_type;
    return answer == StreamAnswer::closed || answer == StreamAnswer::other_key || is_unreadable;
}

}  // namespace memberlist::tools
