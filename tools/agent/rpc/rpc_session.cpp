#include "agent/rpc/rpc_session.hpp"

#include <algorithm>
#include <utility>

#include "agent/commands/serf_commands.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/secret.hpp"
#include "base/plain_text.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t rpc_request_bytes_max = 1024 * 1024;
// Limits the filter entries of all streams of a client together, because the node's thread compares
// each event with each entry.
constexpr std::size_t filter_entries_max = 4'096;

std::size_t entries_of(const EventFilter& filter) { return std::max<std::size_t>(filter.events.size(), 1); }

// Encodes an answer. A binary body is msgpack that the command has already encoded; this is
// unambiguous, because all bodies of Serf's RPC are structs.
Bytes encode_answer(std::uint64_t id, const RpcAnswer& answer) {
    if (!answer.body.is_binary()) return rpc::message(id, answer.error, answer.body);
    Bytes message = rpc::message(id, answer.error, nullptr);
    append(message, answer.body.get_binary());
    return message;
}

// Keeps a flag set during its lifetime.
class IsHandling {
public:
    explicit IsHandling(std::atomic<bool>& flag) : flag_(flag) { flag_.store(true); }
    ~IsHandling() { flag_.store(false); }
    IsHandling(const IsHandling&) = delete;
    IsHandling& operator=(const IsHandling&) = delete;

private:
    std::atomic<bool>& flag_;
};

}  // namespace

RpcSession::RpcSession(RpcAgent& agent, std::shared_ptr<ClientOutput> output)
    : agent_(agent), output_(std::move(output)), is_authorized_(agent.auth_key.empty()) {}

RpcSession::~RpcSession() { end(); }

void RpcSession::end() {
    for (const serf::StartedQuery& query : queries_) agent_.node.serf->cancel_query(query.id);
    queries_.clear();
}

bool RpcSession::is_idle() const {
    if (is_handling_ || agent_.node.list.now() < last_deadline_.load()) return false;
    const std::lock_guard lock(mutex_);
    return streams_.empty() && !monitor_;
}

// --- requests ------------------------------------------------------------------------------------

const RpcSession::OwnCommand RpcSession::own_commands[] = {
    {"handshake", "Version", &RpcSession::handshake, Needs::nothing},
    {"auth", "AuthKey", &RpcSession::authorize, Needs::handshake_only},
    {"stream", "Type", &RpcSession::stream},
    {"monitor", "LogLevel", &RpcSession::monitor},
    {"stop", "Stop", &RpcSession::stop},
    {"query", "FilterNodes FilterTags RequestAck RelayFactor Timeout Name Payload", &RpcSession::query},
    {"respond", "ID Payload", &RpcSession::respond},
    {"leave", "", &RpcSession::leave},
};

const RpcSession::OwnCommand* RpcSession::find_own_command(std::string_view name) {
    const auto* const found = std::find_if(std::begin(own_commands), std::end(own_commands),
                                           [&](const OwnCommand& command) { return command.name == name; });
    return found == std::end(own_commands) ? nullptr : found;
}

bool RpcSession::receive(BytesView bytes) {
    input_.add(bytes);
    try {
        for (;;) {
            rpc::Value value;
            const Errc read = input_.next(value);
            if (read == Errc::truncated) return true;
            if (read == Errc::limit_exceeded)
                return give_up("a request may have at most " + std::to_string(input_.value_bytes_max()) +
                               " bytes and " + std::to_string(rpc::Reader::depth_max) + " levels");
            if (read != Errc::ok) return give_up("a request must be msgpack");
            if (!take(std::move(value)) || output_->is_closed()) return false;
            if (is_accepted()) input_.set_value_bytes_max(rpc_request_bytes_max);
        }
    } catch (const rpc::Value::exception& wrong_type) {
        return give_up(wrong_type.what());
    }
}

// Reports a malformed request, and returns false so that the connection is closed. Go closes it,
// too, but does not tell the client why. Only accepted clients are logged, so that strangers cannot
// fill the log.
bool RpcSession::give_up(const std::string& reason) {
    if (!body_fields_.empty()) answer(request_, {reason, {}});
    if (is_accepted()) complain("a client of --rpc was disconnected: " + reason);
    return false;
}

// Takes the header of a request, or its body. As in Go, a field that a header lacks keeps the value
// that it had in the previous one.
bool RpcSession::take(rpc::Value value) {
    if (body_fields_.empty()) {
        const rpc::Value header = rpc::as_struct(std::move(value), "Command Seq");
        if (header.contains("Command")) request_.command = rpc::text_of(header, "Command");
        if (header.contains("Seq")) request_.id = rpc::number_of<std::uint64_t>(header, "Seq");
        if (const OwnCommand* const own = find_own_command(request_.command)) body_fields_ = own->fields;
        if (const RpcCommand* const other = find_rpc_command(request_.command)) body_fields_ = other->fields;
        if (!body_fields_.empty()) return true;
    } else {
        request_.body = rpc::as_struct(std::move(value), body_fields_);
    }
    const bool goes_on = handle(request_);
    request_.body = nullptr;
    body_fields_ = {};
    return goes_on;
}

bool RpcSession::handle(const Request& request) {
    const OwnCommand* const own = find_own_command(request.command);
    const RpcCommand* const other = find_rpc_command(request.command);
    const Needs needs = own != nullptr ? own->needs : Needs::key;
    if (!has_handshake_ && needs != Needs::nothing) {
        answer(request, {"Handshake required", {}});
        return false;
    }
    const IsHandling handling(is_handling_);
    if (own == nullptr && other == nullptr) {
        answer(request, {"Unsupported command", {}});
        return false;
    }
    if (!is_authorized_ && needs == Needs::key) {
        answer(request, {"Authentication required", {}});
    } else if (own != nullptr) {
        (this->*own->run)(request);
    } else {
        answer(request, other->serve({agent_.node, request.body, agent_.addresses}));
    }
    return true;
}

void RpcSession::answer(const Request& request, const RpcAnswer& answer) {
    if (!output_->answer(encode_answer(request.id, answer)) && is_accepted())
        complain("a client of --rpc was disconnected: it has not read its answers for " +
                 std::to_string(ClientOutput::usual_patience.count()) + " s");
}

void RpcSession::handshake(const Request& request) {
    if (has_handshake_) return answer(request, {"Handshake already performed", {}});
    has_handshake_ = rpc::number_of<std::int64_t>(request.body, "Version") == 1;
    answer(request, {has_handshake_ ? "" : "Unsupported IPC version", {}});
}

void RpcSession::authorize(const Request& request) {
    // Also try the key without surrounding white space: the agent trims SERF_RPC_AUTH, but Serf's
    // command-line tool sends it untrimmed.
    const std::string key(rpc::text_of(request.body, "AuthKey"));
    const bool is_right = is_secret(key, agent_.auth_key) || is_secret(trimmed(key), agent_.auth_key);
    is_authorized_ = is_authorized_ || is_right;
    answer(request, {is_right ? "" : "Invalid authentication token", {}});
}

void RpcSession::leave(const Request& request) {
    const auto left = leave_cluster(serf_in(agent_.node));
    // Use record() instead of answer(), which could block on a slow client and delay the agent's
    // exit.
    output_->record(rpc::message(request.id, left ? "" : left.error().message(), {}), true);
    agent_.stop();
}

// --- streams -------------------------------------------------------------------------------------

// Release the lock before answering. A slow client would otherwise hold up the node's thread, which
// takes this lock.
void RpcSession::stream(const Request& request) {
    auto filter = parse_event_filter(rpc::text_of(request.body, "Type"));
    if (!filter) return answer(request, {"Invalid event filter", {}});
    std::unique_lock lock(mutex_);
    const bool is_known = streams_.contains(request.id);
    std::size_t entries = entries_of(*filter);
    for (const auto& other : streams_) entries += entries_of(other.second);
    lock.unlock();
    if (is_known) return answer(request, {"Stream with given sequence exists", {}});
    if (entries > filter_entries_max)
        return answer(request, {"Too many streams: the filters of one connection may have at most " +
                                    std::to_string(filter_entries_max) + " entries",
                                {}});
    answer(request, {});
    lock.lock();
    streams_.emplace(request.id, std::move(*filter));
}

void RpcSession::monitor(const Request& request) {
    const auto lines = LogReader::create(*agent_.node.log, rpc::text_of(request.body, "LogLevel"));
    if (!lines) return answer(request, {lines.error().message(), {}});
    std::unique_lock lock(mutex_);
    const bool is_monitored = monitor_.has_value();
    lock.unlock();
    if (is_monitored) return answer(request, {"Monitor already exists", {}});
    answer(request, {});
    lock.lock();
    monitor_ = Monitor{request.id, *lines};
    lock.unlock();
    on_log_line();
}

void RpcSession::stop(const Request& request) {
    const auto id = rpc::number_of<std::uint64_t>(request.body, "Stop");
    {
        const std::lock_guard lock(mutex_);
        streams_.erase(id);
        if (monitor_ && monitor_->id == id) monitor_.reset();
    }
    answer(request, {});
}

void RpcSession::on_log_line() {
    const std::lock_guard lock(mutex_);
    if (!monitor_) return;
    for (const std::string& line : monitor_->lines.next())
        output_->record(rpc::message(monitor_->id, {}, {{"Log", line}}));
}

void RpcSession::on_event(const serf::Event& event) {
    const std::lock_guard lock(mutex_);
    Bytes record;
    for (const auto& [id, filter] : streams_) {
        if (!filter.wants(event) || !output_->has_room_for_record()) continue;
        if (record.empty()) {
            const auto* query = std::get_if<serf::Query>(&event);
            const auto number = query != nullptr ? seen_queries_.add(agent_.node.list.now(), *query) : 0;
            record = rpc::Value::to_msgpack(rpc::to_value(event, number, agent_.addresses));
        }
        Bytes message = rpc::message(id, {}, nullptr);
        append(message, record);
        output_->record(std::move(message));
    }
}

// --- queries -------------------------------------------------------------------------------------

// The session does not limit how many queries are open, or for how long; the node does.
void RpcSession::query(const Request& request) {
    const std::string name = rpc::text_of(request.body, "Name");
    const std::string payload = rpc::text_of(request.body, "Payload");
    const serf::QueryOptions options{
        .nodes = rpc::texts_of(request.body, "FilterNodes"),
        .tags = rpc::map_of(request.body, "FilterTags"),
        .wants_acks = rpc::flag_of(request.body, "RequestAck"),
        .relay_factor = rpc::number_of<std::uint8_t>(request.body, "RelayFactor"),
        .timeout = Duration(rpc::number_of<Duration::rep>(request.body, "Timeout"))};
    if (name.starts_with("_serf_") && name != "_serf_ping")
        return answer(request, {"Queries cannot contain the '_serf_' prefix", {}});
    const TimePoint now = agent_.node.list.now();
    std::erase_if(queries_, [&](const serf::StartedQuery& query) { return query.deadline < now; });
    // Hold back the query's replies until the answer to this request is queued.
    const ClientOutput::Pause pause(*output_);
    const auto started = agent_.node.serf->start_query(
        name, as_bytes(payload), options,
        [id = request.id, weak = std::weak_ptr(output_)](const serf::QueryReply& reply) {
            const bool is_last = reply.kind == serf::QueryReply::Kind::end;
            if (const auto output = weak.lock())
                output->record(rpc::message(id, {}, rpc::to_value(reply)), is_last);
        });
    answer(request, {started ? "" : started.error().message(), {}});
    if (!started) return;
    queries_.push_back(*started);
    last_deadline_ = std::max(last_deadline_.load(), started->deadline);
}

void RpcSession::respond(const Request& request) {
    const auto id = rpc::number_of<std::uint64_t>(request.body, "ID");
    const std::string payload = rpc::text_of(request.body, "Payload");
    std::unique_lock lock(mutex_);
    const auto query = seen_queries_.find(id);
    lock.unlock();
    if (!query) return answer(request, {"No pending queries matching ID", {}});
    const auto responded = agent_.node.serf->respond(*query, as_bytes(payload));
    answer(request, {responded ? "" : responded.error().message(), {}});
}

}  // namespace memberlist::agent
