#include "serf/rpc/key_answers.hpp"

#include <array>
#include <map>
#include <set>
#include <utility>

#include "memberlist/text.hpp"
#include "serf/collecting_query.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

std::string_view query_of(KeyStep step) {
    constexpr std::array queries{query_install_key, query_use_key, query_remove_key, query_list_keys};
    return queries.at(static_cast<std::size_t>(step));
}

void add_key_answer(const std::string& member, BytesView payload, KeyAnswers& answers) {
    KeyReport& report = answers.report;
    ++report.answers;
    report.answered.push_back(member);
    const bool is_response =
        !payload.empty() && static_cast<MessageType>(payload.front()) == MessageType::key_response;
    const auto response = is_response ? decode_body<KeyResponse>(payload.subspan(1)) : std::nullopt;
    if (!response) {
        ++report.failures;
        report.messages[member] = "its answer is malformed";
        return;
    }
    if (!response->is_ok) ++report.failures;
    if (response->is_unsaved) answers.unsaved.push_back(member);
    if (!response->is_ok || !response->message.empty()) report.messages[member] = response->message;
    for (const NilableBytes& key : response->keys.items) ++report.keys[std::string(as_text(key.bytes))];
    if (!response->primary_key.empty()) ++report.primary[std::string(response->primary_key)];
}

std::string some_names(const std::vector<std::string>& members) {
    constexpr std::size_t names_max = 20;
    std::string names;
    for (std::size_t i = 0; i < std::min(members.size(), names_max); ++i)
        names += (i == 0 ? "" : ", ") + render_text(members[i], name_bytes_shown, TextForm::printable);
    if (members.size() > names_max) names += " and " + std::to_string(members.size() - names_max) + " more";
    return names;
}

std::string describe_incomplete(KeyStep step, const KeyAnswers& answers) {
    const KeyReport& report = answers.report;
    std::string text = std::string(command_of(step)) +
                       " is incomplete: " + std::to_string(report.answers - report.failures) + " of " +
                       std::to_string(report.members) + " members reported success";
    std::map<std::string, std::vector<std::string>> by_reason;
    for (const auto& [member, reason] : report.messages) by_reason[reason].push_back(member);
    for (const auto& [reason, members] : by_reason) {
        text += "; refused by " + some_names(members);
        if (!reason.empty()) text += ": " + render_text(reason, error_bytes_shown, TextForm::printable);
    }
    if (!answers.silent.empty()) text += "; no answer from " + some_names(answers.silent);
    return text;
}

}  // namespace

std::string_view command_of(KeyStep step) { return query_of(step).substr(internal_prefix.size()); }

// Go only counts the answers, so that of a newcomer can hide a member that is silent.
Result<KeyAnswers> ask_about_keys(const Serf& node, KeyStep step, BytesView key, FailedMembers rule) {
    RunningSerf& serf = RunningSerf::of(node);
    const auto silent = std::make_shared<std::set<std::string>>();
    const auto note_members = [&serf, step, rule, silent]() -> Result<void> {
        if (step != KeyStep::list && serf.misses_its_cluster())
            return Error{
                Errc::not_ready,
                "this node has reached none of its seeds or previous members, so a change of keys would "
                "cut it off; join one of them first"};
        if (step != KeyStep::list && rule == FailedMembers::forbid_changes) {
            const auto missing = serf.look([](const Core& core) { return core.missing_members(); });
            if (!missing.empty()) return refusal_for_failed(step, missing, Errc::no_response);
        }
        for (Node member : serf.node().snapshot().copies()) silent->insert(std::move(member.name));
        return {};
    };
    const auto is_last_answer = [silent](const std::string& member) {
        silent->erase(member);
        return silent->empty();
    };
    // Answers are relayed, because all members have to answer, and a large cluster loses some
    // packets. A list also sends a KeyRequest, with an empty key.
    const auto query = CollectingQuery::create(
        serf, {.name = std::string(query_of(step)),
               .payload = encode_message(MessageType::key_request, KeyRequest{.key = key}),
               .options = {.nodes = {}, .tags = {}, .relay_factor = 2},
               .before_asking = note_members,
               .is_last_answer = is_last_answer});
    if (auto ended = query->run(); !ended) return ended.error();
    KeyAnswers answers{.report = {}, .silent = {silent->begin(), silent->end()}};
    for (const auto& [member, payload] : query->take_replies().answers)
        add_key_answer(member, payload, answers);
    answers.report.members = answers.report.answers + answers.silent.size();
    return answers;
}

Result<KeyReport> take_key_step(const Serf& node, KeyStep step, BytesView key) {
    return outcome_of(step, ask_about_keys(node, step, key, FailedMembers::forbid_changes),
                      Errc::no_response);
}

Error refusal_for_failed(KeyStep step, const std::vector<std::string>& missing, Errc code) {
    return {code, std::string(command_of(step)) +
                      " was not sent, because it would miss failed members; repeat it once these are back "
                      "or are removed: " +
                      some_names(missing)};
}

Result<KeyReport> outcome_of(KeyStep step, Result<KeyAnswers> answers, Errc if_silent) {
    if (!answers) return answers.error();
    if (step == KeyStep::list || answers->report.is_complete()) return std::move(answers->report);
    return Error{answers->report.failures > 0 ? Errc::remote_error : if_silent,
                 describe_incomplete(step, *answers)};
}

}  // namespace memberlist::serf
