#include "base/seams/transport_end.hpp"

#include <string>

#include "base/lasting.hpp"

namespace memberlist {

namespace {

// The code has an error category of its own, so that an application's transport cannot report the
// same code with another meaning.
class TransportEndCategory final : public std::error_category {
public:
    const char* name() const noexcept override { return "memberlist.transport"; }
    std::string message(int) const override { return "the transport has ended"; }
};

}  // namespace

std::error_code transport_has_ended() {
    static const Lasting<TransportEndCategory> category;
    return {1, category.value()};
}

}  // namespace memberlist
