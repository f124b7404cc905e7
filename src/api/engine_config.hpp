// Translates the public Config into the configuration of the layers below. The Config must be
// valid.
#pragma once

#include "memberlist/config.hpp"
#include "net/engine.hpp"

namespace memberlist::api {

// Combines bind_host and bind_port. `invalid_argument` if the host is not an IP literal.
Result<SocketAddress> bind_address(const Config& config);

// Makes `secret_key` the primary key of the keyring, creating a keyring if there is none, and wipes
// it from `config`. Go: memberlist.go newMemberlist.
Result<void> install_secret_key(Config& config);

// The longest metadata that this node can announce.
std::size_t metadata_bytes_max(const Config& config);

// Collects the delegates and predicates that the core calls. The result points into `config`, which
// must outlive the engine.
core::Questions questions_of(const Config& config);

// Translates everything except what questions_of() returns. Fails only if the entropy source gives
// no bytes.
Result<net::EngineConfig> to_engine_config(const Config& config);

wire::Compression to_compression(CompressionMethod method);

// Whether a Config::secret_key is probably base64 text that should have been decoded with
// parse_key().
bool is_key_in_base64(BytesView secret_key);

}  // namespace memberlist::api
