// Event loops that read an EventChannel and send queries, tested on virtual time.
#include <serf/testing.hpp>

#include <iostream>
#include <list>

using namespace std::chrono_literals;
using memberlist::as_bytes;
namespace serf = memberlist::serf;

// The application under test. Each server answers the query "load", and the leader sends that query
// after the event "rebalance".
class Server {
public:
    Server(memberlist::testing::Network& network, const std::string& name)
        : node_(serf::create_in(network, config_for(name)).value()) {}

    serf::Serf& node() { return node_; }
    std::size_t answers() const { return answers_; }

    // --- the loop ---
    // Handles the events that have arrived, and returns.
    void handle_events() {
        while (const auto record = events_.try_next()) {
            if (const auto* query = std::get_if<serf::Query>(&record->event)) {
                node_.respond(*query, as_bytes("0.7")).value();
            } else if (const auto* user = std::get_if<serf::UserEvent>(&record->event)) {
                if (user->name == "rebalance" && node_.local_member().name == "leader") ask_for_load();
            }
        }
    }

    void ask_for_load() {
        const auto on_reply = [this](const serf::QueryReply& reply) {
            if (reply.kind == serf::QueryReply::Kind::answer) ++answers_;
        };
        node_.start_query("load", {}, {}, on_reply).value();
    }
    // --- the rest ---

private:
    serf::Config config_for(const std::string& name) const {
        serf::Config config = serf::Config::lan();
        config.node.name = name;
        config.node.seeds = {"leader"};
        config.events = events_;
        return config;
    }

    serf::EventChannel events_;
    std::size_t answers_ = 0;
    serf::Serf node_;
};

int main() try {
    memberlist::testing::Network network;
    std::list<Server> servers;
    for (const char* name : {"leader", "second", "third"}) servers.emplace_back(network, name);
    Server& leader = servers.front();
    network.run_for(10s);

    // --- the test ---
    const auto have_all_answered = [&] {
        for (Server& server : servers) server.handle_events();
        return leader.answers() == servers.size();
    };
    leader.node().user_event("rebalance").value();
    if (!network.run_until(have_all_answered, 10s)) throw std::runtime_error("some answers are missing");
    // --- the end ---
    std::cout << leader.answers() << " servers have answered\n";
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
