// The two ways in which Memberlist::leave() fails with `timed_out`. The agent tells them apart,
// because only a leave that the cluster may have missed changes its exit code.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/error.hpp"

namespace memberlist {

inline constexpr std::string_view announced_leave_prefix = "the node has left, but has given up ";

// `given_up` lists the work that the leave has not finished.
inline Error leave_error(bool is_announced, const std::string& given_up) {
    constexpr std::string_view unannounced_prefix =
        "the leave is not gossiped yet, and the node has given up ";
    return {Errc::timed_out,
            std::string(is_announced ? announced_leave_prefix : unannounced_prefix) + given_up};
}

inline bool is_of_announced_leave(const Error& error) {
    return error.detail.starts_with(announced_leave_prefix);
}

}  // namespace memberlist
