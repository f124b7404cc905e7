#include "agent/rpc/rpc_commands.hpp"

#include <algorithm>

#include "agent/commands/agent_info.hpp"
#include "agent/commands/answer_text.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/node/member_filter.hpp"
#include "agent/rpc/join_error.hpp"
#include "memberlist/encoding.hpp"

namespace memberlist::agent {

namespace {

template <class T>
std::string error_of(const Result<T>& result) {
    return result ? "" : result.error().message();
}

// `on_timeout`: Serf's words if some members could not be told in time.
template <class T>
std::string error_of(const Result<T>& result, const char* on_timeout) {
    return !result && result.error().code == Errc::timed_out ? on_timeout : error_of(result);
}

// --- members and events --------------------------------------------------------------------------

RpcAnswer list_members(RpcAgent& agent, const rpc::Value&) {
    return {{}, {{"Members", rpc::to_value(agent.node.serf->members(), agent.addresses)}}};
}

RpcAnswer filter_members(RpcAgent& agent, const rpc::Value& request) {
    const auto members = find_members(*agent.node.serf, {.name = rpc::text_of(request, "Name"),
                                                         .status = rpc::text_of(request, "Status"),
                                                         .tags = rpc::map_of(request, "Tags")});
    return {error_of(members),
            {{"Members", rpc::to_value(members ? *members : std::vector<serf::Member>(), agent.addresses)}}};
}

RpcAnswer send_event(RpcAgent& agent, const rpc::Value& request) {
    const std::string payload = rpc::text_of(request, "Payload");
    return {error_of(agent.node.serf->user_event(rpc::text_of(request, "Name"), as_bytes(payload),
                                                 rpc::flag_of(request, "Coalesce"))),
            nullptr};
}

RpcAnswer join(RpcAgent& agent, const rpc::Value& request) {
    const std::vector<std::string> seeds = rpc::texts_of(request, "Existing");
    const SeedsTried tried = join_seeds(agent.node, seeds, rpc::flag_of(request, "Replay"));
    return {join_error(seeds, tried), {{"Num", tried.summary.joined}}};
}

RpcAnswer force_leave(RpcAgent& agent, const rpc::Value& request) {
    const auto removed =
        agent.node.serf->remove_failed_node(rpc::text_of(request, "Node"), rpc::flag_of(request, "Prune"));
    return {error_of(removed, "timed out broadcasting node removal"), nullptr};
}

RpcAnswer change_tags(RpcAgent& agent, const rpc::Value& request) {
    const auto changed =
        agent::change_tags(agent.node, rpc::texts_of(request, "DeleteTags"), rpc::map_of(request, "Tags"));
    return {error_of(changed, "timeout waiting for update broadcast"), nullptr};
}

// --- keys ----------------------------------------------------------------------------------------

RpcAnswer key_answer(const Result<serf::KeyReport>& result) {
    const serf::KeyReport report = result ? *result : serf::KeyReport();
    const auto of_all = [&](std::size_t count, const char* what) {
        return std::to_string(count) + '/' + std::to_string(report.members) + " nodes reported " + what;
    };
    std::string error = error_of(result);
    if (report.failures != 0) {
        error = of_all(report.failures, "failure");
    } else if (report.answers != report.members) {
        error = of_all(report.answers, "success");
    }
    return {error, rpc::to_value(report)};
}

// Returns the position at which Go's decoder stops. `text` is not valid base64.
std::size_t first_wrong_byte(std::string_view text) {
    constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const std::size_t end = std::min(text.find_first_not_of(digits), text.size());
    const std::size_t in_group = end % 4;
    if (end == text.size()) return end - in_group;     // the padding is missing
    if (text[end] != '=' || in_group < 2) return end;  // a wrong character, or padding too early
    if (in_group == 2 && end + 1 == text.size()) return text.size();  // half of the padding
    if (in_group == 2 && text[end + 1] != '=') return end;
    return end + 4 - in_group;  // text follows the padding
}

template <Result<serf::KeyReport> (serf::Serf::*change)(BytesView)>
RpcAnswer change_keys(RpcAgent& agent, const rpc::Value& request) {
    if (agent.node.is_in_consul) return key_answer(key_change_refused());
    const std::string text = rpc::text_of(request, "Key");
    const auto key = parse_base64(text);
    if (key) return key_answer((*agent.node.serf.*change)(*key));
    RpcAnswer answer = key_answer(serf::KeyReport());
    answer.error = "illegal base64 data at input byte " + std::to_string(first_wrong_byte(text));
    return answer;
}

RpcAnswer list_keys(RpcAgent& agent, const rpc::Value&) { return key_answer(agent.node.serf->list_keys()); }

// --- information ---------------------------------------------------------------------------------

RpcAnswer stats(RpcAgent& agent, const rpc::Value&) { return {{}, agent_info(agent.node)}; }

RpcAnswer find_coordinate(RpcAgent& agent, const rpc::Value& request) {
    return {{}, rpc::to_value(agent.node.serf->coordinate(rpc::text_of(request, "Node")))};
}

// A command of ours that Serf does not have. Its arguments and its answer are JSON.
RpcAnswer run_own_command(RpcAgent& agent, const rpc::Value& request) {
    const std::string name = rpc::text_of(request, "Name");
    const Command* const command = find_command(name);
    if (command == nullptr) return {"there is no command '" + name + "'", {{"Answer", ""}}};
    const auto answer =
        run(*command, agent.node, Json::parse(rpc::text_of(request, "Arguments"), nullptr, false));
    return {error_of(answer), {{"Answer", answer ? json_text(*answer) : ""}}};
}

constexpr RpcCommand table[] = {
    {"members", "", list_members},
    {"members-filtered", "Tags Status Name", filter_members},
    {"event", "Name Payload Coalesce", send_event},
    {"join", "Existing Replay", join},
    {"force-leave", "Node Prune", force_leave},
    {"tags", "Tags DeleteTags", change_tags},
    {"install-key", "Key", change_keys<&serf::Serf::install_key>},
    {"use-key", "Key", change_keys<&serf::Serf::use_key>},
    {"remove-key", "Key", change_keys<&serf::Serf::remove_key>},
    {"list-keys", "", list_keys},
    {"stats", "", stats},
    {"get-coordinate", "Node", find_coordinate},
    {"memberlist-agent", "Name Arguments", run_own_command},
};

}  // namespace

rpc::AddressForm address_form_for(const Config& config) {
    const auto bound = IpAddress::parse(config.bind_host);
    const bool is_chosen = !config.advertise && bound && bound->is_unspecified();
    return is_chosen ? rpc::AddressForm::mapped : rpc::AddressForm::announced;
}

const RpcCommand* find_rpc_command(std::string_view name) {
    const auto* const found = std::find_if(std::begin(table), std::end(table),
                                           [&](const RpcCommand& command) { return command.name == name; });
    return found == std::end(table) ? nullptr : found;
}

}  // namespace memberlist::agent
