// Asks the members about their keys (Go: keymanager.go), and judges their answers. The agent
// reports each answer even if a change is incomplete, so it uses these functions directly.
//
// Not a public interface, and not exported: the agent links the static library.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "serf/keys.hpp"

namespace memberlist::serf {

class RpcClient;
class Serf;

enum class KeyStep : std::uint8_t { install, use, remove, list };

struct KeyAnswers {
    KeyReport report;
    std::vector<std::string> silent;  // the members that have not answered, if known
    // those that say that they do not save the installed key
    std::vector<std::string> unsaved = {};
};

enum class FailedMembers : std::uint8_t {
    left_out,        // as in Go, and as Go's `serf keys` expects of an agent
    forbid_changes,  // see refusal_for_failed()
};

// These succeed even if members refuse or stay silent. `key` is empty for a list. Through an
// agent, failed members always forbid changes.
Result<KeyAnswers> ask_about_keys(const Serf& node, KeyStep step, BytesView key, FailedMembers rule);
Result<KeyAnswers> ask_about_keys(RpcClient& agent, KeyStep step, BytesView key);

// Carries out a call of Serf's public API.
Result<KeyReport> take_key_step(const Serf& node, KeyStep step, BytesView key);

// The error that refuses a change while the members `missing` have failed. They would return with
// their old keys, and be locked out. Go changes the keys of the others, and reports success
// (keymanager.go handleKeyRequest).
Error refusal_for_failed(KeyStep step, const std::vector<std::string>& missing, Errc code);

// The command of Serf's RPC for this step, such as "install-key".
std::string_view command_of(KeyStep step);

// Returns the result of a call of the public API. A change fails unless every member has made it,
// with `if_silent` if none has refused.
Result<KeyReport> outcome_of(KeyStep step, Result<KeyAnswers> answers, Errc if_silent);

}  // namespace memberlist::serf
