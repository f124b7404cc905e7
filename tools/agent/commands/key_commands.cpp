#include "agent/commands/key_commands.hpp"

#include <algorithm>

#include "agent/options/consul_options.hpp"
#include "agent/system/wiped.hpp"
#include "common/text_fields.hpp"
#include "status/name_text.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t fingerprint_digits = 16;

using Keys = Wiped<std::vector<Bytes>>;

Result<void> check_may_change_keys(const Controlled& node) {
    if (node.is_in_consul) return key_change_refused();
    if (node.keyring != nullptr) return check_fingerprints();
    return Error{Errc::invalid_argument,
                 "this node does not encrypt; start it with --encrypt or --keys-file to use keys"};
}

Json listed(const Keyring& ring) {
    Json fingerprints = Json::array();
    const Keys keys(ring.keys());
    for (const Bytes& key : *keys) fingerprints.push_back(fingerprint(key));
    return {{"keys", std::move(fingerprints)}, {"of", "this node only"}};
}

// The members that have not answered and have not left either. Some may have failed; they come back
// with the keys that they had.
Json missing(const serf::Serf& serf, const serf::KeyReport& report) {
    Json names = Json::array();
    for (const serf::Member& member : serf.members()) {
        const bool has_answered =
            std::find(report.answered.begin(), report.answered.end(), member.name) != report.answered.end();
        if (!has_answered && member.status != serf::MemberStatus::left)
            names.push_back(status::name_text(member.name));
    }
    return names;
}

Error incomplete(const serf::Serf& serf, const serf::KeyReport& report) {
    std::string text = std::to_string(report.answers - report.failures) + " of " +
                       std::to_string(report.members) + " members reported success";
    const Json silent = missing(serf, report);
    if (!silent.empty()) text += "; no answer from";
    for (const Json& name : silent) text += ' ' + name.get<std::string>();
    for (const auto& [member, message] : report.messages)
        text += "; " + status::name_text(member) + ": " + message;
    return {Errc::remote_error, text};
}

Json complete_list(const serf::Serf& serf, const serf::KeyReport& report) {
    Json list = key_list(report);
    if (Json silent = missing(serf, report); !silent.empty()) list["missing"] = std::move(silent);
    return list;
}

// A member lists only the keys that fit into its answer, and says so in Serf's words.
void add_messages(const serf::KeyReport& report, Json& list) {
    for (const auto& [member, message] : report.messages) {
        const bool is_truncated = message.starts_with("truncated key list");
        if (is_truncated) list["truncated"] = true;
        list["messages"][status::name_text(member)] =
            message +
            (is_truncated ? "; raise its --query-response-size (Serf: query_response_size_limit)" : "");
    }
}

// Returns the answer to a change of keys. Fails if the change has not reached all members, unless
// the client accepts a partial result.
Result<Json> reported(const serf::Serf& serf, const Result<serf::KeyReport>& report, const Json& arguments) {
    if (!report) return report.error();
    const bool is_partial = arguments.value("partial", false);
    if (!report->is_complete() && !is_partial) return incomplete(serf, *report);
    Json list = complete_list(serf, *report);
    if (!is_partial) return list;
    Json& confirmed = list["confirmed"] = Json::array();
    for (const std::string& member : report->answered) {
        if (!report->messages.contains(member)) confirmed.push_back(status::name_text(member));
    }
    Json& refused = list["refused"] = Json::object();
    for (const auto& [member, message] : report->messages) refused[status::name_text(member)] = message;
    return list;
}

// The installed key that `text` names: by its fingerprint, or itself.
std::optional<Wiped<Bytes>> find_key(const Keyring& ring, const std::string& text) {
    const auto parsed = parse_key(text);
    const Keys keys(ring.keys());
    for (const Bytes& key : *keys) {
        if (fingerprint(key) == text || (parsed && *parsed == key)) return Wiped(Bytes(key));
    }
    return std::nullopt;
}

// The same for a key that any member has. A rotation that was interrupted may have left one at
// others only.
std::optional<Wiped<Bytes>> find_key(const Controlled& node, const std::string& text) {
    if (auto ours = find_key(*node.keyring, text)) return ours;
    if (!node.serf) return std::nullopt;
    serf::Serf serf = *node.serf;
    const auto report = serf.list_keys();
    if (!report) return std::nullopt;
    for (const auto& [encoded, members] : report->keys) {
        auto key = parse_key(encoded);
        if (key && fingerprint(*key) == text) return Wiped(std::move(*key));
    }
    return std::nullopt;
}

// Calls `change` with a key that is installed. `change_everywhere`: the same for all members of a
// Serf cluster.
template <class Change, class ChangeEverywhere>
Result<Json> change_key(Controlled& node, const Json& arguments, Change change,
                        ChangeEverywhere change_everywhere) {
    if (auto checked = check_may_change_keys(node); !checked) return checked.error();
    const auto key = find_key(node, arguments.at("key").get_ref<const std::string&>());
    if (!key) return Error{Errc::unknown_key, "no key has this fingerprint; 'keys' lists them"};
    if (node.serf) return reported(*node.serf, change_everywhere(*node.serf, **key), arguments);
    if (auto changed = change(*node.keyring, **key); !changed) return changed.error();
    return listed(*node.keyring);
}

Result<Json> list_keys(Controlled& node, const Json&) {
    if (node.serf) {
        const auto report = node.serf->list_keys();
        if (!report) return report.error();
        if (report->keys.empty()) return incomplete(*node.serf, *report);
        Json list = complete_list(*node.serf, *report);
        add_messages(*report, list);
        if (node.is_in_consul) list["of"] = consul_lan_pool;
        return list;
    }
    if (node.keyring == nullptr) return Json{{"keys", Json::array()}};
    return listed(*node.keyring);
}

Result<Json> install_key(Controlled& node, const Json& arguments) {
    if (auto checked = check_may_change_keys(node); !checked) return checked.error();
    const auto& text = arguments.at("key").get_ref<const std::string&>();
    auto parsed = parse_key(text);
    if (!parsed && node.serf) {  // the fingerprint of a key that some members lack
        if (const auto known = find_key(node, text))
            return reported(*node.serf, node.serf->install_key(**known), arguments);
    }
    if (!parsed) return parsed.error();
    const Wiped key(std::move(*parsed));
    if (node.serf) return reported(*node.serf, node.serf->install_key(*key), arguments);
    if (auto added = node.keyring->add(*key); !added) return added.error();
    return listed(*node.keyring);
}

Result<Json> use_key(Controlled& node, const Json& arguments) {
    return change_key(
        node, arguments, [](Keyring& ring, const Bytes& key) { return ring.use(key); },
        [](serf::Serf& serf, const Bytes& key) { return serf.use_key(key); });
}

Result<Json> remove_key(Controlled& node, const Json& arguments) {
    return change_key(
        node, arguments, [](Keyring& ring, const Bytes& key) { return ring.remove(key); },
        [](serf::Serf& serf, const Bytes& key) { return serf.remove_key(key); });
}

using Kind = Argument::Kind;

constexpr Argument partial{"partial", Kind::flag, false,
                           "With --serf: list the members that have confirmed the change, instead of failing "
                           "if some have not"};

}  // namespace

std::string fingerprint(BytesView key) {
    const auto digest = tools::sha256(key);
    return digest ? digest->substr(0, fingerprint_digits) : "?";
}

Result<void> check_fingerprints() {
    if (const auto digest = tools::sha256({}); !digest) return digest.error();
    return {};
}

Json key_list(const serf::KeyReport& report) {
    Json keys = Json::array();
    for (const auto& [key, members] : report.keys) {
        const auto bytes = parse_key(key);
        keys.push_back({{"key", bytes ? fingerprint(*bytes) : "?"}, {"members", members}});
    }
    return {{"members", report.members}, {"answers", report.answers}, {"keys", std::move(keys)}};
}

std::vector<Command> key_commands() {
    return {
        {"keys",
         false,
         "List the fingerprints of this node's keys, the first of which encrypts; with --serf, those of all "
         "members",
         {},
         list_keys},
        {"keys install",
         true,
         "Add KEY as a decryption key on this node (with --serf: on all members)",
         {{"key", Kind::key, true, "Key in base64; - reads it from standard input"}, partial},
         install_key},
        {"keys use",
         true,
         "Encrypt with the key that has this fingerprint; affects only this node or, with --serf, all "
         "members",
         {{"key", Kind::key, true, "Fingerprint of an installed key"}, partial},
         use_key},
        {"keys remove",
         true,
         "Remove a key from this node or, with --serf, from all members",
         {{"key", Kind::key, true, "Fingerprint of the key"}, partial},
         remove_key},
    };
}

}  // namespace memberlist::agent
