#include "node_client/security.hpp"

#include "memberlist/transports.hpp"

namespace memberlist::tools {

frame::FrameConfig frame_config(const Security& security) {
    frame::FrameConfig config;
    config.label = security.label.value_or("");
    config.compression = wire::Compression::none;
    config.accept_lz4 = true;
    config.decompressor = transports::decompress_snappy;
    if (!security.keys.empty()) {
        const auto others = std::span(security.keys).subspan(1);
        config.keyring = Keyring::create(security.keys.front(), others).value();
    }
    return config;
}

}  // namespace memberlist::tools
