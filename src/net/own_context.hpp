// OwnContext: the event loop of a node with a thread of its own, on the library's private Asio.
#pragma once

#include <memory>

#include "memberlist/executor.hpp"

namespace memberlist::net {

class OwnContext {
public:
    OwnContext();
    ~OwnContext();
    OwnContext(const OwnContext&) = delete;
    OwnContext& operator=(const OwnContext&) = delete;

    // The results of these two functions must not be used after this object is destroyed.
    std::shared_ptr<detail::Reactor> make_reactor() const;
    Executor executor() const;

    // Runs handlers until release() was called and no work is left. For one thread only.
    void run();
    void release();

private:
    struct Parts;
    const std::unique_ptr<Parts> parts_;
};

}  // namespace memberlist::net
