// A batch in one piece, as its receiver gets it.
#pragma once

#include "messaging/frames.hpp"

namespace memberlist::messaging {

inline Bytes encode_frame(const Batch& batch) {
    Bytes frame = encode_head(batch);
    append(frame, batch.tail());
    return frame;
}

}  // namespace memberlist::messaging
