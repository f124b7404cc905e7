#include "sim/chaos/seed_nodes.hpp"

#include <algorithm>
#include <utility>

#include "sim/chaos/fault_plan.hpp"

namespace memberlist::sim {

namespace {

// The host name that other nodes use as a seed to reach `stable_node`, one of the nodes that never
// restart.
std::string seed_of(std::uint32_t stable_node) { return "seed-" + std::to_string(stable_node) + ".test"; }

// After a leave, neither earlier joins nor the result of one that is under way count.
void forget_joins(NodeRecord& record) {
    record.has_joined = false;
    record.join.reset();
}

}  // namespace

SeedNodes::SeedNodes(Cluster& cluster, const Swarm& swarm, std::uint64_t seed, Findings& findings)
    : cluster_(cluster), swarm_(swarm), seed_(seed), deliveries_(findings), keys_{swarm.key} {
    cluster_.world().add_observer(*this);
}

// --- processes -----------------------------------------------------------------------------------

void SeedNodes::start(std::size_t count) {
    for (std::uint32_t i = 0; i < count; ++i) {
        records_.emplace_back();
        records_.back().name = "n" + std::to_string(i);
        records_.back().has_joined = i == 0 || (i < stable_nodes && swarm_.has_seeds);
        boot(i);
    }
    if (swarm_.has_seeds) {
        for (std::uint32_t i = 0; i < stable_nodes; ++i)
            cluster_.set_host(seed_of(i), {cluster_.address(records_[i].name)});
    } else {
        join(1, 0);
    }
    keep_joining();
}

void SeedNodes::boot(std::uint32_t node) {
    NodeRecord& record = records_[node];
    Rng choices(seed_ * 1'000'003 + node * 1'009 + record.boots * 31 + 7);
    record.join.reset();
    record.leave.reset();
    record.has_left = record.is_returning = false;
    if (!swarm_.key.empty()) {
        record.keyring = *Keyring::create(keys_.front(), std::span(keys_).subspan(1));
    }
    if (swarm_.has_delegate) record.delegate = std::make_unique<SimDelegate>(choices.below(200));
    const auto customize = [&](endpoint::EndpointConfig& config, core::Questions& questions) {
        // The random choices depend on the number of boots, so that a node may restart as another
        // release of the library.
        Rng own(seed_ * 77 + node + record.boots * 7'919);
        swarm_.configure(config, own);
        config.frame.keyring = record.keyring;
        if (swarm_.has_seeds) config.seeds = {seed_of(0), seed_of(1)};
        questions.delegate = record.delegate.get();
    };
    if (record.boots++ == 0) {
        cluster_.start(record.name, customize);
    } else {
        cluster_.restart(record.name, customize);
    }
}

// --- leaving -------------------------------------------------------------------------------------

bool SeedNodes::leave(std::uint32_t node) {
    constexpr Duration timeout = 5s;
    announce_leave(node);
    NodeRecord& record = records_[node];
    record.has_left = true;
    if (!swarm_.hands_over) {
        forget_joins(record);
        cluster_.begin(record.name, endpoint::AnnounceLeave{timeout});
        return false;
    }
    const Duration share = core::time_for_hand_over(cluster_.state(record.name), timeout);
    const OpId operation = cluster_.begin(record.name, endpoint::HandOver{share});
    record.leave = {.operation = operation, .deadline = cluster_.now() + timeout};
    const bool is_waiting = cluster_.result(record.name, operation) == nullptr;
    if (!is_waiting) announce_leave(node);
    return is_waiting;
}

// Ends the node's hand-over, if it is still under way, and begins the Leave under the same id.
void SeedNodes::announce_leave(std::uint32_t node) {
    NodeRecord& record = records_[node];
    if (!record.leave || !can_act(node)) return;
    const UnannouncedLeave leave = *std::exchange(record.leave, std::nullopt);
    if (cluster_.result(record.name, leave.operation) == nullptr)
        cluster_.cancel(record.name, leave.operation);
    forget_joins(record);
    const Duration time_left = std::max(leave.deadline - cluster_.now(), Duration(1));
    cluster_.world().begin(HostId{node}, leave.operation, endpoint::AnnounceLeave{time_left});
}

// --- joining -------------------------------------------------------------------------------------

bool SeedNodes::have_all_joined() const {
    return std::all_of(records_.begin(), records_.end(),
                       [](const NodeRecord& record) { return record.has_joined; });
}

void SeedNodes::keep_joining() {
    if (!is_joining_) return;
    for (std::uint32_t i = 0; i < size(); ++i) try_to_join(i);
    cluster_.at(cluster_.now() + join_interval, [this] { keep_joining(); });
}

void SeedNodes::try_to_join(std::uint32_t node) {
    NodeRecord& record = records_[node];
    if (record.has_left || !can_act(node)) return;
    announce_leave(node);  // a join must not overtake the leave
    if (record.has_joined || record.join) return;
    if (swarm_.has_seeds && !record.is_returning) return;
    // At least half of all join attempts go to one of the stable nodes, which never restart.
    Rng& rng = cluster_.world().rng();
    const std::size_t choices = rng.below(2) == 0 ? stable_nodes : records_.size();
    const auto target = static_cast<std::uint32_t>(rng.below(choices));
    if (target == node) return;
    join(node, target);
}

void SeedNodes::join(std::uint32_t node, std::uint32_t target) {
    NodeRecord& record = records_[node];
    record.join_target = target;
    const OpId join = cluster_.join(record.name, {records_[target].name});
    // The join has already failed if too many streams are open. Remember it only if it is pending.
    if (cluster_.result(record.name, join) == nullptr) record.join = join;
}

void SeedNodes::on_finish(HostId host, const endpoint::Finish& finish) {
    NodeRecord& record = records_[static_cast<std::size_t>(host)];
    if (record.leave && record.leave->operation == finish.operation) {
        // Steps do not nest, so the leave is announced after this one.
        cluster_.at(cluster_.now(), [this, host] { announce_leave(static_cast<std::uint32_t>(host)); });
    }
    if (record.join != finish.operation) return;
    record.join.reset();
    // Only a join to a stable node counts. Any other target may restart and forget the joining
    // node, which would then be alone.
    if (finish.join.joined > 0 && record.join_target < stable_nodes) record.has_joined = true;
}

// --- keys ----------------------------------------------------------------------------------------

bool SeedNodes::rotate_key(Bytes key, const Later& later) {
    if (swarm_.key.empty() || keys_.size() > 1) return false;
    if (key == keys_.front()) return true;
    const Bytes old = keys_.front();
    const auto on_all = [this](auto change) {
        for (NodeRecord& record : records_) static_cast<void>(change(*record.keyring));
    };
    keys_.push_back(key);
    on_all([&](Keyring& ring) { return ring.add(key); });
    later(3s, [this, later, on_all, key, old] {
        keys_ = {key, old};
        on_all([&](Keyring& ring) { return ring.use(key); });
        later(3s, [this, on_all, key, old] {
            keys_ = {key};
            on_all([&](Keyring& ring) { return ring.remove(old); });
        });
    });
    return true;
}

void SeedNodes::complete_rotation(std::uint32_t node) {
    if (swarm_.key.empty()) return;
    for (const Bytes& key : keys_) static_cast<void>(records_[node].keyring->add(key));
    static_cast<void>(records_[node].keyring->use(keys_.front()));
}

// --- user messages -------------------------------------------------------------------------------

std::string SeedNodes::send_reliable(const std::string& from, const std::string& to, std::string payload) {
    payload = std::to_string(++messages_) + " " + payload;
    deliveries_.on_sent(payload);
    cluster_.begin(from, endpoint::SendReliable{cluster_.node(to), to_bytes(payload)});
    return payload;
}

void SeedNodes::send_best_effort(const std::string& from, const std::string& to, const std::string& payload) {
    deliveries_.on_sent(payload);
    static_cast<void>(cluster_.send_best_effort(from, to, payload));
}

// A node that has reached its limit of streams refuses a further one, so each message gets several
// attempts. The sender does not notice a refusal: its send is complete once the operating system
// has taken the message.
void SeedNodes::check_stream_messages() {
    constexpr int attempts = 3;
    constexpr Duration patience = 1s;
    std::vector<std::string> running;
    for (std::uint32_t i = 0; i < size(); ++i) {
        if (can_act(i)) running.push_back(records_[i].name);
    }
    if (running.size() < 2) return;
    std::vector<std::string> sent(running.size());
    const auto has_arrived = [this](const std::string& payload) { return deliveries_.has_arrived(payload); };
    for (int attempt = 0; attempt < attempts && !std::all_of(sent.begin(), sent.end(), has_arrived);
         ++attempt) {
        for (std::size_t i = 0; i < running.size(); ++i) {
            if (has_arrived(sent[i])) continue;
            const std::string payload(1 + messages_ * 97 % 3'000, 's');
            sent[i] = send_reliable(running[i], running[(i + 1) % running.size()], payload);
        }
        cluster_.run_for(patience);
    }
    for (const std::string& payload : sent) expect_delivery(payload);
}

void SeedNodes::on_action(HostId host, const endpoint::Action& action, BytesView) {
    if (const auto* announce = std::get_if<endpoint::Announce>(&action)) {
        const auto* message = std::get_if<UserMessage>(&announce->event);
        const std::string& name = cluster_.world().host(host).name;
        const auto* tried = std::get_if<SeedsTried>(&announce->event);
        if (tried != nullptr && tried->summary.joined > 0)
            records_[static_cast<std::size_t>(host)].has_joined = true;
        if (message != nullptr) deliveries_.on_delivered(name, as_text(message->payload));
    }
    if (const auto* finish = std::get_if<endpoint::Finish>(&action)) on_finish(host, *finish);
}

}  // namespace memberlist::sim
