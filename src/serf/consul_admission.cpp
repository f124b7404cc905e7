#include "serf/consul_admission.hpp"

#include <re2/re2.h>

#include <array>
#include <set>
#include <utility>

#include "base/lasting.hpp"
#include "base/plain_text.hpp"
#include "serf/core/codec.hpp"
#include "serf/core/filters.hpp"

namespace memberlist::serf {

namespace {

enum class Refusal : std::uint8_t { datacenter = 1, segment, partition, fips, our_id, shared_id };

const char* reason_of(Refusal refusal) {
    switch (refusal) {
        case Refusal::datacenter: return "is in another Consul datacenter than this node (tag dc)";
        case Refusal::segment: return "is in another network segment than this node (tag segment)";
        case Refusal::partition: return "is in another admin partition than this node (tag ap)";
        case Refusal::fips: return "has another FIPS mode than this node (tag fips)";
        case Refusal::our_id: return "has the same id as this node; give each node its own";
        case Refusal::shared_id: return "has the same id as another member";
    }
    return "is refused";
}

std::error_code code_of(Refusal refusal) {
    struct Category : std::error_category {
        const char* name() const noexcept override { return "consul"; }
        std::string message(int code) const override {
            return std::string("a member ") + reason_of(static_cast<Refusal>(code));
        }
    };
    static const Lasting<Category> category;
    return {static_cast<int>(refusal), category.value()};
}

// Before 0.8.5, Consul derived ids from the host, and agents shared them.
bool promises_unique_id(const Tags& tags) {
    std::array<int, 3> version{};
    auto& [first, second, third] = version;
    static const Lasting<re2::RE2> numbers(R"(^(\d+)\.(\d+)\.(\d+))");
    return re2::RE2::PartialMatch(std::string(value_of(tags, "build")), numbers.value(), &first, &second,
                                  &third) &&
           version >= std::array{0, 8, 5};
}

// Whether `peer` has left and has a Consul node id. The id and the other tags of such a member are
// not checked, because they no longer matter.
bool has_left_with_id(const Node& peer, const Tags& tags) {
    return peer.state == NodeState::left && !value_of(tags, "id").empty();
}

}  // namespace

ConsulAdmission::ConsulAdmission(const Config& config, Logger log)
    : name_(in_lower_case(config.node.name)),
      tags_(config.tags),
      next_(config.node.admission),
      log_(std::move(log)) {}

std::error_code ConsulAdmission::on_alive(const Node& peer) {
    if (const auto refusal = judge(peer, decode_tags(peer.meta))) return refusal;
    return next_ == nullptr ? std::error_code() : next_->on_alive(peer);
}

std::error_code ConsulAdmission::on_merge(std::span<const Node> peers) {
    std::set<std::string, std::less<>> ids;
    for (const Node& peer : peers) {
        const Tags tags = decode_tags(peer.meta);
        if (has_left_with_id(peer, tags)) continue;
        if (const auto refusal = judge(peer, tags)) return refuse_merge(peer, refusal);
        const std::string_view id = value_of(tags, "id");
        if (ids.contains(id)) return refuse_merge(peer, code_of(Refusal::shared_id));
        if (!id.empty() && promises_unique_id(tags)) ids.emplace(id);
    }
    return next_ == nullptr ? std::error_code() : next_->on_merge(peers);
}

// The free edition of Consul refuses any segment, partition and FIPS mode. Here a peer's tags for
// them must equal ours, which has the same effect unless the application sets these tags.
std::error_code ConsulAdmission::judge(const Node& peer, const Tags& tags) const {
    const auto differs = [&](std::string_view tag) { return value_of(tags, tag) != value_of(tags_, tag); };
    const std::string_view id = value_of(tags, "id");
    if (!id.empty() && in_lower_case(id) == value_of(tags_, "id") && in_lower_case(peer.name) != name_)
        return code_of(Refusal::our_id);
    const std::string_view role = value_of(tags, "role");
    if ((role == "node" || role == "consul") && differs("dc")) return code_of(Refusal::datacenter);
    if (differs("segment")) return code_of(Refusal::segment);
    // Servers are in the default partition, and the clients of all partitions know them.
    const bool is_shared_server = role == "consul" && !value_of(tags_, "ap").empty();
    if (differs("ap") && !is_shared_server) return code_of(Refusal::partition);
    return differs("fips") ? code_of(Refusal::fips) : std::error_code();
}

// Logs which member caused a merge to be refused, because the error code cannot name it. Peers
// decide how many joins there are, so the same reason is not logged twice in a row.
std::error_code ConsulAdmission::refuse_merge(const Node& peer, std::error_code reason) {
    const std::string why = reason_of(static_cast<Refusal>(reason.value()));
    if (std::exchange(last_logged_, reason) == reason) return reason;
    const std::string line = "refusing a join: the member '{node}' " + why;
    if (reason != code_of(Refusal::datacenter)) {
        log_.warn(line, {{"node", peer.name}});
        return reason;
    }
    const std::string_view datacenter = find_tag(peer.meta, "dc").value_or("");
    log_.warn(line + "; its datacenter is {datacenter}, ours is {ours} (--datacenter)",
              {{"node", peer.name}, {"datacenter", datacenter}, {"ours", value_of(tags_, "dc")}});
    return reason;
}

}  // namespace memberlist::serf
