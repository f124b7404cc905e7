// Asks the targets on the doctor's command line whom they list. Each address of a name is asked,
// unless another lists it as a live member.
#pragma once

#include "doctor/list_fetcher.hpp"

namespace memberlist::tools {

struct TargetSurvey {
    std::vector<ObservedTarget> targets;
    std::vector<ObservedMember> listed;  ///< Without those that have left.
    std::vector<SocketAddress> first_addresses;
};

TargetSurvey survey_targets(asio::io_context& io, const ObserveOptions& options, ListFetcher& fetcher);

}  // namespace memberlist::tools
