#include "agent/serf/event_handlers.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

#include "agent/error_output.hpp"
#include "base/overloaded.hpp"
#include "serf/consul.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t waiting_max = 256;
constexpr std::size_t waiting_input_max = 8 * 1024 * 1024;

// So that a field ends at a tab, and a member at a line break.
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
    std::string tags;
    for (const auto& [name, value] : member.tags) tags += (tags.empty() ? "" : ",") + name + '=' + value;
    return escaped(member.name) + '\t' + member.address.ip.to_string() + '\t' +
           escaped(role == member.tags.end() ? "" : role->second) + '\t' + escaped(tags) + '\n';
}

// SERF_TAG_DATA_CENTER for "data-center".
std::string variable_of(std::string_view tag) {
    std::string name = "SERF_TAG_";
    for (const char c : tag) {
        const auto byte = static_cast<unsigned char>(c);
        name += std::isalnum(byte) != 0 ? static_cast<char>(std::toupper(byte)) : '_';
    }
    return name;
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

EventHandlers::EventHandlers(std::vector<EventHandler> handlers, Duration timeout)
    : handlers_(std::move(handlers)), timeout_(timeout) {
    if (!handlers_.empty()) thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void EventHandlers::handle(const serf::Serf& serf, const serf::Event& event) {
    for (const EventHandler& handler : handlers_) {
        if (!handler.filter.wants(event) || !has_room()) continue;
        ShellCommand command = shell_command_for(event, serf.memberlist().local_node().name, serf.tags());
        command.command = handler.command;
        command.timeout = timeout_;
        const auto* const query = std::get_if<serf::Query>(&event);
        const std::lock_guard lock(mutex_);
        waiting_bytes_ += command.input.size();
        waiting_.push_back(
            {serf, query == nullptr ? std::nullopt : std::optional(*query), std::move(command)});
        changed_.notify_all();
    }
}

// Others decide how many events there are, so the complaint is not repeated before all have been
// handled.
bool EventHandlers::has_room() {
    const std::lock_guard lock(mutex_);
    const bool is_full = waiting_.size() >= waiting_max || waiting_bytes_ >= waiting_input_max;
    if (is_full && !std::exchange(has_complained_, true))
        complain("--event-handler: too many events are queued; new ones are dropped");
    return !is_full;
}

void EventHandlers::run(const std::stop_token& stop) {
    while (true) {
        std::unique_lock lock(mutex_);
        if (!changed_.wait(lock, stop, [this] { return !waiting_.empty(); })) return;
        Waiting next = std::move(waiting_.front());
        waiting_.pop_front();
        waiting_bytes_ -= next.command.input.size();
        has_complained_ = has_complained_ && !waiting_.empty();
        lock.unlock();
        run(next, stop);
    }
}

void EventHandlers::run(Waiting& next, const std::stop_token& stop) {
    const auto result = run_shell(next.command, stop);
    if (stop.stop_requested()) return;
    const std::string about = "--event-handler " + next.command.command + ": ";
    if (!result) return complain(about + result.error().message());
    if (result->exit_code != 0)
        return complain(about + "exited with code " + std::to_string(result->exit_code));
    if (!next.query || result->output.empty()) return;
    if (const auto answered = next.serf.respond(*next.query, as_bytes(result->output)); !answered)
        complain(about + answered.error().message());
}

}  // namespace memberlist::agent
