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

    Reply put(const std::string& key, const std::string& value) {
        return ask("put", key, key + '\0' + value);
    }
    Reply get(const std::string& key) { return ask("get", key, key); }  // empty: no value
    memberlist::Memberlist& node() { return node_; }

private:
    // --- asking the owner ---
    Reply ask(const char* topic, const std::string& key, const std::string& text) {
        // Until it has joined, this node would own every key.
        if (auto ready = node_.wait_until_ready(std::chrono::seconds(30)); !ready) return ready.error();
        const auto owner = node_.snapshot().owner(key);
        if (!owner) return memberlist::Errc::shutting_down;  // we have left, and know nobody
        return node_.request(owner->name, topic, text, std::chrono::seconds(30));
    }

    // --- answering ---
    memberlist::Config answering(memberlist::Config config) {
        config.on_request["put"] = [this](const memberlist::TopicRequest& request) {
            const std::string entry(memberlist::as_text(request.payload));
            entries_[entry.substr(0, entry.find('\0'))] = entry.substr(entry.find('\0') + 1);
            std::ignore = request.reply("");
        };
        config.on_request["get"] = [this](const memberlist::TopicRequest& request) {
            const auto entry = entries_.find(std::string(memberlist::as_text(request.payload)));
            std::ignore = request.reply(entry == entries_.end() ? "" : entry->second);
        };
        return config;
    }

    // --- the entries ---
    std::map<std::string, std::string> entries_;  // only handlers use them, so there is no lock
    memberlist::Memberlist node_;                 // last, so that its handlers end first
};
