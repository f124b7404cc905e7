#include "serf/core/internal_queries.hpp"

#include <algorithm>

#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"
#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

// Returns Go's wording for a keyring error, because operators search for those texts.
std::string message_of(const Error& error) {
    if (error.code == Errc::invalid_key) return "key size must be 16, 24 or 32 bytes";
    if (error.code == Errc::unknown_key) return "requested key is not in the keyring";
    if (error.code == Errc::primary_key_in_use) return "removing the primary key is not allowed";
    return error.message();
}

std::string failure_of(std::string_view query) {
    if (query == query_install_key) return "Failed to install key";
    return query == query_use_key ? "Failed to change primary key" : "Failed to remove key";
}

}  // namespace

Bytes key_response(bool is_ok, std::string_view message) {
    return encode_message(MessageType::key_response,
                          KeyResponse{.is_ok = is_ok, .message = message, .keys = {}, .primary_key = {}});
}

std::optional<InternalQueries::Answer> InternalQueries::answer(TimePoint now, const QueryMessage& query,
                                                               std::size_t bytes_max) {
    const std::string_view name = query.name;
    if (name == query_list_keys) return Answer{list_keys(bytes_max)};
    if (name == query_install_key || name == query_use_key || name == query_remove_key)
        return change_keys(now, query);
    if (name == query_conflict) {
        if (auto known = describe(as_text(query.payload.bytes))) return Answer{std::move(*known)};
    }
    // Unknown queries get no answer, and `query_ping` needs only its acknowledgement.
    return std::nullopt;
}

// --- names ---------------------------------------------------------------------------------------

std::optional<Bytes> InternalQueries::describe(std::string_view member) const {
    if (context_.is_self(member)) return std::nullopt;
    const MemberRecord* const record = context_.members.find(member);
    if (record == nullptr) return Bytes{static_cast<std::uint8_t>(MessageType::conflict_response), 0xc0};
    const Member known = record->member.with_tags();
    return encode_message(MessageType::conflict_response,
                          ConflictResponse{.name = known.name,
                                           .address = known.address.ip.wire_bytes(),
                                           .port = known.address.port,
                                           .tags = {known.tags},
                                           .status = static_cast<std::int64_t>(known.status),
                                           .protocol_min = known.versions.protocol_min,
                                           .protocol_max = known.versions.protocol_max,
                                           .protocol = known.versions.protocol,
                                           .delegate_min = known.versions.delegate_min,
                                           .delegate_max = known.versions.delegate_max,
                                           .delegate = known.versions.delegate});
}

// --- keys ----------------------------------------------------------------------------------------

InternalQueries::Answer InternalQueries::change_keys(TimePoint now, const QueryMessage& query) {
    const BytesView payload = query.payload.bytes;
    const bool is_request =
        !payload.empty() && static_cast<MessageType>(payload.front()) == MessageType::key_request;
    const auto request = is_request ? decode_body<KeyRequest>(payload.subspan(1)) : std::nullopt;
    if (!request) {
        log_change(now, query, "the request is malformed");
        return {key_response(false, "")};  // Go also refuses without a message
    }
    std::optional<std::string> refusal;
    if (context_.config.keyring == nullptr || context_.config.keyring->empty()) {
        refusal = "No keyring to modify (encryption not enabled)";
    } else if (const auto changed = change_key(query, request->key.bytes); !changed) {
        refusal = message_of(changed.error());
    }
    log_change(now, query, refusal);
    if (refusal) return {key_response(false, *refusal)};
    // Go differs: a node without a keyring file confirms like any other. Our agent's rotation must
    // know of such a node, because nobody could give it the new key after a restart.
    const bool is_unsaved = query.name == query_install_key && !context_.config.saves_keys;
    const KeyResponse response{
        .is_ok = true, .message = {}, .keys = {}, .primary_key = {}, .is_unsaved = is_unsaved};
    return {encode_message(MessageType::key_response, response), true};
}

// Go: internal_query.go handleInstallKey, handleUseKey and handleRemoveKey. Difference: any member
// can cause refusals, so only the first refusal in each minute is logged as an error.
void InternalQueries::log_change(TimePoint now, const QueryMessage& query,
                                 const std::optional<std::string>& refusal) {
    const std::string source = render_text(query.source, name_bytes_shown, TextForm::sentence);
    if (!refusal) {
        const std::string change(query.name.substr(internal_prefix.size()));
        return context_.log(LogLevel::info, "Received " + change + " query from " + source);
    }
    const LogLevel level = refusal_errors_.take(now) ? LogLevel::error : LogLevel::info;
    context_.log(level, failure_of(query.name) + ": " + *refusal + " (asked by " + source + ')');
}

Result<void> InternalQueries::change_key(const QueryMessage& query, BytesView key) {
    Keyring& keyring = *context_.config.keyring;
    if (query.name == query_install_key) return install_key(key, query.source);
    if (query.name == query_use_key) return keyring.use(key);
    return keyring.remove(key);
}

Result<void> InternalQueries::install_key(BytesView key, std::string_view asker) {
    Keyring& keyring = *context_.config.keyring;
    const std::vector<Bytes> keys = keyring.keys();
    if (std::ranges::any_of(keys, [key](const Bytes& known) { return std::ranges::equal(known, key); }))
        return {};
    if (keys.size() >= CoreLimits::keys) {
        context_.limits.note(Limit::keys);
        return Error{Errc::limit_exceeded, "the keyring has " + std::to_string(CoreLimits::keys) +
                                               " keys or more; remove those that are not in use"};
    }
    auto added = keyring.add(key);
    // A program that installs a key has that key, but those of the other members do not hear of it.
    if (added && !context_.config.saves_keys && !context_.is_self(asker))
        context_.log(LogLevel::warn,
                     "The cluster's new key is not saved, and is lost when this node restarts; add it to the "
                     "node's configuration before then, or use keyring_file (--keyring-file)");
    return added;
}

// Encodes an answer that lists as many of our keys as fit into `bytes_max`.
Bytes InternalQueries::list_keys(std::size_t bytes_max) const {
    if (context_.config.keyring == nullptr || context_.config.keyring->empty())
        return key_response(false, "Keyring is empty (encryption not enabled)");
    std::vector<std::string> keys;
    for (const Bytes& key : context_.config.keyring->keys()) keys.push_back(to_base64(key));
    std::size_t listed = 0;
    for (std::size_t bytes = 0; listed < keys.size() && bytes < bytes_max; ++listed)
        bytes += keys[listed].size() + 1;
    for (;; --listed) {
        const std::string message = listed == keys.size() ? std::string()
                                                          : "truncated key list response, showing first " +
                                                                std::to_string(listed) + " of " +
                                                                std::to_string(keys.size()) + " keys";
        KeyResponse response{.is_ok = true, .message = message, .keys = {}, .primary_key = keys.front()};
        for (std::size_t i = 0; i < listed; ++i) response.keys.items.emplace_back(as_bytes(keys[i]));
        Bytes encoded = encode_message(MessageType::key_response, response);
        if (encoded.size() > bytes_max && listed > 0) continue;
        if (listed < keys.size()) context_.limits.note(Limit::listed_keys);
        return encoded;
    }
}

}  // namespace memberlist::serf
