// The commands that list and change the tags of a Serf node.
#include <mutex>

#include "agent/commands/serf_commands.hpp"
#include "agent/events/exact_bytes.hpp"
#include "agent/options/consul_options.hpp"
#include "agent/options/json_files.hpp"

namespace memberlist::agent {

namespace {

Json tags_answer(const serf::Tags& tags) {
    Json answer{{"tags", tags}};
    add_tags_hex_if_binary(tags, answer);
    return answer;
}

Result<Json> list_tags(CommandContext& node, const Json&) { return tags_answer(serf_in(node).tags()); }

// Implements both `tags set` and `tags delete`. The argument `tag` has the tags to set, and `name`
// those to remove.
Result<Json> edit_tags(CommandContext& node, const Json& arguments) {
    const auto changed = parse_pairs(texts_in(arguments, "tag"));
    if (!changed) return changed.error();
    return change_tags(node, texts_in(arguments, "name"), *changed);
}

std::vector<std::string> notes_on_tags(const Json& answer) {
    if (answer.contains("tags") && answer.at("tags").empty()) return {"this node has no tags"};
    return {};
}

Result<Json> ask_tags(serf::RpcClient& agent, const Json& arguments) {
    const auto pairs = parse_pairs(texts_in(arguments, "set"));
    if (!pairs) return pairs.error();
    return when_done(agent.change_tags({pairs->begin(), pairs->end()}, texts_in(arguments, "delete")),
                     "changed");
}

RpcAnswer serve_tags(const RpcRequest& request) {
    const auto changed = change_tags(request.node, rpc::texts_of(request.body, "DeleteTags"),
                                     rpc::map_of(request.body, "Tags"));
    return {error_of(changed, "timeout waiting for update broadcast"), nullptr};
}

}  // namespace

// The new tags apply even if some members could not be told in time.
Result<Json> change_tags(CommandContext& node, const std::vector<std::string>& removed,
                         const std::map<std::string, std::string>& set_tags) {
    static std::mutex one_at_a_time;
    const std::lock_guard lock(one_at_a_time);
    serf::Tags tags = serf_in(node).tags();
    for (const std::string& name : removed) tags.erase(name);
    for (const auto& [name, value] : set_tags) tags.insert_or_assign(name, value);
    if (node.is_in_consul) {
        if (auto allowed = check_consul_tags(serf_in(node).tags(), tags); !allowed) return allowed.error();
    }
    const auto set = serf_in(node).set_tags(tags);
    if (!set && set.error().code == Errc::message_too_large)
        return Error{Errc::message_too_large, "Encoded length of tags exceeds limit of 512 bytes"};
    if (!node.tags_file.empty()) {
        if (auto written = write_tags_file(node.tags_file, tags); !written) return written.error();
    }
    if (!set) return set.error();
    return tags_answer(tags);
}

std::vector<Command> tag_commands() {
    const std::vector<Argument> changes{{"set", Arg::options, "Add or change a tag: NAME=VALUE"},
                                        {"delete", Arg::options, "Remove the tag with this name"}};
    return {
        {.name = "tags",
         .help = "List the tags of this node",
         .needs = Needs::serf,
         .open_to = Readers::this_host,
         .run = list_tags,
         .rpc = {{"tags", "Tags DeleteTags", serve_tags}},
         .notes = notes_on_tags,
         .serf_client = {ask_tags, changes, "Change the agent's tags"}},
        {.name = "tags set",
         .help = "Add tags to this node, or change them",
         .arguments = {{"tag", Arg::several, "NAME=VALUE"}},
         .needs = Needs::serf,
         .changes = true,
         .run = edit_tags},
        {.name = "tags delete",
         .help = "Remove tags from this node",
         .arguments = {{"name", Arg::several, "Name of a tag"}},
         .needs = Needs::serf,
         .changes = true,
         .run = edit_tags,
         .notes = notes_on_tags},
    };
}

}  // namespace memberlist::agent
