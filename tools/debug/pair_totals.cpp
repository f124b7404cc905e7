#include "debug/pair_totals.hpp"

#include <algorithm>
#include <utility>

#include "dissect/message_kinds.hpp"
#include "node_client/source_names.hpp"

namespace memberlist::tools {

namespace {

// A late answer is no loss, so a probe stays open for twice as long as Go's probes take in a WAN.
constexpr std::chrono::seconds answer_delay_max{10};
// A ping is unanswered only if the capture goes on for this long, twice Go's timeout in a LAN.
constexpr std::chrono::seconds silence_min{1};
// Bounds the probes that wait, even if the capture's clock stands still.
constexpr std::size_t open_probes_max = 100'000;

// A field that the message lacks has its zero value, as for a node.
template <class T>
T field_or_zero(const Layer& message, std::string_view name) {
    const Field* field = find_field(message, name);
    const T* value = field == nullptr ? nullptr : std::get_if<T>(&field->value);
    return value == nullptr ? T{} : *value;
}

std::string name_in(const Layer& message, std::string_view field) {
    constexpr std::size_t name_bytes_max = 512;  // No member has a longer name.
    return field_or_zero<std::string>(message, field).substr(0, name_bytes_max);
}

SocketAddress address_in(const Layer& message, std::string_view ip, std::string_view port) {
    return {field_or_zero<IpAddress>(message, ip),
            static_cast<std::uint16_t>(field_or_zero<std::uint64_t>(message, port))};
}

// Adds `value` to a list of the latest few distinct values. Returns false if it is there already.
template <class T>
bool remember_latest(const T& value, std::vector<T>& latest) {
    constexpr std::size_t values_max = 16;
    if (std::ranges::find(latest, value) != latest.end()) return false;
    if (latest.size() == values_max) latest.erase(latest.begin());
    latest.push_back(value);
    return true;
}

}  // namespace

void PairTotals::add(const Arrival& arrival, const Layer& tree) {
    using wire::MessageType;
    if (arrival.carrier != Carrier::udp || exceeded_limit_) return;
    std::uint64_t* const unreadable = unreadable_on_route_of(arrival);
    if (unreadable == nullptr) return;
    // A packet that lacks a fragment comes long after its time, so it must not set the clock.
    if (!is_whole(tree)) {
        ++*unreadable;
        ++unreadable_from_[arrival.from];
        return;
    }

    now_ = std::chrono::duration_cast<Moment>(arrival.time.time_since_epoch());
    // The clock may also jump back, as between two captures in one file.
    while (!probes_.empty() && (probes_.size() >= open_probes_max ||
                                abs(now_ - probes_.at(probes_in_order_.front()).begun) > answer_delay_max))
        judge_oldest_probe();

    for (const Layer* message : messages_of(tree)) {
        const auto is = [&](MessageType type) { return message->kind == kind_name(type); };
        if (is(MessageType::ping)) on_ping(arrival, *message);
        if (is(MessageType::indirect_ping)) on_indirect_ping(arrival, *message);
        if (is(MessageType::ack)) on_ack(arrival, *message);
        if (is(MessageType::suspect) || is(MessageType::dead)) on_accusation(*message);
    }
}

void PairTotals::on_ping(const Arrival& packet, const Layer& ping) {
    Probe& probe = probe_of_sender(packet, ping);
    if (probe.pinged != nullptr) return;
    const Member sender = member_at(packet.from, name_in(ping, "SourceNode"));
    const Member target = member_at(packet.to, name_in(ping, "Node"));
    auto* const entry = entry_of(sender, target);
    if (entry == nullptr) return;
    probe.pinged = &entry->second;
    probe.target = &entry->first.second;
    probe.unreadable_before = unreadable_from(packet.from);
    probe.way_back = probe.pinged->way_back = {packet.to, packet.from};
}

void PairTotals::on_indirect_ping(const Arrival& packet, const Layer& request) {
    // Our tools ask for indirect pings without having missed an answer.
    const std::string source = name_in(request, "SourceNode");
    if (source == doctor_source_name || source == ping_source_name) return;
    if (std::exchange(probe_of_sender(packet, request).has_asked_others, true)) return;
    const Member sender = member_at(packet.from, source);
    const Member target = member_at(address_in(request, "Target", "Port"), name_in(request, "Node"));
    if (auto* const entry = entry_of(sender, target)) ++entry->second.indirect_requests;
}

// An ack may come before its ping if the captures of several hosts were merged.
void PairTotals::on_ack(const Arrival& packet, const Layer& ack) {
    ProbeId id{packet.to, field_or_zero<std::uint64_t>(ack, "SeqNo")};
    const auto advertised = advertised_.find(packet.to);
    if (advertised != advertised_.end() && !probes_.contains(id)) id.first = advertised->second;
    Probe& probe = probe_of(id);
    const bool is_new = remember_latest(packet.from, probe.acked_by);
    if (is_new && probe.pinged != nullptr && unreadable_from(probe.way_back.second) > probe.unreadable_before)
        probe.may_have_asked_others = true;
}

// Gossip repeats an accusation through many members, so the packet's addresses say nothing.
void PairTotals::on_accusation(const Layer& accusation) {
    const std::string accuser = name_in(accusation, "From");
    const std::string accused = name_in(accusation, "Node");
    const bool is_leave = accuser == accused;
    if (is_leave) return;
    auto* const entry = entry_of(accuser, accused);
    if (entry == nullptr) return;
    Pair& pair = entry->second;
    if (remember_latest(field_or_zero<std::uint64_t>(accusation, "Incarnation"), pair.accused_incarnations))
        ++pair.accusations;
}

std::uint64_t* PairTotals::unreadable_on_route_of(const Arrival& packet) {
    if (routes_ == routes_max() && !unreadable_on({packet.from, packet.to})) {
        exceeded_limit_ = std::to_string(routes_max()) + " routes from one address to another";
        return nullptr;
    }
    const auto [route, is_new] = routes_to_[packet.to].try_emplace(packet.from);
    if (is_new) ++routes_;
    return &route->second;
}

PairTotals::Pairs::value_type* PairTotals::entry_of(Member from, Member to) {
    Pairs::key_type members{std::move(from), std::move(to)};
    if (pairs_.size() == pairs_max_ && !pairs_.contains(members)) {
        exceeded_limit_ = std::to_string(pairs_max_) + " pairs";
        return nullptr;
    }
    return &*pairs_.try_emplace(std::move(members)).first;
}

PairTotals::Probe& PairTotals::probe_of(const ProbeId& id) {
    const auto [probe, is_new] = probes_.try_emplace(id);
    if (is_new) {
        probe->second.begun = now_;
        probes_in_order_.push_back(id);
    }
    return probe->second;
}

// Go: net.go handlePing answers to the source in the message, if it has one.
PairTotals::Probe& PairTotals::probe_of_sender(const Arrival& packet, const Layer& message) {
    const SocketAddress source = address_in(message, "SourceAddr", "SourcePort");
    const SocketAddress answer_to = source.port == 0 ? packet.from : source;
    advertised_[packet.from] = answer_to;
    return probe_of({answer_to, field_or_zero<std::uint64_t>(message, "SeqNo")});
}

// A message without a name gets the one that is known for the address. Otherwise its pair would
// take a second entry, and count twice toward the limit.
PairTotals::Member PairTotals::member_at(const SocketAddress& address, const std::string& name) {
    const auto known = names_.find(address);
    if (name.empty()) return known == names_.end() ? Member(address) : Member(known->second);
    // Requests for indirect pings can name any number of addresses, on a single route.
    if (known != names_.end()) {
        known->second = name;
    } else if (names_.size() < routes_max()) {
        names_.emplace(address, name);
    }
    return name;
}

void PairTotals::judge_oldest_probe() {
    const Probe probe = std::move(probes_.extract(probes_in_order_.front()).mapped());
    probes_in_order_.pop_front();
    if (probe.pinged == nullptr) return;
    const auto is_target = [&](const SocketAddress& from) { return from == probe.way_back.first; };
    const auto is_helper = [&](const SocketAddress& from) { return is_other_member(from, probe); };
    const auto is_nameless = [&](const SocketAddress& from) { return !names_.contains(from); };
    // A helper passes on its answer under the number of the ping (Go: net.go handleIndirectPing).
    // Such an ack proves that helpers were asked, even if the capture lacks the requests.
    const bool has_helpers = probe.has_asked_others || std::ranges::any_of(probe.acked_by, is_helper);
    if (has_helpers && !probe.has_asked_others) ++probe.pinged->indirect_requests;
    // A target with several addresses may answer from another one. An unknown address is taken for
    // the target's only if no helper can have been asked.
    const bool has_other_ack = !has_helpers && !probe.acked_by.empty();
    const bool is_in_doubt =
        has_other_ack && probe.may_have_asked_others && std::ranges::all_of(probe.acked_by, is_nameless);
    if (std::ranges::any_of(probe.acked_by, is_target) || (has_other_ack && !is_in_doubt)) {
        ++probe.pinged->answered;
    } else if (is_in_doubt || now_ - probe.begun < silence_min) {
        ++probe.pinged->unknown;
    } else {
        ++probe.pinged->silent;
    }
}

// Whether the capture shows that `address` belongs to another member than the target of the ping.
bool PairTotals::is_other_member(const SocketAddress& address, const Probe& probe) const {
    if (address == probe.way_back.first) return false;
    const auto name = names_.find(address);
    return name != names_.end() && name->second != name_of(*probe.target);
}

std::uint64_t PairTotals::unreadable_from(const SocketAddress& sender) const {
    const auto found = unreadable_from_.find(sender);
    return found == unreadable_from_.end() ? 0 : found->second;
}

std::optional<std::uint64_t> PairTotals::unreadable_on(const Route& route) const {
    const auto sources = routes_to_.find(route.second);
    if (sources == routes_to_.end()) return std::nullopt;
    const auto found = sources->second.find(route.first);
    return found == sources->second.end() ? std::nullopt : std::optional(found->second);
}

// A filter or an asymmetric route may hide the answers of one member, and show those of others.
bool PairTotals::shows_way_back(const Pair& pair) const {
    if (pair.answered > 0 || unreadable_on(pair.way_back).has_value()) return true;
    // A member that is down sends nothing at all. It is enough then that the capture shows other
    // packets to the sender, and that the sender has missed an answer, too.
    return pair.indirect_requests > 0 && routes_to_.contains(pair.way_back.second);
}

std::string PairTotals::name_of(const Member& member) const {
    const auto* address = std::get_if<SocketAddress>(&member);
    if (address == nullptr) return std::get<std::string>(member);
    const auto name = names_.find(*address);
    return name == names_.end() ? address->to_string() : name->second;
}

std::vector<PairTotal> PairTotals::finish() {
    while (!probes_.empty()) judge_oldest_probe();
    // Old versions of Go do not name the sender of a ping, so a pair may have several entries.
    std::map<std::pair<std::string, std::string>, PairTotal> by_names;
    for (const auto& [members, pair] : pairs_) {
        PairTotal& total = by_names[{name_of(members.first), name_of(members.second)}];
        total.answered += pair.answered;
        // Each packet on the way back that cannot be read may have been an answer.
        const std::uint64_t unreadable = unreadable_on(pair.way_back).value_or(0);
        const std::uint64_t excused = shows_way_back(pair) ? std::min(pair.silent, unreadable) : pair.silent;
        total.unknown += pair.unknown + excused;
        total.unanswered += pair.silent - excused;
        total.indirect_requests += pair.indirect_requests;
        total.accusations += pair.accusations;
    }
    std::vector<PairTotal> totals;
    totals.reserve(by_names.size());
    for (auto& [names, total] : by_names) {
        std::tie(total.from, total.to) = names;
        totals.push_back(std::move(total));
    }
    std::ranges::stable_sort(totals, std::greater{}, &PairTotal::troubles);
    return totals;
}

}  // namespace memberlist::tools
