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

    Reply put(const std::string& key, const std::string& value) {
        return ask(node_, "put", key, key + '\0' + value);
    }
    Reply get(const std::string& key) { return ask(node_, "get", key, key); }  // empty: no value
    memberlist::Memberlist& node() { return node_; }

private:
    // --- asking the owner ---
    // It has its own handle to the node, so the cache may be destroyed while it waits.
    static Reply ask(memberlist::Memberlist node, const char* topic, const std::string& key,
                     const std::string& text) {
        // Until it has joined, this node would own every key.
        if (auto ready = node.wait_until_ready(std::chrono::seconds(30)); !ready) return ready.error();
        Reply reply = memberlist::Errc::shutting_down;  // if we have left, and know nobody
        for (const memberlist::Node& owner : node.snapshot().owners(key, 3)) {
            reply = node.request(owner.name, topic, text, std::chrono::seconds(30));
            // An owner that is leaving has not handled the request, and the next inherits the key.
            if (reply || reply.error().code != memberlist::Errc::unknown_node) break;
        }
        return reply;
    }

    // --- answering ---
    static memberlist::Config answering(memberlist::Config config) {
        // The handlers own the entries. They all run on the node's thread, so there is no lock.
        const auto entries = std::make_shared<std::map<std::string, std::string>>();
        config.on_request["put"] = [entries](const memberlist::TopicRequest& request) {
            const std::string entry(memberlist::as_text(request.payload));
            (*entries)[entry.substr(0, entry.find('\0'))] = entry.substr(entry.find('\0') + 1);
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
