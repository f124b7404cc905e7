// Adds the options that give a tool the encryption keys and the label of a cluster, so that the
// tool can read and write the cluster's messages without joining it.
#pragma once

#include "cli/command_line.hpp"
#include "node_client/security.hpp"

namespace memberlist::tools {

// The purpose of the keys.
enum class KeyUse { decrypt, encrypt, both };

inline constexpr const char* key_variable = "MEMBERLIST_ENCRYPT";

// Adds --label and the agent's options for keys: --encrypt, --keys-file and --keyring-file.
// --encrypt is repeatable if keys decrypt, and its default is `key_variable` of the environment.
// `label_help` describes the use and the default of the label.
void add_security_options(CLI::App& app, Security& options, KeyUse use, const std::string& label_help);

}  // namespace memberlist::tools
