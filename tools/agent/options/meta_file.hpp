// Metadata that changes while the node runs: SIGHUP rereads the file.
#pragma once

#include <string>

#include "files/small_file.hpp"
#include "memberlist/config.hpp"

namespace memberlist::agent {

enum class MetaForm { text, raw };

// Returns at most 512 bytes: those of the file if it is `raw`, or else its text, as
// decode_plain_text() makes it, without the final line break. Warns about white space around the
// text and about comments, because they become part of the metadata.
Result<std::string> read_meta_file(const std::string& path, MetaForm form = MetaForm::text,
                                   Pipes pipes = Pipes::read);

// Refuses metadata that does not fit into the gossip packets of a node with this configuration.
// The agent's delegate must not supply such metadata, which the node would refuse at every update.
// Error: `invalid_argument`.
Result<void> check_meta(Config config, std::string_view meta);

}  // namespace memberlist::agent
