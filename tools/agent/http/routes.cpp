#include "agent/http/routes.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <exception>
#include <memory>

#include "agent/options/metrics_prefix.hpp"
#include "agent/page/page_files.hpp"
#include "memberlist/status.hpp"

namespace memberlist::agent {

namespace {

void reply(HttpResponse& response, int status, const Json& body) {
    response.status = status;
    response.type = "application/json";
    response.body = body.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

void reply_error(HttpResponse& response, int status, const std::string& reason) {
    reply(response, status, {{"error", render_text(reason, message_bytes_shown, TextForm::utf8)}});
}

int status_of(const Error& error) {
    if (error.code == Errc::invalid_argument || error.code == Errc::invalid_key) return 400;
    if (error.code == Errc::unknown_node || error.code == Errc::unknown_key) return 404;
    if (error.code == Errc::primary_key_in_use) return 409;
    if (error.code == Errc::message_too_large) return 413;
    if (error.code == Errc::limit_exceeded) return 429;
    return error.code == Errc::shutting_down ? 503 : 500;
}

void reply(HttpResponse& response, const Result<Json>& result) {
    if (result) return reply(response, 200, *result);
    reply_error(response, status_of(result.error()), result.error().message());
}

// Arguments are at most lists of texts. The parser copies all earlier fields when an object grows,
// so deep values would exhaust the stack, and it compares each name with all earlier ones.
Json parse_arguments(const std::string& text) {
    constexpr int depth_max = 2;
    constexpr int fields_max = 100;
    int fields = 0;
    bool is_plain = true;
    const auto keep = [&](int depth, Json::parse_event_t event, const Json&) {
        if (event == Json::parse_event_t::key) ++fields;
        is_plain = is_plain && depth <= depth_max && fields <= fields_max;
        return is_plain;
    };
    Json arguments = Json::parse(text, keep, false);
    if (!is_plain) return Json();
    return arguments;
}

Json arguments_of(const Command& command, const HttpRequest& request) {
    if (command.changes) return request.body.empty() ? Json::object() : parse_arguments(request.body);
    Json arguments = Json::object();
    for (const auto& [name, value] : request.parameters) {
        const auto argument =
            std::find_if(command.arguments.begin(), command.arguments.end(),
                         [&name = name](const Argument& known) { return known.name == name; });
        if (argument != command.arguments.end() && argument->kind == Argument::Kind::texts) {
            arguments[name].push_back(value);
        } else {
            arguments[name] = value;
        }
    }
    return arguments;
}

// Commands whose answer has an entry for each member. None of them waits for other nodes.
bool lists_members(const Command& command) {
    return command.name == "members" || command.name == "details" || command.name == "coordinates";
}

// The id of the last event that the client has seen, if it names one. Browsers send the header when
// they connect again.
Result<std::optional<std::uint64_t>> last_event_id(const HttpRequest& request) {
    const std::string_view header = request.field("Last-Event-ID");
    const std::string_view text = header.empty() ? request.parameter("after") : header;
    if (text.empty()) return std::optional<std::uint64_t>();
    std::uint64_t id = 0;
    const char* const end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, id);
    if (parsed.ec == std::errc() && parsed.ptr == end) return std::optional(id);
    return Error{Errc::invalid_argument,
                 "'" + std::string(text) + "' is not the id of an event, which is a number"};
}

// GET /v1/members/NAME is GET /v1/members?name=NAME. Empty for other paths.
std::string member_in(const std::string& path) {
    constexpr std::string_view prefix = "/v1/members/";
    return path.starts_with(prefix) ? path.substr(prefix.size()) : "";
}

}  // namespace

Routes::Routes(Controlled node, Options options) : node_(std::move(node)), options_(std::move(options)) {
    add_commands();
    add_streams();
    add_monitoring();
    add_page();
}

HttpResponse Routes::answer(const HttpRequest& request) {
    HttpResponse response;
    try {
        if (request.fault) {
            reply_error(response, request.fault->status, request.fault->reason);
        } else {
            respond_to_valid(request, response);
        }
    } catch (const std::exception&) {  // only the client that has caused it should notice
        reply_error(response, 500, "the request cannot be handled");
    }
    return response;
}

void Routes::respond_to_valid(const HttpRequest& request, HttpResponse& response) {
    const std::string allowed = methods_for(request.path);
    if (allowed.empty()) return reply_error(response, 404, "there is no such command");
    if (request.method == "OPTIONS") {
        response.allowed = allowed;
        // HAProxy checks health with this method unless it is told otherwise.
        if (request.path != "/readyz") return reply(response, 200, Json::object());
    }
    const Handlers& handlers = request.only_looks() ? getters_ : posters_;
    const auto found = handlers.find(request.path);
    if (found != handlers.end() && (request.only_looks() || request.method == "POST"))
        return found->second(request, response);
    if (const std::string name = member_in(request.path); request.only_looks() && !name.empty()) {
        const Command& members = *find_command("members");
        Json arguments = arguments_of(members, request);
        arguments["name"] = name;
        return run_command(members, arguments, response);
    }
    response.allowed = allowed;
    reply_error(response, 405, "the method must be one of " + allowed);
}

// Empty if the path is unknown. The path * stands for the whole server.
std::string Routes::methods_for(const std::string& path) const {
    std::string methods;
    if (getters_.contains(path) || !member_in(path).empty()) methods += "GET, HEAD, ";
    if (posters_.contains(path)) methods += "POST, ";
    return methods.empty() && path != "*" ? "" : methods + "OPTIONS";
}

void Routes::reply_busy(HttpResponse& response, const char* what, int limit) const {
    const std::string advice = options_.limit_option.empty() ? "" : ", or raise " + options_.limit_option;
    reply_error(response, 503,
                "too many clients " + std::string(what) + ": the limit is " + std::to_string(limit) +
                    "; try again later" + advice);
}

void Routes::run_command(const Command& command, const Json& arguments, HttpResponse& response) {
    if (!lists_members(command)) {
        const auto result = run(command, node_, arguments);
        // For an answer, that error means that the id is not that of an open query.
        if (!result && command.name == "respond" && result.error().code == Errc::timed_out)
            return reply_error(response, 404, result.error().message());
        return reply(response, result);
    }
    const bool is_full = listers_.fetch_add(1) >= options_.listers_max;
    const std::shared_ptr<void> place(nullptr, [this](void*) { --listers_; });
    if (is_full) return reply_busy(response, "are waiting for a list of members", options_.listers_max);
    const std::lock_guard lock(list_);
    if (is_ending_) return reply(response, Error(Errc::shutting_down));  // or the end waits
    reply(response, run(command, node_, arguments));
}

void Routes::add_commands() {
    const auto add = [&](const Command& command, const std::string& path) {
        (command.changes ? posters_ : getters_)[path] = [this, &command](const HttpRequest& request,
                                                                         HttpResponse& response) {
            run_command(command, arguments_of(command, request), response);
        };
    };
    for (const Command& command : commands()) add(command, command.path());
    // The same under the names of what they create.
    add(*find_command("event"), "/v1/events");
    add(*find_command("query"), "/v1/queries");
}

void Routes::add_streams() {
    getters_["/v1/events"] = [this](const HttpRequest& request, HttpResponse& response) {
        const auto after = last_event_id(request);
        if (!after) return reply(response, after.error());
        follow(follow_events(node_, std::string(request.parameter("kinds")), *after), response);
    };
    getters_["/v1/monitor"] = [this](const HttpRequest& request, HttpResponse& response) {
        const std::string_view level = request.parameter("level");
        follow(follow_log(node_, level.empty() ? "info" : std::string(level)), response);
    };
}

void Routes::add_monitoring() {
    getters_["/metrics"] = [this](const HttpRequest&, HttpResponse& response) {
        response.type = "text/plain; version=0.0.4; charset=utf-8";
        // Serf turns partition healing off, so memberlist_node_lost stays 0.
        if (node_.serf && node_.metrics != nullptr)
            node_.metrics->gauge("serf.failed_members", static_cast<double>(node_.serf->stats().failed), {});
        response.body = with_metrics_prefix(prometheus_text(node_.list, node_.metrics), node_.metrics_prefix);
    };
    getters_["/healthz"] = [](const HttpRequest&, HttpResponse& response) {
        reply(response, 200, {{"status", "alive"}});
    };
    getters_["/readyz"] = [this](const HttpRequest&, HttpResponse& response) {
        const std::string obstacle = node_.why_not_ready ? node_.why_not_ready() : "";
        if (!obstacle.empty()) return reply_error(response, 503, obstacle);
        reply(response, 200, {{"status", "ready"}});
    };
}

void Routes::add_page() {
    for (const PageFile& file : page_files()) {
        getters_[std::string(file.path)] = [&file](const HttpRequest&, HttpResponse& response) {
            response.type = file.type;
            response.body = file.content;
        };
    }
}

// ---- streams ------------------------------------------------------------------------------------

void Routes::follow(const Result<NextMessages>& followed, HttpResponse& response) {
    if (!followed) return reply(response, followed.error());
    const bool is_full = followers_.fetch_add(1) >= options_.followers_max;
    const std::shared_ptr<void> place(nullptr, [this](void*) { --followers_; });
    if (is_full) return reply_busy(response, "follow events or the log", options_.followers_max);
    response.type = "text/event-stream";
    response.next = [next = *followed, place] { return next(); };
}

}  // namespace memberlist::agent
