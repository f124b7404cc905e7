// Not for applications: the part of Serf's async_ functions that is the same for standalone Asio
// and Boost.Asio.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "memberlist/executor.hpp"
#include "serf/event_channel.hpp"
#include "serf/serf.hpp"

namespace memberlist::detail {

// Gives an EventChannel the functions with which NextEvent reads an EventStream.
class MEMBERLIST_API ChannelReader {
public:
    explicit ChannelReader(const serf::EventChannel& events);

    ReadId reserve();
    void start_wait(ReadId id, Completion<> ready);
    void cancel_next(ReadId id);
    std::optional<serf::EventChannel::Record> try_next();

private:
    friend std::optional<Executor> given_executor(const ChannelReader& events) { return events.executor(); }
    std::optional<Executor> executor() const;

    std::shared_ptr<ChannelQueue> queue_;
};

// Each function is a `start` for initiate(). It begins the operation `id` of `list`, which is the
// Memberlist of `node`, and keeps no copy of `node`.
struct MEMBERLIST_API SerfCalls {
    // The arguments of async_query().
    struct Question {
        std::string name;
        Bytes payload;
        serf::QueryOptions options;
        std::size_t enough = 0;
    };

    static void join(Memberlist& list, const serf::Serf& node, std::vector<std::string> seeds,
                     Duration timeout, Completion<JoinSummary> done, OpId id);
    static void leave(Memberlist& list, const serf::Serf& node, Duration timeout, Completion<> done, OpId id);
    static void set_tags(Memberlist& list, const serf::Serf& node, serf::Tags tags, Completion<> done,
                         OpId id);
    static void query(Memberlist& list, serf::Serf node, const Question& question,
                      Completion<serf::QueryReplies> done, OpId id);
};

}  // namespace memberlist::detail
