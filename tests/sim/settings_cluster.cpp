// settings_cluster FIRST-SEED LAST-SEED
//
// Each seed draws a valid combination from the rows of settings. Three members with these settings
// then join, make a small and a large request, broadcast, sync a table and leave, on virtual time.
// A step is left out only if a setting rules it out. A failure prints the settings that differ from
// the defaults.
#include <algorithm>
#include <iostream>
#include <set>

#include "api/settings.hpp"
#include "base/rng.hpp"
#include "memberlist/testing.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;

constexpr Duration patience = 2min;

class Settings {
public:
    explicit Settings(Rng& rng) : rng_(rng) {
        config.name = "n0";
        config.log = nullptr;
        config.compression = static_cast<CompressionMethod>(one_of("compression", {0, 1, 2}));
        config.secret_key = Bytes(one_of("key bytes", {0, 16, 24, 32}), 7);
        config.label = std::string(one_of("label bytes", {0, 4, settings::label_bytes.highest}), 'l');
        draw<Config>(settings::of_node, config);
        draw<NodeLimits>(settings::of_limits, config.limits);
        draw<TableLimits>(settings::of_table, table);
    }

    bool allow_join() const {
        const bool refuses_own_plaintext =
            !config.secret_key.empty() && config.gossip_verify_incoming && !config.gossip_verify_outgoing;
        const bool needs_proxy = config.skip_inbound_label_check && !config.label.empty();
        return !refuses_own_plaintext && !needs_proxy && config.limits.members >= 3;
    }
    // Without rounds of gossip, news travels only along with probes.
    bool allow_gossip() const {
        const bool has_rounds =
            config.gossip_nodes > 0 && config.gossip_interval > 0s && config.gossip_interval < patience;
        return has_rounds || config.probe_interval < patience;
    }
    // With fewer transmissions, all of them may go to the same member.
    bool allow_broadcast() const {
        return allow_gossip() && config.retransmit_mult >= Config().retransmit_mult;
    }

    Config config;
    TableLimits table;
    std::string text;

private:
    std::size_t one_of(std::string_view name, const std::vector<std::uint64_t>& values) {
        const std::uint64_t value = values[rng_.below(values.size())];
        text += " " + std::string(name) + "=" + std::to_string(value);
        return value;
    }

    // One row in six gets an end of its range, or a value near its default.
    template <class Owner>
    void draw(std::span<const Setting<Owner>> rows, Owner& owner) {
        for (const Setting<Owner>& row : rows) {
            if (rng_.below(6) != 0) continue;
            const std::uint64_t usual = row.get(owner);
            std::vector values{row.range.lowest, row.range.highest, usual / 2, usual * 2};
            std::erase_if(values,
                          [&](std::uint64_t value) { return value == usual || !row.range.contains(value); });
            row.set(owner, one_of(row.name, values));
        }
    }

    Rng& rng_;
};

Settings valid_settings(Rng& rng) {
    while (true) {
        Settings drawn(rng);
        if (drawn.config.validate() && drawn.allow_join()) return drawn;
    }
}

// It shrinks, so that the nodes do compress it.
std::string text_of(std::size_t bytes) {
    std::string text;
    while (text.size() < bytes) text += "{\"id\": " + std::to_string(text.size()) + "}, ";
    return text.substr(0, bytes);
}

void require(bool holds, const std::string& what) {
    if (!holds) throw std::runtime_error(what);
}

template <class T>
T require(Result<T> result, const std::string& what) {
    if (!result) throw std::runtime_error(what + ": " + result.error().message());
    return std::move(result).value();
}

class Run {
public:
    Run(std::uint64_t seed, const Settings& drawn) : settings_(drawn), network_(seed) {
        network_.set_quality({.delay = 20us});  // well within the shortest timeouts
    }

    void all_steps() {
        for (const char* const name : {"n0", "n1", "n2"}) join(name);
        if (settings_.config.topics) {
            request(20);
            request(200'000);
            if (settings_.allow_broadcast()) broadcast();
            sync();
        }
        if (settings_.allow_gossip()) leave();
    }

private:
    // It joins each earlier member, so that it needs no gossip.
    void join(const std::string& name) {
        Config config = settings_.config;
        config.name = name;
        config.on_request["echo"] = [](const TopicRequest& request) {
            std::ignore = request.reply(request.payload);
        };
        config.on_message["news"] = [this, name](const TopicMessage&) { heard_.insert(name); };
        config.on_event = [this](const Event& event) {
            if (const auto* gone = std::get_if<NodeLeft>(&event); gone != nullptr && !gone->graceful)
                ++failures_;
        };
        Memberlist node = require(network_.create(config), "create");
        for (const Memberlist& other : nodes_) {
            const Node seed = other.local_node();
            require(node.join(seed.name + "/" + seed.address.to_string(), patience), "join");
        }
        nodes_.push_back(node);
        require(node.member_count() == nodes_.size(), "a member is missing after the join");
    }

    void request(std::size_t bytes) {
        const std::string payload = text_of(bytes);
        const Bytes reply = require(nodes_[0].request("n1", "echo", payload, patience),
                                    "request of " + std::to_string(bytes));
        require(as_text(reply) == payload, "the reply differs");
    }

    void broadcast() {
        require(nodes_[1].broadcast("news", "text"), "broadcast");
        require(network_.run_until([&] { return heard_.size() == 2; }, patience), "the broadcast is lost");
        require(heard_ == std::multiset<std::string>{"n0", "n2"}, "the broadcast arrives twice");
    }

    void sync() {
        const TableLimits& limits = settings_.table;
        const std::string value = text_of(std::min(
            {limits.value_bytes, limits.own_bytes / 4, limits.total_bytes / 4, std::size_t{30'000}}));
        require(nodes_[0].table("t", limits).set("key", value), "set");
        Table copy = nodes_[2].table("t", limits);
        require(copy.sync(patience), "sync");
        require(copy.snapshot().find("n0", "key") == value, "the sync lacks the entry");
    }

    void leave() {
        // Each transmission of the leave may have to wait for a probe.
        require(nodes_[1].leave(patience * settings_.config.retransmit_mult), "leave");
        require(network_.run_until([&] { return !nodes_[0].find_node("n1") && !nodes_[2].find_node("n1"); },
                                   patience),
                "the leave is lost");
        require(failures_ == 0, "a member was declared failed");
    }

    const Settings& settings_;
    testing::Network network_;
    std::multiset<std::string> heard_;
    int failures_ = 0;
    std::vector<Memberlist> nodes_;
};

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) {
        std::cerr << "usage: settings_cluster FIRST-SEED LAST-SEED\n";
        return 2;
    }
    int failed = 0;
    for (std::uint64_t seed = std::stoull(argv[1]); seed <= std::stoull(argv[2]); ++seed) {
        Rng rng(seed);
        const Settings drawn = valid_settings(rng);
        try {
            Run(seed, drawn).all_steps();
        } catch (const std::exception& error) {
            std::cout << "FAILED seed " << seed << ": " << error.what() << "; with" << drawn.text
                      << std::endl;
            ++failed;
        }
    }
    std::cout << failed << " seeds failed\n";
    return failed == 0 ? 0 : 1;
}
