// A node on a context of the standalone Asio, which runs only during the calls of this class.
#pragma once

#include <asio/bind_executor.hpp>
#include <asio/io_context.hpp>

#include "memberlist/asio.hpp"
#include "visit.hpp"

namespace host {

class NodeOnAsio {
public:
    NodeOnAsio() : node_(memberlist::Memberlist::create_on(context_.get_executor(), config()).value()) {}

    void join() {
        const auto on_joined = [this](std::error_code error, const auto&) { complete(error); };
        memberlist::async_join(node_, seeds(), patience, asio::bind_executor(context_, on_joined));
        run_until_complete();
    }

    void ask() {
        const auto on_reply = [this](std::error_code error, const memberlist::Bytes& reply) {
            complete(error);
            require_reply(reply);
        };
        memberlist::async_request(node_, go_node, go_topic, memberlist::to_bytes(std::string_view(own_topic)),
                                  patience, memberlist::SendMode::automatic,
                                  asio::bind_executor(context_, on_reply));
        run_until_complete();
    }

    // The context must run out of work once the node is shut down.
    void leave_and_stop() {
        const auto on_left = [this](std::error_code error) { complete(error); };
        memberlist::async_leave(node_, patience, asio::bind_executor(context_, on_left));
        run_until_complete();
        node_.shutdown();
        context_.run();
    }

private:
    memberlist::Config config() {
        auto config = config_of_node(1);
        config.on_request[own_topic] = [this](const memberlist::TopicRequest& request) {
            require(context_.get_executor().running_in_this_thread(), "callbacks run on the context");
            std::ignore = request.reply(request.payload);
        };
        return config;
    }

    void complete(std::error_code error) {
        require(!error, error.message().c_str());
        is_complete_ = true;
    }

    void run_until_complete() {
        while (!is_complete_) require(context_.run_one() == 1, "a pending operation counts as work");
        is_complete_ = false;
    }

    asio::io_context context_;
    memberlist::Memberlist node_;
    bool is_complete_ = false;
};

}  // namespace host
