#include "base/transport_end.hpp"

#include <string>

#include "base/lasting.hpp"

namespace memberlist {

namespace {

// Its own category, so that no transport of an application can mean something else by the code.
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
