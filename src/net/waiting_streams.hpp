// WaitingStreams: queues accepted streams while the endpoint is at its limit of open streams, that
// is, has no free slot.
//
// The streams of one address keep their order, and the addresses take turns. Not thread-safe.
#pragma once

#include <algorithm>
#include <list>
#include <map>
#include <optional>

#include "base/function_ref.hpp"
#include "memberlist/address.hpp"

namespace memberlist::net {

template <class Stream>
class WaitingStreams {
public:
    explicit WaitingStreams(std::size_t streams_max) : streams_max_(streams_max) {}

    // Adds a stream. If more than `streams_max` then wait, removes and returns the newest stream of
    // the address that has the most.
    std::optional<Stream> add(const IpAddress& from, Stream stream) {
        // Allocate the list node first, so that a lack of memory leaves no empty queue in the map.
        std::list<Stream> added;
        added.push_back(std::move(stream));
        std::list<Stream>& queue = queues_[from];
        queue.splice(queue.end(), added);
        if (++size_ <= streams_max_) return std::nullopt;
        const auto longest =
            std::ranges::max_element(queues_, {}, [](const auto& any) { return any.second.size(); });
        return remove(longest, std::prev(longest->second.end()));
    }

    // Passes streams to `adopt` while their addresses have free slots. Does a bounded amount of
    // work.
    void admit(FunctionRef<bool(const IpAddress&)> has_place, FunctionRef<void(Stream&)> adopt) {
        constexpr int turns_max = 64;
        std::size_t passed_over = 0;
        for (int turn = 0; turn < turns_max && passed_over < queues_.size(); ++turn) {
            auto next = queues_.upper_bound(last_turn_);
            if (next == queues_.end()) next = queues_.begin();
            last_turn_ = next->first;
            passed_over = has_place(last_turn_) ? 0 : passed_over + 1;
            if (passed_over > 0) continue;
            Stream stream = remove(next, next->second.begin());
            adopt(stream);
        }
    }

    bool contains(const IpAddress& from) const { return queues_.contains(from); }
    bool empty() const { return size_ == 0; }
    void clear() {
        queues_.clear();
        size_ = 0;
    }

private:
    Stream remove(auto queue, auto position) {
        Stream stream = std::move(*position);
        queue->second.erase(position);
        if (queue->second.empty()) queues_.erase(queue);
        --size_;
        return stream;
    }

    const std::size_t streams_max_;
    std::map<IpAddress, std::list<Stream>> queues_;  // no queue is empty
    std::size_t size_ = 0;
    IpAddress last_turn_;
};

}  // namespace memberlist::net
