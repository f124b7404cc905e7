// GivenExecutor: keeps the executor that a node got from create_on(), until its context is
// destroyed.
//
// Handlers run there even after the node has stopped. But a node's handles and event streams may
// outlive the context, and an executor, such as a strand, must not. The kept executor does not keep
// the context from running out of work. Thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "base/fork.hpp"
#include "memberlist/executor.hpp"

namespace memberlist::net {

class GivenExecutor {
public:
    static std::shared_ptr<const GivenExecutor> keep(const Executor& executor);

    // Absent once the executor's context is being destroyed.
    std::optional<Executor> get() const;

private:
    class Keepers;

    mutable Mutex mutex_;  // guards the member below
    std::optional<Executor> executor_;
};

}  // namespace memberlist::net
