// Routes: the paths of the agent's HTTP interface, which the control socket and --http share.
//
// Each command of command_table.hpp has a path: GET with its arguments in the query string if it
// only looks, otherwise POST with a JSON object; see also unused_parameters.hpp. Streams are
// server-sent events. GET / is the status page. OPTIONS lists the methods of a path. An error is a
// JSON object with the field `error`. docs/openapi.json describes all paths.
#pragma once

#include <atomic>
#include <functional>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "agent/commands/command_table.hpp"
#include "agent/commands/streams.hpp"
#include "agent/http/http_message.hpp"
#include "agent/http/request_guard.hpp"
#include "agent/http/unused_parameters.hpp"

namespace memberlist::agent {

class Routes {
public:
    struct Options {
        /// How many clients may follow events or the log. Keep this below the server's limit on
        /// clients.
        int followers_max = 4;
        /// How many clients may wait for a list of members, including the one being served.
        int listers_max = std::numeric_limits<int>::max();
        /// The command-line option that raises these two limits, to be named in the error; empty if
        /// there is none.
        std::string limit_option = {};
        /// Absent on the control socket, whose mode decides who may use it.
        std::optional<AccessRules> access = {};
    };

    Routes(CommandContext node, Options options);

    // Returns why the request is refused, or nothing if it may be answered. Needs no body.
    std::optional<Refusal> check(const HttpRequest& request) const;
    // May block, and run on several threads at once.
    HttpResponse answer(const HttpRequest& request);
    // From now on, refuses the clients that wait for a list of members.
    void begin_shutdown() { is_ending_ = true; }

private:
    struct Handler {
        std::function<void(const HttpRequest& request, HttpResponse& response)> respond;
        Readers open_to = Readers::nobody;
    };
    using Handlers = std::map<std::string, Handler, std::less<>>;  // by path

    void add_commands();
    void add_monitoring();
    void add_page();
    void respond_to_valid(const HttpRequest& request, HttpResponse& response);
    std::string route_for(const std::string& path) const;
    std::string methods_for(const std::string& route) const;
    void reply_busy(HttpResponse& response, const char* what, int limit) const;
    void serve_command(const Command& command, const std::string& route, const HttpRequest& request,
                       HttpResponse& response);
    void run_command(const Command& command, const Json& arguments, HttpResponse& response);
    void follow(const Result<NextMessages>& followed, HttpResponse& response);

    CommandContext node_;
    const Options options_;
    UnusedParameters unused_parameters_;
    Handlers getters_;
    Handlers posters_;
    // Lets only one member list be built at a time. As a JSON tree, a list of thousands of members
    // takes several times the memory of its text.
    std::mutex list_;
    std::atomic<int> listers_{0};
    std::atomic<int> followers_{0};
    std::atomic<bool> is_ending_{false};
};

}  // namespace memberlist::agent
