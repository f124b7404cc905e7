// Asks the targets on the doctor's command line for their member lists. Each address of a target's
// name is asked, unless the target has already answered and that address is listed as a live
// member.
#pragma once

#include "doctor/list_fetcher.hpp"

namespace memberlist::tools {

struct TargetSurvey {
    std::vector<ObservedTarget> targets;
    /// The members that the targets list, except those that have left.
    std::vector<ObservedMember> listed;
    std::vector<SocketAddress> first_addresses;
};

TargetSurvey survey_targets(asio::io_context& io, const ObserveOptions& options, ListFetcher& fetcher);

}  // namespace memberlist::tools
