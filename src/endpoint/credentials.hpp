// credentials_of(): whether our key and our label keep other clusters out.
#pragma once

#include "core/sync/reconnector.hpp"
#include "endpoint/endpoint_config.hpp"

namespace memberlist::endpoint {

// A key or a label counts only if it is enforced. While a cluster introduces a key or changes its
// label, its nodes also talk to nodes that lack the key or the label.
inline core::Credentials credentials_of(const frame::FrameConfig& frame) {
    const bool has_key = frame.keyring != nullptr && !frame.keyring->empty();
    return {.key = has_key && frame.verify_incoming && frame.verify_outgoing,
            .label = !frame.label.empty() && !frame.skip_inbound_label_check && !frame.accept_any_label};
}

}  // namespace memberlist::endpoint
