// Routes: the paths of the agent's HTTP interface, which the control socket and --http share.
//
// Each command of command_table.hpp has a path: GET with its arguments in the query string if it
// only looks, otherwise POST with a JSON object. Streams are server-sent events. GET / is the
// status page. OPTIONS lists the methods of a path. An error is a JSON object with the field
// `error`. docs/openapi.json describes all paths.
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

namespace memberlist::agent {

class HttpConnection;

struct HttpResponse {
    int status = 200;
    std::string type = {};  ///< For the field Content-Type.
    std::string body = {};
    std::string allowed = {};  ///< For the field Allow; empty: none.
    NextMessages next = {};    ///< If set, its results are sent instead, until the client has gone.
};

class Routes {
public:
    struct Options {
        /// How many clients may follow events or the log. Each holds a thread, so allow fewer than
        /// there are threads.
        int followers_max = 4;
        /// How many clients may wait for a list of members, including the one being served. Each
        /// holds a thread, too.
        int listers_max = std::numeric_limits<int>::max();
        /// The option that raises these two limits, for the error; empty: there is none.
        std::string limit_option = {};
        /// Called first for each request, before its body is read. Null: all are answered.
        std::function<std::optional<Refusal>(const HttpRequest&)> check = {};
    };

    Routes(Controlled node, Options options);

    // Receives the client's request and answers it. May run on several threads at once.
    void answer(HttpConnection& connection);
    void end_streams() { is_ending_ = true; }

private:
    using Handler = std::function<void(const HttpRequest& request, HttpResponse& response)>;
    using Handlers = std::map<std::string, Handler, std::less<>>;  // by path

    void add_commands();
    void add_monitoring();
    void add_page();
    std::optional<Refusal> refuse(const HttpRequest& request) const;
    HttpResponse respond(HttpConnection& connection, HttpRequest& request);
    void respond_to_valid(const HttpRequest& request, HttpResponse& response);
    std::string route_for(const std::string& path) const;
    std::string methods_for(const std::string& route) const;
    void reply_busy(HttpResponse& response, const char* what, int limit) const;
    void run_command(const Command& command, const Json& arguments, HttpResponse& response);
    void follow(const Result<NextMessages>& followed, HttpResponse& response);
    void stream(const NextMessages& next, bool has_chunks, HttpConnection& connection) const;

    Controlled node_;
    const Options options_;
    Handlers getters_;
    Handlers posters_;
    // A list of thousands of members takes several times the memory of its text until it is text,
    // so only one is made at a time.
    std::mutex list_;
    std::atomic<int> listers_{0};
    std::atomic<int> followers_{0};
    std::atomic<bool> is_ending_{false};
};

}  // namespace memberlist::agent
