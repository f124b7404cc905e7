// Signals with which an operator talks to the agent: SIGHUP rereads its files, SIGUSR1 prints what
// it knows.
#pragma once

#include <functional>
#include <stop_token>

namespace memberlist::agent {

// Blocks SIGHUP and SIGUSR1 for all threads; call it before the first thread starts. If they were
// not blocked, these signals would end the agent.
void block_user_signals();

// Calls `on_hangup` on every SIGHUP and `on_report` on every SIGUSR1, until `stop` is requested.
void follow_user_signals(const std::stop_token& stop, const std::function<void()>& on_hangup,
                         const std::function<void()>& on_report);

}  // namespace memberlist::agent
