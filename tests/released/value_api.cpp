// The released functions of the value types. Their fields are in defaults_test.cpp.
#include <utility>

#include "memberlist/broadcast_queue.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/host_address.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/text.hpp"
#include "memberlist/version.hpp"
#include "released/types.hpp"

namespace memberlist::released {

static_assert(MEMBERLIST_VERSION_MAJOR * 1000 + MEMBERLIST_VERSION_MINOR >= 2 &&
              MEMBERLIST_VERSION_PATCH >= 0);
static_assert(sizeof MEMBERLIST_VERSION >= sizeof "0.1.0");
static_assert(std::same_as<Bytes, std::vector<std::uint8_t>>);
static_assert(std::same_as<BytesView, std::span<const std::uint8_t>>);
static_assert(std::same_as<Duration, std::chrono::nanoseconds> && LogicalClock::is_steady);
static_assert(std::same_as<TimePoint, std::chrono::time_point<LogicalClock>>);
static_assert(std::same_as<Config::Limits, NodeLimits>);
static_assert(std::forward_iterator<Members::Iterator>);
static_assert(std::same_as<Members::Iterator::iterator_category, std::forward_iterator_tag>);
static_assert(std::same_as<Members::Iterator::iterator_concept, std::forward_iterator_tag>);

void use_bytes(Bytes bytes) {
    append(bytes, as_bytes("text"));
    have_type<BytesView>(as_bytes("text"));
    have_type<std::string_view>(as_text(bytes));
    have_type<Bytes>(to_bytes("text"), to_bytes(BytesView(bytes)));
    have_type<std::string>(to_hex(bytes), to_base64(bytes), render_text("text", 4, TextForm::utf8));
    have_type<Result<Bytes>>(parse_hex("00"), parse_base64("AA=="));
}

void use_addresses(const IpAddress& ip, const SocketAddress& address, const IpNetwork& network) {
    have_type<std::optional<IpAddress>>(IpAddress::parse("::1"), IpAddress::from_bytes(ip.wire_bytes()));
    have_type<BytesView>(ip.wire_bytes(), ip.mapped_bytes());
    have_type<bool>(ip.is_v4(), ip.is_unspecified(), ip.is_loopback(), ip == IpAddress(), ip < IpAddress());
    have_type<bool>(address == SocketAddress(), address < SocketAddress{ip, 1, 2});
    have_type<std::size_t>(std::hash<IpAddress>()(ip), std::hash<SocketAddress>()(address));
    have_type<std::string>(ip.to_string(), address.to_string(), network.to_string());
    have_type<Result<SocketAddress>>(SocketAddress::parse("[::1]:1"));
    have_type<Result<HostPort>>(HostPort::parse("host:1"));
    have_type<Result<IpNetwork>>(IpNetwork::parse("10.0.0.0/8"));
    have_type<bool>(network.contains(ip), network == *IpNetwork::parse("::/0"),
                    any_contains(std::vector{network}, ip));
    have_type<Result<IpAddress>>(host_address("interface:lo"));
}

void use_errors(Result<int> number, const Result<void>& nothing) {
    const Error error(Errc::timed_out, "detail");
    have_type<std::error_code>(error.code, make_error_code(Errc::ok), Error(std::error_code(Errc::ok)).code);
    have_type<std::string>(error.detail, error.message());
    have_type<bool>(error.code.category() == error_category(), error.code == Errc::timed_out);
    have_type<bool>(number.has_value(), nothing.has_value(), static_cast<bool>(number),
                    static_cast<bool>(nothing));
    have_type<Error>(number.error(), std::as_const(number).error(), nothing.error());
    number.value() = *number = 1;
    nothing.value();
    have_type<int>(*std::as_const(number), std::as_const(number).value(), Result<int>(1).value(),
                   number.value_or(2), Result<int>(error).value_or(2), Result<int>::value_type());
    have_type<std::size_t>(Result<std::string>("text")->size());
    const auto next = [](auto...) { return Result<char>('a'); };
    const auto change = [](auto...) { return 'a'; };
    have_type<Result<char>>(number.and_then(next), number.transform(change), nothing.and_then(next),
                            nothing.transform(change), Result<int>(1).and_then(next),
                            Result<int>(1).transform(change));
}

void use_keys(const Bytes& key) {
    const std::vector<Bytes> keys{key};
    have_type<Result<Bytes>>(parse_key("text"), generate_key());
    have_type<Result<std::vector<Bytes>>>(parse_keys("text"));
    have_type<Result<std::shared_ptr<Keyring>>>(Keyring::create(key), Keyring::create(key, keys));
    Keyring ring;
    have_type<Result<void>>(ring.add(key), ring.use(key), ring.remove(key), ring.replace(keys));
    have_type<std::vector<Bytes>>(ring.keys());
    have_type<bool>(ring.empty());
    have_type<std::uint64_t>(ring.generation());
}

void use_log(const std::string& text, const SocketAddress& address, const Error& error) {
    const std::vector<LogField> fields{{"a", text},    {"b", "text"}, {"c", std::string_view(text)},
                                       {"d", address}, {"e", error},  {"f", error.code},
                                       {"g", -1},      {"h", 1U}};
    const LogRecord record{LogLevel::info, "{a}", fields};
    const LogValue& value = record.fields.front().value;
    have_type<std::string_view>(record.message, record.node, fields.front().key,
                                log_level_name(record.level));
    have_type<std::chrono::system_clock::time_point>(record.time);
    have_type<std::string>(render(record), log_line(record), value.to_string(),
                           value.to_string(TextForm::quoted));
    have_type<std::optional<std::string_view>>(value.whole_text());
    have_type<bool>(value.is_error());
    have_type<std::function<void(const LogRecord&)>>(stderr_sink(), LogSink());
}

void use_broadcast_queue(const Bytes& message, const BroadcastFinished& finished) {
    BroadcastQueue queue;
    const BroadcastQueue limited(3, BroadcastQueueLimits{.messages = 1, .bytes = 2, .message_bytes = 3});
    have_type<std::function<void(BroadcastEnd)>>(finished);
    have_type<Result<void>>(queue.queue("name", message), queue.queue("name", message, finished),
                            queue.queue_unique(message), queue.queue_unique(message, finished));
    have_type<std::vector<Bytes>>(queue.take(2, 1400, 3));
    queue.prune(1);
    queue.reset();
    have_type<std::size_t>(limited.size(), limited.bytes());
    have_type<std::uint64_t>(limited.dropped());
}

void use_members(const Members& members) {
    Members::Iterator at;
    at = members.begin();
    have_type<Members::Iterator>(++at, at++, members.end());
    have_type<Node>(*at, Members::Iterator::value_type(), Members::Iterator::Pointer{*at}.node);
    have_type<const Node*>(&*at, at.operator->(), Members::Iterator::pointer());
    have_type<std::optional<Node>>(members.find("name"), Members().find("name"));
    have_type<std::size_t>(members.size(), members.suspects());
    have_type<bool>(members.empty(), at == members.end());
    have_type<std::uint64_t>(members.sequence());
    for (auto& member : members) have_type<std::string_view>(node_state_name(member.state));
}

void use_results_of_operations(const EventRecord& record, const JoinSummary& summary) {
    const Event& event = record;
    have_type<std::size_t>(bytes_of(event));
    have_type<std::vector<SeedFailure>>(summary.failures());
    const SeedFailure failure{"seed", std::nullopt, Errc::timed_out};
    const JoinFailure of_address{.address = failure.address, .error = failure.error};
    have_type<std::string>(failure.seed, failure.message());
    have_type<std::optional<SocketAddress>>(failure.address, of_address.address);
    have_type<Error>(failure.error, of_address.error);
    Completion<int> done = [owned = std::make_unique<int>()](std::error_code, int number) {
        *owned = number;
    };
    if (done) done(Errc::ok, 1);
    done = {};
}

void use_callbacks(Memberlist& node, const TopicMessage& message) {
    MessageHandler handler = [](Memberlist&, const TopicMessage&) {};
    if (handler) handler(node, message);
    have_type<NodeCallback<TopicMessage, Memberlist>>(handler);
    handler = [](const TopicMessage&) {};
    handler(message);
    std::function<void(const TopicMessage&)> function = handler;
    handler.swap(function);
    function.swap(handler);
    have_type<bool>(handler == nullptr, nullptr != handler,
                    handler.target<void (*)(const TopicMessage&)>() == nullptr,
                    handler.target_type() == typeid(void));
    handler = nullptr;
}

}  // namespace memberlist::released
