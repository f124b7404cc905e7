// A cache whose entries are spread over the members of a cluster: each key belongs to one of them.
#pragma once

#include <memberlist/memberlist.hpp>

#include "shard.hpp"

class Cache {
public:
    using Reply = memberlist::Result<memberlist::Bytes>;
    using Create = std::function<memberlist::Result<memberlist::Memberlist>(memberlist::Config)>;

    // Starts a node, and replaces the `metadata` and `on_event` of `config`. Tests pass a `create`
    // that puts the node on an in-memory network.
    explicit Cache(memberlist::Config config, const Create& create = memberlist::Memberlist::create)
        : node_(create(answering(std::move(config))).value()) {}
    ~Cache() { node_.shutdown(); }  // ends the calls that are open
    Cache(const Cache&) = delete;
    Cache& operator=(const Cache&) = delete;

    // --- asking the owner ---
    // The handler gets only the payload, so the payload contains the key.
    Reply put(const std::string& key, const std::string& value) {
        return ask_owner(key, "put", key + '\0' + value);
    }
    // The reply is empty if the key has no value.
    Reply get(const std::string& key) { return ask_owner(key, "get", key); }

    Reply ask_owner(const std::string& key, const std::string& topic, const std::string& payload) {
        memberlist::Memberlist node = node_;  // so that the cache may be destroyed while we wait
        return node.request_owner(key, topic, payload, std::chrono::seconds(30), Shard::has_shard);
    }

    // --- its node ---
    memberlist::Memberlist& node() { return node_; }

private:
    // --- answering ---
    static memberlist::Config answering(memberlist::Config config) {
        using memberlist::Memberlist;
        using memberlist::TopicRequest;
        // The handlers own the entries. A cache has nothing to load, so it serves from the start.
        const auto shard = std::make_shared<Shard>();
        config.metadata = memberlist::to_bytes(Shard::mark);
        config.on_request["put"] = [shard](Memberlist& node, const TopicRequest& request) {
            const std::string entry(memberlist::as_text(request.payload));
            const std::size_t end_of_key = entry.find('\0');
            shard->put(node, entry.substr(0, end_of_key), entry.substr(end_of_key + 1));
            std::ignore = request.reply("");
        };
        config.on_request["get"] = [shard](Memberlist& node, const TopicRequest& request) {
            std::ignore = request.reply(shard->get(node, std::string(memberlist::as_text(request.payload))));
        };
        config.on_event = [shard](Memberlist& node, const memberlist::Event& event) {
            shard->on_event(node, event);
        };
        return config;
    }

    // --- the node ---
    memberlist::Memberlist node_;
};
