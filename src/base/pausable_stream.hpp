// PausableStream: a stream of our own transports, which a busy node can leave unread.
#pragma once

#include "memberlist/transport.hpp"

namespace memberlist {

class PausableStream : public TransportStream {
public:
    // A read that is under way is still reported.
    virtual void set_paused(bool is_paused) = 0;
};

}  // namespace memberlist
