#include "agent/events/event_handlers.hpp"

#include <algorithm>
#include <utility>

#include "agent/system/worker.hpp"
#include "base/overloaded.hpp"
#include "base/plain_text.hpp"
#include "serf/consul.hpp"

namespace memberlist::agent {

namespace {

// The size of each queue budget (`Room`): four times the events that one push/pull can bring.
constexpr std::size_t room_mib = 32;
constexpr std::chrono::seconds drop_log_interval{10};

// Escapes tabs and line breaks, which separate the fields and the members in a handler's input.
std::string escaped(std::string_view text) {
    std::string result;
    for (const char c : text) {
        if (c == '\t') {
            result += "\\t";
        } else if (c == '\n') {
            result += "\\n";
        } else {
            result += c;
        }
    }
    return result;
}

std::string with_line_end(std::string_view text) {
    std::string result(text);
    if (!result.empty() && result.back() != '\n') result += '\n';
    return result;
}

// NAME, address, role and all tags, separated by tabs.
std::string member_line(const serf::Member& member) {
    const auto role = member.tags.find("role");
    const std::string tags =
        joined(member.tags, ",", [](const auto& tag) { return tag.first + '=' + tag.second; });
    return escaped(member.name) + '\t' + member.address.ip.to_string() + '\t' +
           escaped(role == member.tags.end() ? "" : role->second) + '\t' + escaped(tags) + '\n';
}

// Returns the name of a tag's environment variable, such as SERF_TAG_DATA_CENTER for "data-center".
// Go: invoke.go invokeEventScript, which changes the name to upper case, and then each character
// other than A-Z and 0-9 to one underscore.
std::string variable_of(std::string_view tag) {
    const std::string text = render_text(tag, tag.size(), TextForm::utf8);
    std::string name = "SERF_TAG_";
    for (std::string_view rest = text; !rest.empty(); rest.remove_prefix(1)) {
        const char c = rest.front();
        if (c >= 'a' && c <= 'z') {
            name += static_cast<char>(c - 'a' + 'A');
        } else if ((c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) {
            name += c;
        } else if (rest.starts_with("\u0131")) {  // Go turns the dotless i into I.
            name += 'I';
        } else if (rest.starts_with("\u017f")) {  // Go turns the long s into S.
            name += 'S';
        } else if ((static_cast<unsigned char>(c) & 0xc0U) != 0x80) {
            // Skip UTF-8 continuation bytes, so that each character gives one underscore.
            name += '_';
        }
    }
    return name;
}

// An estimate of the memory that the event takes outside of its variant.
std::size_t bytes_held_by(const serf::Event& event) {
    if (const auto* user = std::get_if<serf::UserEvent>(&event))
        return user->name.size() + user->payload.size();
    if (const auto* query = std::get_if<serf::Query>(&event))
        return query->name.size() + query->source.size() + query->payload.size();
    std::size_t bytes = 0;
    if (const auto* change = std::get_if<serf::MemberEvent>(&event)) {
        constexpr std::size_t tag_entry = 112;
        for (const serf::Member& member : change->members) {
            bytes += sizeof(member) + member.name.size();
            for (const auto& [name, value] : member.tags) bytes += tag_entry + name.size() + value.size();
        }
    }
    return bytes;
}

std::string end_in_words(const ShellResult& result) {
    switch (result.end) {
        case ShellEnd::timed_out: return "took longer than --event-handler-timeout and was killed";
        case ShellEnd::printed_too_much:
            return "printed more than " + std::to_string(shell_output_mib_max) + " MiB and was killed";
        case ShellEnd::stopped:
            return "was cut off, because the agent stops; --event-handler-grace gives it more time";
        case ShellEnd::exited: break;
    }
    return "exited with code " + std::to_string(result.exit_code);
}

// Logs how a handler ended, and its output. The log cuts long messages, so long output is split
// into several messages, at line breaks where possible.
void log_result(const Logger& log, LogLevel level, const std::string& about, const ShellResult& result) {
    // Escaping can make these bytes up to four times as long.
    constexpr std::size_t bytes_per_message = 750;
    std::string_view rest = result.output;
    std::string head = about + end_in_words(result);
    if (rest.empty()) log.write(level, head, std::span<const LogField>());
    for (head += "; "; !rest.empty(); head = about + "further ") {
        std::string_view part = rest.substr(0, bytes_per_message);
        if (const auto end = part.rfind('\n'); part.size() < rest.size() && end != std::string_view::npos)
            part = part.substr(0, end + 1);
        rest.remove_prefix(part.size());
        if (part.ends_with('\n')) part.remove_suffix(1);
        log.write(level, head + "output: " + render_text(part, part.size(), TextForm::quoted),
                  std::span<const LogField>());
    }
}

}  // namespace

ShellCommand shell_command_for(const serf::Event& event, const std::string& ourselves,
                               const serf::Tags& tags) {
    ShellCommand command;
    const auto set = [&](const std::string& name, std::string_view value) {
        // A NUL byte would end the variable.
        command.environment.push_back(name + '=' + std::string(value.substr(0, value.find('\0'))));
    };
    const auto role = tags.find("role");
    set("SERF_SELF_NAME", ourselves);
    set("SERF_SELF_ROLE", role == tags.end() ? "" : role->second);
    for (const auto& [name, value] : tags) set(variable_of(name), value);
    std::visit(Overloaded{
                   [&](const serf::MemberEvent& change) {
                       set("SERF_EVENT", member_change_name(change.change));
                       for (const serf::Member& member : change.members) command.input += member_line(member);
                   },
                   [&](const serf::UserEvent& user) {
                       set("SERF_EVENT", "user");
                       set("SERF_USER_EVENT", user.name);
                       set("SERF_USER_LTIME", std::to_string(user.time));
                       command.input = with_line_end(as_text(user.payload));
                       if (const auto opened = serf::decode_consul_event(user)) {
                           set("CONSUL_EVENT_ID", opened->id);
                           set("CONSUL_EVENT_PAYLOAD", as_text(opened->payload));
                       }
                   },
                   [&](const serf::Query& query) {
                       set("SERF_EVENT", "query");
                       set("SERF_QUERY_NAME", query.name);
                       set("SERF_QUERY_LTIME", std::to_string(query.time));
                       command.input = with_line_end(as_text(query.payload));
                   },
                   [](const auto&) {},
               },
               event);
    return command;
}

EventHandlers::EventHandlers(std::vector<EventHandler> handlers, Duration timeout, Logger log,
                             MetricsSink& metrics, Duration warn_after)
    : timeout_(timeout), warn_after_(warn_after), log_(std::move(log)), metrics_(metrics) {
    replace(std::move(handlers));
    thread_ = start_worker([this](const std::stop_token& stop) { run(stop); });
}

EventHandlers::~EventHandlers() {
    thread_ = {};
    log_drops();
    if (!waiting_.empty())
        log_.warn(
            "--event-handler: the agent stops before {count} of the events are handled; "
            "--event-handler-grace gives them more time",
            {{"count", waiting_.size()}});
}

void EventHandlers::replace(std::vector<EventHandler> handlers) {
    const std::lock_guard lock(mutex_);
    handlers_ = std::make_shared<const std::vector<EventHandler>>(std::move(handlers));
}

std::shared_ptr<const std::vector<EventHandler>> EventHandlers::current() const {
    const std::lock_guard lock(mutex_);
    return handlers_;
}

std::optional<serf::LamportTime> EventHandlers::stop() {
    thread_ = {};
    const std::lock_guard lock(mutex_);
    std::optional<serf::LamportTime> earliest;
    for (const Waiting& waiting : waiting_) {
        if (const auto* user = std::get_if<serf::UserEvent>(&waiting.event))
            earliest = std::min(earliest.value_or(user->time), user->time);
    }
    return earliest;
}

EventHandlers::Room& EventHandlers::room_for(const serf::Event& event) {
    return std::holds_alternative<serf::MemberEvent>(event) ? members_ : others_;
}

// Logs only the first dropped event at once, because other members control how many events arrive.
// log_drops() reports the total later.
void EventHandlers::handle(const serf::Serf& serf, const serf::Event& event) {
    const auto wants = [&](const EventHandler& handler) { return handler.filter.wants(event); };
    if (const auto handlers = current(); std::none_of(handlers->begin(), handlers->end(), wants)) return;
    const std::size_t bytes = sizeof(Waiting) + bytes_held_by(event);
    std::unique_lock lock(mutex_);
    Room& room = room_for(event);
    if (room.bytes + bytes <= room_mib * 1024 * 1024) {
        waiting_.push_back({serf, event, bytes});
        room.bytes += bytes;
        changed_.notify_all();
        return;
    }
    const bool is_first = ++room.dropped == 1;
    lock.unlock();
    metrics_.counter("serf.handlers.dropped", 1, {});
    if (is_first)
        log_.warn(std::string("--event-handler: too many events are queued; beyond {limit} MiB, ") +
                      room.events + " are dropped",
                  {{"limit", room_mib}});
}

void EventHandlers::log_drops() {
    for (Room* const room : {&members_, &others_}) {
        std::unique_lock lock(mutex_);
        const std::size_t count = std::exchange(room->dropped, 0);
        lock.unlock();
        if (count == 0) continue;
        log_.warn("--event-handler: {count} events were dropped, because the queue was full",
                  {{"count", count}});
    }
}

bool EventHandlers::wait_until_idle(std::chrono::steady_clock::time_point end) {
    std::unique_lock lock(mutex_);
    return changed_.wait_until(lock, end, [this] { return waiting_.empty(); });
}

void EventHandlers::run(const std::stop_token& stop) {
    auto drops_logged = std::chrono::steady_clock::now();
    while (true) {
        std::unique_lock lock(mutex_);
        if (!changed_.wait(lock, stop, [this] { return !waiting_.empty(); })) return;
        // A deque keeps this reference valid while other events are appended.
        Waiting& next = waiting_.front();
        lock.unlock();
        if (!run_all(next, stop)) return;
        lock.lock();
        room_for(next.event).bytes -= next.bytes;
        const Waiting done = std::move(next);
        waiting_.pop_front();
        const auto now = std::chrono::steady_clock::now();
        if (!waiting_.empty() && now - drops_logged < drop_log_interval) continue;
        changed_.notify_all();
        lock.unlock();
        drops_logged = now;
        log_drops();
    }
}

// Runs all handlers that match the event. Returns false if a stop was requested. As in Go, the
// environment has the node's current tags, which the handler of an earlier event may have set.
bool EventHandlers::run_all(Waiting& next, const std::stop_token& stop) const {
    ShellCommand command =
        shell_command_for(next.event, next.serf.memberlist().local_node().name, next.serf.tags());
    // Keep more output than a query's answer may have, so that an oversized answer is refused
    // instead of being cut.
    if (std::holds_alternative<serf::Query>(next.event)) command.output_bytes_kept = 65'536;
    const std::string subject = event_subject(next.event);
    const auto handlers = current();
    for (const EventHandler& handler : *handlers) {
        command.command = handler.command;
        for (std::size_t runs = handler.filter.matches(subject); runs > 0; --runs) {
            if (stop.stop_requested() || !run_one(command, next, stop)) return false;
        }
    }
    return true;
}

// Runs one handler, and sends its output as the answer if the event is a query. Returns false if a
// stop request has ended the handler.
bool EventHandlers::run_one(ShellCommand command, Waiting& next, const std::stop_token& stop) const {
    const std::string about =
        "--event-handler " + render_text(command.command, payload_bytes_shown, TextForm::printable) +
        " for " + render_text(event_subject(next.event), name_bytes_shown, TextForm::field) + ": ";
    command.timeout = timeout_;
    if (timeout_ == Duration::zero()) {
        command.timeout = warn_after_;
        command.on_overdue = [&] {
            const auto seconds = std::chrono::ceil<std::chrono::seconds>(warn_after_).count();
            log_.warn(about + "is still running after " + std::to_string(seconds) +
                      " s, and later events wait for it; --event-handler-timeout sets a limit");
        };
    }
    const auto result = run_shell(command, stop);
    if (!result) {
        log_.warn(about + result.error().message());
        return true;
    }
    const bool has_failed = result->end != ShellEnd::exited || result->exit_code != 0;
    log_result(log_, has_failed ? LogLevel::warn : LogLevel::debug, about, *result);
    if (has_failed) return result->end != ShellEnd::stopped;
    const auto* const query = std::get_if<serf::Query>(&next.event);
    if (query == nullptr || result->output.empty()) return true;
    if (const auto answered = next.serf.respond(*query, as_bytes(result->output)); !answered)
        log_.warn(about + answered.error().message());
    return true;
}

}  // namespace memberlist::agent
