// EventQueue: the queue between a node and one EventStream. It is a class, not an alias, because
// event_stream.hpp declares it.
#pragma once

#include "base/record_queue.hpp"

namespace memberlist::api {

class EventQueue final : public RecordQueue<EventRecord> {
public:
    using RecordQueue::RecordQueue;
};

}  // namespace memberlist::api
