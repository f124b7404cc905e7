#include "frame/label_check.hpp"

#include "memberlist/text.hpp"

namespace memberlist::frame {

// Go: net.go ingestPacket and handleConn.
Result<void> check_label(const FrameConfig& config, std::string_view label, std::string_view carrier) {
    if (config.accept_any_label) return {};
    if (config.skip_inbound_label_check) {
        if (label.empty()) return {};
        return Error(Errc::unexpected_label, "unexpected double " + std::string(carrier) + " label header");
    }
    if (label == config.label) return {};
    return Error(Errc::label_mismatch, "discarding " + std::string(carrier) + " with unacceptable label " +
                                           render_text(label, name_bytes_shown, TextForm::quoted));
}

}  // namespace memberlist::frame
