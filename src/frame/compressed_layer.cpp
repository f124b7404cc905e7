#include "frame/compressed_layer.hpp"

#include "wire/decode.hpp"

namespace memberlist::frame {

// Go: util.go decompressBuffer, which knows only LZW. Our error text begins like Go's.
Result<wire::Compressed> read_compressed(const FrameConfig& config, BytesView body) {
    auto compressed = wire::decode_compressed(body, config.limits);
    if (compressed && compressed->algorithm == wire::algorithm_lz4 && !config.accepts_lz4()) {
        return Error(Errc::unknown_compression, "cannot decompress unknown algorithm " +
                                                    std::to_string(wire::algorithm_lz4) +
                                                    ": LZ4 is not accepted");
    }
    return compressed;
}

}  // namespace memberlist::frame
