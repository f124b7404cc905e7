#include "core/rules/membership.hpp"

#include <algorithm>

#include "base/call_back.hpp"
#include "core/state/alive_message.hpp"
#include "core/state/versions.hpp"

namespace memberlist::core {

namespace {

// How often a name conflict is reported for each member. A conflict lasts until an operator renames
// a node, so reports need not be frequent. This is the usual interval of push/pulls, which bring
// most conflicting claims.
constexpr Duration conflict_interval = std::chrono::seconds(30);

// One eighth of `limits.members` and `limits.members_bytes` is reserved for members that have
// answered us, so that they can always return. Otherwise, forged messages could shorten a member's
// record or have it forgotten, and invented members could then take its room.
constexpr std::size_t reserved_part = 8;

}  // namespace

Description::Fields Membership::Claim::fields(const ProtocolVersions& known) const {
    return {
        .name = message.node, .address = address, .meta = message.meta, .versions = versions.value_or(known)};
}

Node Membership::Claim::to_node(std::size_t meta_limit) const {
    const BytesView meta = message.meta.bytes;
    return {.name = std::string(message.node),
            .address = address,
            .meta = to_bytes(meta.first(std::min(meta.size(), meta_limit))),
            .state = NodeState::alive,
            .incarnation = message.incarnation,
            .versions = versions.value_or(ProtocolVersions{})};
}

void Membership::on_alive(TimePoint now, const wire::Alive& alive, AliveOrigin origin, Effects& out,
                          const std::optional<OpId>& waiter) {
    const HashedName name = context_.members.hashed(alive.node);
    const auto known = context_.members.find(name);
    on_alive(now, alive, name.hash, known, origin, out, waiter);
    // Give the alive message of a new member extra transmissions. This is needed only for gossip,
    // which brings joins out of order; a push/pull brings all joins together.
    if (!known && origin == AliveOrigin::peer && context_.members.find(name))
        broadcaster_.mark_join(alive.node);
}

void Membership::on_alive(TimePoint now, const wire::Alive& alive, std::uint32_t name_hash,
                          const std::optional<MemberId>& known, AliveOrigin origin, Effects& out,
                          const std::optional<OpId>& waiter) {
    if (known && repeats(alive, *known)) return;
    const bool is_about_us = context_.is_self(alive.node);
    if (context_.is_leaving && is_about_us) return;
    const auto claim = check(alive, name_hash, origin, known);
    if (!claim || !admits(*claim, origin) || !may_be_at(*claim, origin, known)) return;
    if (!known) return insert(now, *claim, origin, waiter, out);

    Member& member = context_.members[*known];
    const AddressVerdict verdict = judge_address(now, member, *claim, out);
    if (verdict == AddressVerdict::refused) return;
    if (!is_news(member, *claim, verdict)) {
        member.is_alive_elsewhere = member.is_gone();
        return corrections_.correct_restarted(now, member, out);
    }
    if (is_about_us && origin == AliveOrigin::peer) {
        context_.peer_log.say(
            LogLevel::warn, "Refuting an alive message for '{node}' ({address})",
            {{"node", alive.node}, {"address", claim->address}, {"incarnation", alive.incarnation}});
        // Count the message although we refute it, as Go does.
        context_.counters.count<&Stats::alive_messages>();
        return refutation_.refute(now, alive.incarnation);
    }
    if (fits_the_table(*claim, known)) adopt(now, *known, *claim, waiter, out);
}

// Whether the message tells nothing new about another live member, as most messages do. It
// would pass all checks and change nothing.
bool Membership::repeats(const wire::Alive& alive, MemberId known) const {
    const Member& member = context_.members[known];
    if (alive.incarnation > member.incarnation || alive.incarnation == 0 || member.is_gone()) return false;
    if (known == context_.self || context_.questions.admission != nullptr) return false;
    return repeats_versions(member.versions(), alive.versions.bytes) &&
           context_.repeats_address(member, alive.address.bytes, alive.port) && are_fields_bounded(alive);
}

std::optional<Membership::Claim> Membership::check(const wire::Alive& alive, std::uint32_t name_hash,
                                                   AliveOrigin origin, const std::optional<MemberId>& known) {
    const bool stays =
        known && context_.repeats_address(context_.members[*known], alive.address.bytes, alive.port);
    auto address =
        stays ? context_.members[*known].address() : context_.address_in(alive.address.bytes, alive.port);
    const auto versions = parse_versions(alive.versions.bytes);
    // Others may believe even a malformed or oversized message about us, so we refute it like any
    // other.
    const bool must_be_sound = !context_.is_self(alive.node);
    if (!address || (must_be_sound && !has_versions(alive, versions, known))) {
        context_.peer_log.drop(Errc::malformed_message,
                               "ignoring an alive message with a bad address or version vector",
                               {{"node", alive.node}});
        return std::nullopt;
    }
    if (must_be_sound && !has_bounded_fields(alive)) return std::nullopt;
    if (origin == AliveOrigin::ourselves) address->port = alive.port;
    const Claim claim{alive, name_hash, *address, versions};
    if (must_be_sound && !has_compatible_versions(claim)) return std::nullopt;
    if (!has_incarnation(alive) || !has_believable_incarnation(alive, origin, known)) return std::nullopt;
    return claim;
}

// Go stores a member without versions. From then on every merge in the cluster fails, because its
// verifyProtocol sees zeros. Here only a known member may come without a version vector; it keeps
// the versions that we know. A vector of one to five bytes is refused and never passed on, because
// it crashes peers up to v0.6.0. If there is an admission policy, a message without versions is
// dropped, as in Go.
bool Membership::has_versions(const wire::Alive& alive, const std::optional<ProtocolVersions>& versions,
                              const std::optional<MemberId>& known) const {
    if (versions) return true;
    return known && alive.versions.bytes.empty() && context_.questions.admission == nullptr;
}

bool Membership::are_fields_bounded(const wire::Alive& alive) const {
    const SwimConfig& config = context_.config;
    return alive.node.size() <= config.name_bytes_max &&
           alive.meta.bytes.size() <= config.meta_bytes_max_received &&
           alive.versions.bytes.size() <= config.version_vector_bytes_max;
}

bool Membership::has_bounded_fields(const wire::Alive& alive) {
    if (are_fields_bounded(alive)) return true;
    context_.peer_log.drop(Errc::limit_exceeded, "ignoring an alive message with an oversized field",
                           {{"name_bytes", alive.node.size()},
                            {"meta_bytes", alive.meta.bytes.size()},
                            {"version_bytes", alive.versions.bytes.size()}});
    return false;
}

// Refuses a node whose protocol versions do not fit ours. Go admits such a node, and from then on
// every push/pull in the cluster fails, for as long as the node answers pings. A known member that
// changes to such versions keeps the record that we have: an upgraded member stays in contact for
// as long as it answers, and a forgery changes nothing.
bool Membership::has_compatible_versions(const Claim& claim) {
    if (!claim.versions || claim.versions == last_compatible_) return true;
    auto reason = incompatibility(*claim.versions, context_.local.versions);
    if (!reason) {
        last_compatible_ = claim.versions;
        return true;
    }
    const Error error{Errc::incompatible_protocol, std::move(*reason)};
    context_.peer_log.refuse(Errc::incompatible_protocol, LogLevel::warn,
                             "ignoring alive message for '{node}' ({address}): {error}",
                             {{"node", claim.message.node}, {"address", claim.address}, {"error", error}});
    return false;
}

// Refuses an alive message with incarnation 0. Go stores such a node, if it is unknown, as dead and
// never probes it.
bool Membership::has_incarnation(const wire::Alive& alive) {
    if (alive.incarnation != 0) return true;
    context_.peer_log.drop(Errc::malformed_message, "ignoring an alive message with incarnation 0",
                           {{"node", alive.node}});
    return false;
}

// Whether the claimed incarnation is plausible (IncarnationPolicy). Go believes any incarnation,
// although a member at the highest possible incarnation cannot refute the next suspicion.
bool Membership::has_believable_incarnation(const wire::Alive& alive, AliveOrigin origin,
                                            const std::optional<MemberId>& known) {
    const IncarnationPolicy& policy = context_.incarnations;
    const bool calls_for_refutation = context_.is_self(alive.node) && origin == AliveOrigin::peer;
    const std::uint32_t known_incarnation = known ? context_.members[*known].incarnation : 0;
    if (calls_for_refutation ? policy.is_answerable(context_.incarnation, alive.incarnation)
                             : policy.is_plausible(known_incarnation, alive.incarnation))
        return true;
    context_.peer_log.drop(Errc::limit_exceeded,
                           "ignoring an alive message with an incarnation too far ahead",
                           {{"node", alive.node}, {"incarnation", alive.incarnation}});
    return false;
}

bool Membership::admits(const Claim& claim, AliveOrigin origin) {
    // A claim without versions gets here only if it is about us. It must be refuted, so the
    // admission policy is not asked.
    if (context_.questions.admission == nullptr || !claim.versions) return true;
    const std::error_code refusal =
        call_back_or(CallbackKind::admission_policy, make_error_code(Errc::refused_by_policy), [&] {
            return context_.questions.admission->on_alive(
                claim.to_node(context_.config.meta_bytes_max_received));
        });
    if (!refusal) return true;
    context_.peer_log.refuse(Errc::refused_by_policy, LogLevel::warn,
                             "ignoring alive message for '{node}' ({address}): {error}",
                             {{"node", claim.message.node}, {"address", claim.address}, {"error", refusal}});
    return origin == AliveOrigin::ourselves;  // we need our own record
}

// Whether `allowed_networks` admits the claimed address. Our own record needs no permission. Go
// checks its own record too, so a Go node outside its own networks has no record of itself.
bool Membership::may_be_at(const Claim& claim, AliveOrigin origin, const std::optional<MemberId>& known) {
    if (origin == AliveOrigin::ourselves) return true;
    if (!known) return context_.addresses.admits_member(claim.message.node, claim.address);
    const Member& member = context_.members[*known];
    return member.address() == claim.address ||
           context_.addresses.admits_move(member.name(), member.address(), claim.address);
}

bool Membership::fits_the_table(const Claim& claim, const std::optional<MemberId>& known) {
    if (context_.is_self(claim.message.node)) return true;  // we need our own record
    const MemberTable& members = context_.members;
    const std::size_t wanted =
        MemberTable::bytes_of(claim.message.node.size(), claim.message.meta.bytes.size());
    const std::size_t held = known ? MemberTable::bytes_of(members[*known].description) : 0;
    const auto fits = [&](std::size_t size, std::size_t size_max) {
        return size <= size_max - size_max / reserved_part ||
               (size <= size_max && may_use_reserve(claim, known));
    };
    const bool has_place = known || fits(members.size() + 1, context_.config.limits.members);
    const bool has_room =
        wanted <= held || fits(members.bytes() - held + wanted, context_.config.limits.members_bytes);
    if (has_place && has_room) return true;
    if (!std::exchange(context_.needs_room, true)) {
        const NodeLimits& limits = context_.config.limits;
        context_.peer_log.say(
            LogLevel::warn,
            "ignoring {node} and further members, because {limit} ({value}) is reached; raise it",
            {{"node", claim.message.node},
             {"limit", has_place ? "limits.members_bytes" : "limits.members"},
             {"value", has_place ? limits.members_bytes : limits.members}});
    }
    context_.peer_log.drop(Errc::limit_exceeded, "the member table is full", {{"node", claim.message.node}});
    return false;
}

Membership::AddressVerdict Membership::judge_address(TimePoint now, Member& member, const Claim& claim,
                                                     Effects& out) {
    // The 4-byte and the 16-byte form of an IPv4 address compare equal here. Go sees a conflict
    // between them.
    if (member.address() == claim.address) return AddressVerdict::same;
    const Duration reclaim_time = context_.config.dead_node_reclaim_time;
    const bool can_reclaim = member.state == NodeState::dead && reclaim_time > Duration::zero() &&
                             now - member.state_changed > reclaim_time;
    if (member.state == NodeState::left || can_reclaim) {
        context_.peer_log.say(LogLevel::info,
                              "Updating address for left or failed node {node} from {from} to {to}",
                              {{"node", member.name()}, {"from", member.address()}, {"to", claim.address}});
        return AddressVerdict::moves;
    }
    report_conflict(now, member, claim, out);
    return AddressVerdict::refused;
}

// Reports a name conflict at most once per `conflict_interval`. Go reports each conflicting
// message, and as long as two nodes have one name, each push/pull with either of them brings
// another.
void Membership::report_conflict(TimePoint now, Member& member, const Claim& claim, Effects& out) {
    context_.counters.count<&Stats::name_conflicts>();
    if (context_.is_self(member.name())) context_.own_name.on_conflict();
    NameConflicts::Conflict& conflict = conflicts_.count(member.name(), claim.address);
    if (now < member.next_conflict) return context_.peer_log.count(Errc::refused_by_policy);
    const bool is_news = conflict.is_news(now);
    context_.peer_log.refuse(
        Errc::refused_by_policy, is_news ? LogLevel::error : LogLevel::debug,
        "Conflicting address for {node}. Mine: {mine} Theirs: {theirs} Old state: {old_state}",
        {{"node", member.name()},
         {"mine", member.address()},
         {"theirs", claim.address},
         {"old_state", node_state_name(member.state)}});
    out.push(Announce{NameConflict{.existing = member.to_node(),
                                   .claimant = claim.to_node(context_.config.meta_bytes_max_received),
                                   .is_repeated = !is_news,
                                   .claims = conflict.claims}});
    if (is_news) conflict.tell(now);
    member.next_conflict = now + conflict_interval;
}

bool Membership::is_news(const Member& member, const Claim& claim, AddressVerdict verdict) const {
    const std::uint32_t incarnation = claim.message.incarnation;
    if (!context_.is_self(member.name())) {
        // A name that moved to another address starts over, so its incarnation may go down.
        return verdict == AddressVerdict::moves || incarnation > member.incarnation;
    }
    // A message about us at our incarnation and with our content is our own, coming back. With
    // other content, it stems from our previous process, before a restart.
    const bool is_echo =
        as_text(claim.message.meta.bytes) == as_text(member.meta()) && claim.versions == member.versions();
    return incarnation > member.incarnation || (incarnation == member.incarnation && !is_echo);
}

void Membership::insert(TimePoint now, const Claim& claim, AliveOrigin origin,
                        const std::optional<OpId>& waiter, Effects& out) {
    if (!fits_the_table(claim, std::nullopt)) return;
    const MemberId id = context_.members.insert(Description(claim.fields({})), claim.name_hash, context_.rng);
    if (origin == AliveOrigin::ourselves) context_.self = id;
    try {
        adopt(now, id, claim, waiter, out);
    } catch (...) {
        context_.members.remove(id);
        throw;
    }
}

void Membership::adopt(TimePoint now, MemberId id, const Claim& claim, const std::optional<OpId>& waiter,
                       Effects& out) {
    Member& member = context_.members[id];
    const Description::Fields claimed = claim.fields(member.versions());
    std::optional<Description> fresh;
    if (!member.description.says(claimed)) fresh.emplace(claimed);

    wire::Alive passed_on = claim.message;
    passed_on.port = claim.address.port;
    // Go passes a message without versions on as it came. Nodes that do not know the member yet
    // store it without versions; then every merge fails, and peers up to v0.6.0 with a merge
    // delegate crash.
    const auto held_versions = version_bytes(member.versions());
    if (!claim.versions) passed_on.versions = BytesView(held_versions);
    broadcaster_.broadcast_alive(now, fresh ? *fresh : member.description, claim.name_hash, passed_on,
                                 waiter);
    if (member.state == NodeState::suspect) broadcaster_.mark_refutation(member.name());

    // Queue the event before changing the table, so that both agree if memory runs out.
    const bool meta_changed = fresh && as_text(member.meta()) != as_text(claim.message.meta.bytes);
    report_change(now, member, claim, meta_changed, out);
    failure_rules_.end_suspicion(member);
    const bool is_new = member.incarnation == 0;
    const bool was_silent =
        is_new ? context_.lost.find(member.name()) != nullptr : member.state != NodeState::left;
    member.incarnation = claim.message.incarnation;
    if (!member.is_gone()) context_.renewals.add(id);
    const bool has_answered = has_answered_at(claim, id);
    // A member that returns may be at another address, where it has not answered us yet.
    if (member.is_gone()) member.has_answered = false;
    member.is_alive_elsewhere = false;
    if (fresh) context_.members.describe(id, *std::move(fresh));
    if (member.state != NodeState::alive) {
        member.has_returned = was_silent;
        member.has_refuted = member.state == NodeState::suspect;
        context_.members.set_state(id, NodeState::alive, now);
        context_.successor.on_alive(now, id);
    }
    context_.lost.remove(member.name());
    context_.counters.count<&Stats::alive_messages>();
    if (has_answered) context_.note_answer(id, claim.address);
}

// Announces what `claim` changes about `member`: nothing, if it only raises the incarnation.
void Membership::report_change(TimePoint now, const Member& member, const Claim& claim, bool meta_changed,
                               Effects& out) {
    if (member.state == NodeState::alive && !meta_changed) return;
    Node changed = claim.to_node(claim.message.meta.bytes.size());
    if (!claim.versions) changed.versions = member.versions();
    changed.state_changed = member.state == NodeState::alive ? member.state_changed : now;
    if (member.is_gone()) return out.push(Announce{NodeJoined{std::move(changed)}});
    if (member.state == NodeState::suspect) out.push(Announce{NodeRefuted{changed}});
    if (meta_changed) out.push(Announce{NodeUpdated{std::move(changed), to_bytes(member.meta())}});
}

// Whether the member has ever answered us at the claimed address. The member table forgets the
// dead, but a member that comes back to its address is still the one that has answered us.
bool Membership::has_answered_at(const Claim& claim, const std::optional<MemberId>& known) const {
    if (known) {
        const Member& member = context_.members[*known];
        if (member.has_answered && member.address() == claim.address) return true;
    }
    return context_.lost.has_answered_at(claim.message.node, claim.address);
}

// Whether the claim may use the reserved part of the table, because the member has answered us at
// that address. That holds even if it has left since, because the leave may have been forged.
bool Membership::may_use_reserve(const Claim& claim, const std::optional<MemberId>& known) const {
    return has_answered_at(claim, known) ||
           context_.former.has_answered_at(claim.message.node, claim.address);
}

void Membership::announce_self(TimePoint now, Effects& out, const std::optional<OpId>& waiter) {
    Bytes meta;
    const std::size_t meta_limit =
        AliveMessage::meta_room(context_.local.name.size(), context_.budget.message_bytes_max());
    if (context_.questions.delegate != nullptr) meta = context_.questions.delegate->node_meta(meta_limit);
    MEMBERLIST_ASSERT(meta.size() <= meta_limit);  // api::NodeDelegate has refused longer metadata
    const bool is_first = context_.incarnation == 0;
    const std::uint32_t incarnation =
        refutation_.raise_above(is_first ? context_.local.first_incarnation - 1 : 0);
    on_alive(now, *AliveMessage(context_.local, incarnation, meta), AliveOrigin::ourselves, out, waiter);
}

}  // namespace memberlist::core
