#include "agent/commands/key_commands.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "agent/commands/key_rotation.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/options/consul_options.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/wiped.hpp"
#include "base/plain_text.hpp"
#include "io/standard_streams.hpp"
#include "memberlist/encoding.hpp"
#include "serf/rpc/key_answers.hpp"
#include "status/name_text.hpp"
#include "text/text_codec.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t fingerprint_digits = 16;

using Keys = Wiped<std::vector<Bytes>>;
using serf::FailedMembers;
using serf::KeyStep;

// Returns each member's answer, even if the change is incomplete.
Result<serf::KeyReport> report_of(serf::RpcClient& agent, KeyStep step, BytesView key) {
    auto answers = serf::ask_about_keys(agent, step, key);
    if (!answers) return answers.error();
    return std::move(answers->report);
}

Result<void> check_may_change_keys(const CommandContext& node) {
    if (node.keyring != nullptr) return check_fingerprints();
    return not_encrypting();
}

Json listed(const Keyring& ring) {
    Json fingerprints = Json::array();
    const Keys keys(ring.keys());
    for (const Bytes& key : *keys) fingerprints.push_back(fingerprint(key));
    return {{"keys", std::move(fingerprints)}, {"of", "this node only"}};
}

// The keys of a Serf cluster, by fingerprint, and how many members have and use each.
Json key_list(const serf::KeyReport& report) {
    Json keys = Json::array();
    for (const auto& [key, members] : report.keys) {
        const auto bytes = parse_key(key);
        keys.push_back({{"key", bytes ? fingerprint(*bytes) : "?"}, {"members", members}});
        if (report.primary.contains(key)) keys.back()["primary"] = report.primary.at(key);
    }
    return {{"members", report.members}, {"answers", report.answers}, {"keys", std::move(keys)}};
}

std::string successes(const serf::KeyReport& report) {
    return std::to_string(report.answers - report.failures) + " of " + std::to_string(report.members) +
           " members reported success";
}

// The members that have not answered and have not left either. Some may have failed; they come back
// with the keys that they had.
Json missing(const serf::Serf& serf, const serf::KeyReport& report) {
    const auto is_missing = [&](const serf::MemberView& member) {
        const bool has_answered =
            std::find(report.answered.begin(), report.answered.end(), member.name) != report.answered.end();
        return !has_answered && member.status != serf::MemberStatus::left;
    };
    Json names = Json::array();
    for (const serf::Member& member : serf.find_members(is_missing))
        names.push_back(status::name_text(member.name));
    return names;
}

Error incomplete(const serf::Serf& serf, const serf::KeyReport& report) {
    std::string text = successes(report);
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

// Copies the members' messages into `list`. A member lists only the keys that fit into its answer,
// and then reports Serf's message "truncated key list".
void add_messages(const serf::KeyReport& report, Json& list) {
    for (const auto& [member, message] : report.messages) {
        const bool is_truncated = message.starts_with("truncated key list");
        if (is_truncated) list["truncated"] = true;
        list["messages"][status::name_text(member)] =
            message +
            (is_truncated ? "; raise its --query-response-size (Serf: query_response_size_limit)" : "");
    }
}

// Takes `step` on all members, and returns the command's answer. Fails if the change cannot
// reach all of them, or has not, unless the client accepts a partial result.
Result<Json> change_everywhere(CommandContext& node, KeyStep step, BytesView key, const Json& arguments) {
    const bool is_partial = arguments.value("partial", false);
    const FailedMembers rule = is_partial ? FailedMembers::left_out : FailedMembers::forbid_changes;
    const auto answers = serf::ask_about_keys(serf_in(node), step, key, rule);
    if (!answers) return answers.error();
    const serf::KeyReport& report = answers->report;
    if (node.is_in_consul) complain(one_pool_warning);
    if (!report.is_complete() && !is_partial) return incomplete(serf_in(node), report);
    Json list = complete_list(serf_in(node), report);
    if (node.is_in_consul) list["warning"] = one_pool_warning;
    for (const std::string& member : answers->unsaved) list["unsaved"].push_back(status::name_text(member));
    if (!is_partial) return list;
    Json& confirmed = list["confirmed"] = Json::array();
    for (const std::string& member : report.answered) {
        if (!report.messages.contains(member)) confirmed.push_back(status::name_text(member));
    }
    Json& refused = list["refused"] = Json::object();
    for (const auto& [member, message] : report.messages) refused[status::name_text(member)] = message;
    return list;
}

// Returns the installed key that `text` names. `text` is a fingerprint, or the key in base64.
std::optional<Wiped<Bytes>> find_key(const Keyring& ring, const std::string& text) {
    const auto parsed = parse_key(text);
    const Keys keys(ring.keys());
    for (const Bytes& key : *keys) {
        if (fingerprint(key) == text || (parsed && *parsed == key)) return Wiped(Bytes(key));
    }
    return std::nullopt;
}

std::optional<Wiped<Bytes>> find_key(const serf::KeyReport& report, const std::string& text) {
    for (const auto& [encoded, members] : report.keys) {
        auto key = parse_key(encoded);
        if (key && fingerprint(*key) == text) return Wiped(std::move(*key));
    }
    return std::nullopt;
}

// Looks for the key on this node, and then on all members of a Serf cluster. An interrupted
// rotation may have left a key only on other members.
std::optional<Wiped<Bytes>> find_key(CommandContext& node, const std::string& text) {
    if (auto ours = find_key(*node.keyring, text)) return ours;
    if (!node.serf) return std::nullopt;
    const auto report = node.serf->list_keys();
    return report ? find_key(*report, text) : std::nullopt;
}

// Applies `change` to this node's keyring, with the installed key that the arguments name. In a
// Serf cluster, takes `step` instead, which does the same on all members.
template <Result<void> (Keyring::*change)(BytesView), KeyStep step>
Result<Json> change_key(CommandContext& node, const Json& arguments) {
    if (auto checked = check_may_change_keys(node); !checked) return checked.error();
    const auto key = find_key(node, arguments.at("key").get_ref<const std::string&>());
    if (!key) return Error{Errc::unknown_key, "no key has this fingerprint; 'keys' lists them"};
    if (node.serf) return change_everywhere(node, step, **key, arguments);
    if (auto changed = (*node.keyring.*change)(**key); !changed) return changed.error();
    return listed(*node.keyring);
}

Result<Json> list_keys(CommandContext& node, const Json&) {
    if (node.serf) {
        const auto report = node.serf->list_keys();
        if (!report) return report.error();
        if (report->keys.empty()) return incomplete(*node.serf, *report);
        Json list = complete_list(*node.serf, *report);
        add_messages(*report, list);
        if (node.is_in_consul) list["of"] = "this datacenter's LAN pool only";
        return list;
    }
    if (node.keyring == nullptr) return Json{{"keys", Json::array()}};
    return listed(*node.keyring);
}

Result<Json> install_key(CommandContext& node, const Json& arguments) {
    if (auto checked = check_may_change_keys(node); !checked) return checked.error();
    const auto& text = arguments.at("key").get_ref<const std::string&>();
    auto parsed = parse_key(text);
    // The text may be the fingerprint of a key that only some members have.
    if (!parsed && node.serf) {
        if (const auto known = find_key(node, text))
            return change_everywhere(node, KeyStep::install, **known, arguments);
    }
    if (!parsed) return parsed.error();
    const Wiped key(std::move(*parsed));
    if (node.serf) return change_everywhere(node, KeyStep::install, *key, arguments);
    if (auto added = node.keyring->add(*key); !added) return added.error();
    return listed(*node.keyring);
}

// Prints this node's keys. The first one in the list is the primary key.
std::vector<std::string> print_own_keys(const Json& keys) {
    if (keys.empty()) return {};
    std::vector<std::string> lines = answer_lines({{"keys of this node", keys}});
    lines.at(1) += "  primary";
    return lines;
}

std::vector<std::string> print_keys(const Json& answer) {
    if (!answer.contains("members")) return print_own_keys(answer.at("keys"));
    Json rest = answer;
    rest.erase("of");
    rest.erase("warning");
    for (Json& key : rest.at("keys")) {
        if (!key.contains("primary")) continue;
        const Json users = key.at("primary");
        key["primary"] =
            users == answer.at("answers") ? "yes" : users.dump() + '/' + answer.at("answers").dump();
    }
    return answer_lines(rest);
}

std::vector<std::string> notes_on_keys(const Json& answer) {
    const bool is_of_cluster = answer.contains("members");
    if (!is_of_cluster && answer.at("keys").empty()) return {"this node does not encrypt"};
    if (is_of_cluster && answer.contains("of"))
        return {"these are the keys of this datacenter's LAN pool only"};
    return {};
}

// The shell creates the file of `keygen >FILE` with the umask, which usually lets everybody read
// it. A file that others cannot use keeps its mode, because its group may have been chosen for an
// agent.
void keep_output_from_others() {
    struct stat file {};
    if (::fstat(STDOUT_FILENO, &file) != 0 || !S_ISREG(file.st_mode) || (file.st_mode & S_IRWXO) == 0) return;
    if (::fchmod(STDOUT_FILENO, file.st_mode & S_IRWXU) != 0)
        print_warning("other users can read the key's file, and its mode cannot be changed: " +
                      std::generic_category().message(errno));
}

Result<void> print_new_key(const CallAgent&, const Json&) {
    keep_output_from_others();
    auto key = generate_key();
    if (!key) return key.error();
    const Wiped bytes(std::move(*key));
    tools::print_line(to_base64(*bytes));
    return {};
}

// --- as a client of Serf's RPC -------------------------------------------------------------------

Result<Json> shown_report(const Result<serf::KeyReport>& report) {
    if (!report) return report.error();
    Json answer = key_list(*report);
    if (report->failures != 0) answer["failures"] = report->failures;
    for (const auto& [member, message] : report->messages)
        answer["messages"][status::name_text(member)] = message;
    if (!report->is_complete()) answer["error"] = successes(*report);
    return answer;
}

Result<Json> ask_keys(serf::RpcClient& agent, const Json&) { return shown_report(agent.list_keys()); }

// The argument is the key in base64, or the fingerprint of one that members have installed.
template <KeyStep step>
Result<Json> ask_key_change(serf::RpcClient& agent, const Json& arguments) {
    const auto& text = arguments.at("key").get_ref<const std::string&>();
    const auto info = agent.info();
    if (info && info->contains("agent") && info->at("agent").contains("consul"))
        print_warning(one_pool_warning);
    if (const auto key = parse_key(text)) return shown_report(report_of(agent, step, *key));
    if (const auto checked = check_fingerprints(); !checked) return checked.error();
    const auto report = agent.list_keys();
    if (!report) return report.error();
    if (const auto key = find_key(*report, text)) return shown_report(report_of(agent, step, **key));
    return Error{
        Errc::unknown_key,
        "this is neither a key of 16, 24 or 32 bytes in base64, nor the fingerprint of an installed one"};
}

// --- as a server of Serf's RPC -------------------------------------------------------------------

RpcAnswer key_answer(const Result<serf::KeyAnswers>& result) {
    const serf::KeyAnswers answers = result ? *result : serf::KeyAnswers();
    const serf::KeyReport& report = answers.report;
    const auto of_all = [&](std::size_t count, const char* what) {
        return std::to_string(count) + '/' + std::to_string(report.members) + " nodes reported " + what;
    };
    std::string error = error_of(result);
    if (report.failures != 0) {
        error = of_all(report.failures, "failure");
    } else if (report.answers != report.members) {
        error = of_all(report.answers, "success");
    }
    return {error, rpc::to_value(answers)};
}

// Returns the byte position at which Go's base64 decoder would report an error for the invalid
// `text`.
std::size_t first_wrong_byte(std::string_view text) {
    constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const std::size_t end = std::min(text.find_first_not_of(digits), text.size());
    const std::size_t in_group = end % 4;
    if (end == text.size()) return end - in_group;     // the padding is missing
    if (text[end] != '=' || in_group < 2) return end;  // a wrong character, or padding too early
    // One of the two "=" is missing.
    if (in_group == 2 && end + 1 == text.size()) return text.size();
    if (in_group == 2 && text[end + 1] != '=') return end;
    return end + 4 - in_group;  // text follows the padding
}

template <KeyStep step>
RpcAnswer serve_key_change(const RpcRequest& request) {
    // Log the warning, because Serf's RPC reply has no field for it.
    if (request.node.is_in_consul) complain(one_pool_warning);
    const std::string text = rpc::text_of(request.body, "Key");
    if (const auto key = parse_base64(text))
        return key_answer(serf::ask_about_keys(serf_in(request.node), step, *key, FailedMembers::left_out));
    return {"illegal base64 data at input byte " + std::to_string(first_wrong_byte(text)),
            rpc::to_value(serf::KeyAnswers())};
}

RpcAnswer serve_keys(const RpcRequest& request) {
    return key_answer(
        serf::ask_about_keys(serf_in(request.node), KeyStep::list, {}, FailedMembers::left_out));
}

// --- arguments -----------------------------------------------------------------------------------

constexpr Argument partial{"partial", Arg::flag,
                           "With --serf: list the members that have confirmed the change, instead of failing "
                           "if some have not"};
constexpr Argument cluster_key{"key", Arg::key,
                               "The key in base64, or its fingerprint; - reads it from standard input"};

std::string check_resumed(const std::string& text) {
    const bool is_right = text.size() == fingerprint_digits && parse_hex(text).has_value();
    return is_right ? "" : "must be the 16 digits that the command printed";
}

std::string check_wait(const std::string& text) {
    const auto seconds = parse_number<std::uint64_t>(text);
    return seconds && *seconds <= 86'400 ? "" : "must be a number from 0 to 86400";
}

}  // namespace

Error not_encrypting() {
    return {Errc::invalid_argument,
            "this node does not encrypt; start it with --encrypt or --keys-file to use keys"};
}

std::string fingerprint(BytesView key) {
    const auto digest = tools::sha256(key);
    return digest ? digest->substr(0, fingerprint_digits) : "?";
}

Result<void> check_fingerprints() {
    if (const auto digest = tools::sha256({}); !digest) return digest.error();
    return {};
}

std::vector<Command> key_commands() {
    return {
        {.name = "keygen",
         .help = "Print a new random key for --encrypt or --keys-file",
         .needs = Needs::nothing,
         .run_in_client = print_new_key},
        {.name = "keys",
         .help = "List the fingerprints of this node's keys; with --serf, those of all members",
         .run = list_keys,
         .rpc = {{"list-keys", "", serve_keys}},
         .print = print_keys,
         .notes = notes_on_keys,
         .serf_client = {ask_keys, {}, "List the fingerprints of the cluster's keys"}},
        {.name = "keys install",
         .help = "Add KEY as a decryption key on this node (with --serf: on all members)",
         .arguments = {{"key", Arg::key,
                        "Key in base64; on the command line, - reads it from standard input"},
                       partial},
         .changes = true,
         .run = install_key,
         .rpc = {{"install-key", "Key", serve_key_change<KeyStep::install>}},
         .print = print_keys,
         .serf_client = {ask_key_change<KeyStep::install>, std::vector{cluster_key},
                         "Add a key to all members, which then also decrypt with it"}},
        {.name = "keys use",
         .help = "Encrypt with the key that has this fingerprint; affects only this node or, with --serf, "
                 "all members",
         .arguments = {{"key", Arg::key, "Fingerprint of an installed key"}, partial},
         .changes = true,
         .run = change_key<&Keyring::use, KeyStep::use>,
         .rpc = {{"use-key", "Key", serve_key_change<KeyStep::use>}},
         .print = print_keys,
         .serf_client = {ask_key_change<KeyStep::use>, std::vector{cluster_key},
                         "Make all members encrypt with this key from now on"}},
        {.name = "keys remove",
         .help = "Remove a key from this node or, with --serf, from all members",
         .arguments = {{"key", Arg::key, "Fingerprint of the key"}, partial},
         .changes = true,
         .run = change_key<&Keyring::remove, KeyStep::remove>,
         .rpc = {{"remove-key", "Key", serve_key_change<KeyStep::remove>}},
         .print = print_keys,
         .serf_client = {ask_key_change<KeyStep::remove>, std::vector{cluster_key},
                         "Remove a key from all members"}},
        {.name = "keys rotate",
         .help = "Give the cluster a new key, which each agent keeps in its --keyring-file. Waits for all "
                 "members that this agent has seen since it started, unless they have left",
         .arguments = {{"resume", Arg::option,
                        "Resume an interrupted rotation to the key with this fingerprint", Needs::agent,
                        "FINGERPRINT", check_resumed},
                       {"wait", Arg::option, "How long to wait for missing members (default: 60)",
                        Needs::agent, "SECONDS", check_wait}},
         .needs = Needs::serf,
         .run_in_client = rotate_keys},
    };
}

}  // namespace memberlist::agent
