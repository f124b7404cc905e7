// A cache whose entries are spread over the members of a cluster: each key belongs to one of them.
#pragma once

#include <memberlist/memberlist.hpp>

class Cache {
public:
    using Reply = memberlist::Result<memberlist::Bytes>;
    using Create = std::function<memberlist::Result<memberlist::Memberlist>(memberlist::Config)>;

    // Starts a node. Tests pass a `create` that puts it on an in-memory network.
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
        return node.request_owner(key, topic, payload, std::chrono::seconds(30));
    }

    // --- its node ---
    memberlist::Memberlist& node() { return node_; }

private:
    // --- answering ---
    static memberlist::Config answering(memberlist::Config config) {
        // The handlers own the entries. They all run on the node's thread, so there is no lock.
        const auto entries = std::make_shared<std::map<std::string, std::string>>();
        config.on_request["put"] = [entries](const memberlist::TopicRequest& request) {
            const std::string entry(memberlist::as_text(request.payload));
            const std::size_t end_of_key = entry.find('\0');
            (*entries)[entry.substr(0, end_of_key)] = entry.substr(end_of_key + 1);
            std::ignore = request.reply("");
        };
        config.on_request["get"] = [entries](const memberlist::TopicRequest& request) {
            const auto entry = entries->find(std::string(memberlist::as_text(request.payload)));
            std::ignore = request.reply(entry == entries->end() ? "" : entry->second);
        };
        return config;
    }

    // --- the node ---
    memberlist::Memberlist node_;
};
