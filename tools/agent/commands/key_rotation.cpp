#include "agent/commands/key_rotation.hpp"

#include <algorithm>
#include <set>
#include <thread>

#include "agent/commands/key_commands.hpp"
#include "agent/options/consul_options.hpp"
#include "base/plain_text.hpp"
#include "io/standard_streams.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/keyring.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

// Returns the fingerprint of a key in base64. Any other text is taken to be a fingerprint already,
// and is returned unchanged.
std::string fingerprint_of(const std::string& key) {
    const auto bytes = parse_key(key);
    if (!bytes) return key;
    const Wiped secret(*bytes);
    return agent::fingerprint(*secret);
}

// Checks that the agent can rotate keys. Uses the command `info`, which asks only the agent; the
// command `keys` would send a query to all members.
Result<void> check_may_rotate(const CallAgent& call) {
    const auto info = call("info", Json::object());
    if (!info && info.error().code == Errc::invalid_argument)
        return Error{Errc::invalid_argument,
                     "only agents that run with --serf can rotate keys; without it, change the keys on each "
                     "agent"};
    if (!info) return info.error();
    if (info->contains(Json::json_pointer("/agent/consul"))) return key_rotation_refused();
    if (info->value(Json::json_pointer("/serf/encrypted"), "true") == "false") return not_encrypting();
    if (info->value(Json::json_pointer("/agent/saves_keys"), "true") == "false")
        return Error{Errc::invalid_argument,
                     "this agent would lose the new key at its next restart; give each agent a "
                     "--keyring-file that it can write, before you rotate the key"};
    return {};
}

// Nobody knows the new key, so a member that restarts without it would be cut off for good, and
// would accept the old key again.
Result<void> check_all_save(const Json& installed, const std::string& fingerprint) {
    std::string members;
    for (const Json& name : installed.value("unsaved", Json::array()))
        members += ' ' + name.get<std::string>();
    if (members.empty()) return {};
    return Error{
        Errc::remote_error,
        "the rotation has stopped, because these members cannot save keys:" + members +
            ". Restart them with a copy of this agent's --keyring-file, in place of any --keys-file. "
            "Then run: keys rotate --resume " +
            fingerprint};
}

}  // namespace

KeyRotation::KeyRotation(std::string key, CallAgent call, Report report)
    : key_(std::move(key)),
      fingerprint_(fingerprint_of(*key_)),
      call_(std::move(call)),
      report_(std::move(report)) {}

Result<bool> KeyRotation::advance() {
    ++attempt_;
    if (auto may = check_may_rotate(call_); !may) return may.error();
    const auto before = call_("keys", Json::object());
    if (!before) return before.error();
    const bool is_new = fingerprint_ != *key_;
    if (!is_new && !lists(*before, fingerprint_))
        return Error{Errc::unknown_key, "no member has a key with this fingerprint"};
    if (is_new) report_once("fingerprint of the new key: " + fingerprint_);
    const auto installed = take_step("keys install", *key_);
    if (installed) {
        if (auto saved = check_all_save(*installed, fingerprint_); !saved) return saved.error();
    }
    if (!everybody_confirms(installed, {"has the new key", "all members have the new key"}) ||
        !everybody_confirms(take_step("keys use", *key_),
                            {"encrypts with the new key", "all members encrypt with the new key"}))
        return false;
    return remove_old_keys();
}

// Lists and removes the old keys repeatedly, because a member with many keys lists only some of
// them. Its other keys appear once the listed ones are removed.
Result<bool> KeyRotation::remove_old_keys() {
    constexpr int rounds_max = 16;
    for (int round = 0; round < rounds_max; ++round) {
        const auto keys = list_all_keys();
        if (!keys) return keys.error();
        if (!is_complete(*keys) || !remove_others(*keys)) return false;
        if (!keys->contains("truncated")) return true;
        report_once("some members have more keys than fit into an answer; asking for the rest");
    }
    return false;
}

// Asks all members for their keys, up to three times, because some answers may be lost each time.
// Returns all keys that any member has named; the result's field `missing` has the members that
// have never answered.
Result<Json> KeyRotation::list_all_keys() const {
    auto all = call_("keys", Json::object());
    for (int again = 0; again < 2 && all && all->contains("missing"); ++again) {
        auto next = call_("keys", Json::object());
        if (!next) return next;
        for (const Json& key : all->at("keys")) next->at("keys").push_back(key);
        if (all->contains("truncated")) (*next)["truncated"] = true;
        const Json before = all->at("missing");
        Json missing = Json::array();
        for (const Json& name : next->value("missing", Json::array())) {
            if (std::find(before.begin(), before.end(), name) != before.end()) missing.push_back(name);
        }
        next->erase("missing");
        if (!missing.empty()) (*next)["missing"] = std::move(missing);
        all = std::move(next);
    }
    return all;
}

bool KeyRotation::lists(const Json& keys, const std::string& fingerprint) {
    const Json& list = keys.at("keys");
    return std::any_of(list.begin(), list.end(),
                       [&](const Json& entry) { return entry.at("key") == fingerprint; });
}

Result<Json> KeyRotation::take_step(const std::string& command, const std::string& key) const {
    return call_(command, {{"key", key}, {"partial", true}});
}

bool KeyRotation::everybody_confirms(const Result<Json>& answer, const Done& done) {
    if (!answer) {
        report_once(answer.error().message());
        return false;
    }
    for (const Json& name : answer->at("confirmed")) report_once(name.get<std::string>() + ' ' + done.each);
    const Json& refused = answer->at("refused");
    for (const auto& [name, reason] : refused.items()) report_once(name + ": " + reason.get<std::string>());
    if (!is_complete(*answer, done.each) || !refused.empty()) return false;
    report_once(done.all);
    return true;
}

// Returns whether no member is missing from `answer`, apart from those that have recently confirmed
// `step`. Failed members count as missing, because they may come back.
bool KeyRotation::is_complete(const Json& answer, const std::string& step) {
    std::string members;
    for (const Json& name : answer.value("missing", Json::array())) {
        const auto& member = name.get_ref<const std::string&>();
        if (!has_confirmed(member, step)) members += ' ' + member;
    }
    if (!members.empty()) report_once("waiting for" + members);
    return members.empty();
}

// Whether `member` has confirmed `step` in this attempt, or in one of the two before.
bool KeyRotation::has_confirmed(const std::string& member, const std::string& step) const {
    constexpr unsigned attempts = 3;
    const auto reported = reported_.find(member + ' ' + step);
    return reported != reported_.end() && attempt_ - reported->second < attempts;
}

bool KeyRotation::remove_others(const Json& keys) {
    std::set<std::string> others;
    for (const Json& entry : keys.at("keys")) others.insert(entry.at("key").get<std::string>());
    others.erase(fingerprint_);
    return std::all_of(others.begin(), others.end(), [this](const std::string& other) {
        return everybody_confirms(
            take_step("keys remove", other),
            {"no longer has the key " + other, "no member has the key " + other + " any more"});
    });
}

void KeyRotation::report_once(const std::string& line) {
    if (reported_.insert_or_assign(line, attempt_).second) report_(line);
}

Result<void> rotate_keys(const CallAgent& call, const Json& arguments) {
    if (auto checked = check_fingerprints(); !checked) return checked;
    std::string key = text_in(arguments, "resume");
    if (key.empty()) {
        auto generated = generate_key();
        if (!generated) return generated.error();
        const Wiped bytes(std::move(*generated));
        key = to_base64(*bytes);
    }
    KeyRotation rotation(std::move(key), call, tools::print_line);
    const std::chrono::seconds wait(parse_number<std::uint64_t>(arguments.value("wait", "60")).value_or(0));
    const auto end = std::chrono::steady_clock::now() + wait;
    for (;;) {
        const auto is_complete = rotation.advance();
        if (!is_complete) return is_complete.error();
        if (*is_complete) return {};
        if (std::chrono::steady_clock::now() >= end) break;
        std::this_thread::sleep_for(std::chrono::seconds(1));
    }
    return Error{
        Errc::timed_out,
        "some members have not confirmed the change. Correct what they have reported, restart those that are "
        "silent, or run 'force-leave NAME' for those that are gone for good. Then run: keys rotate "
        "--resume " +
            rotation.fingerprint()};
}

}  // namespace memberlist::agent
