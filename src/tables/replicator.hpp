// Replicator: one table as a state machine, without sockets, threads or a clock.
//
// The shell reports inputs as they come. After them, and when next_deadline() has passed, it calls
// advance() and performs the outputs. Each request ends with one on_reply(). Not thread-safe.
#pragma once

#include "tables/news.hpp"
#include "tables/pulls.hpp"

namespace memberlist::tables {

class Replicator {
public:
    explicit Replicator(Context context) : context_(std::move(context)) {}
    Replicator(const Replicator&) = delete;
    Replicator& operator=(const Replicator&) = delete;

    // --- what the application wants ---
    // Without a value, erases the key. See Table::set().
    Result<void> write(std::string_view key, std::optional<std::string_view> value);
    const std::shared_ptr<const View>& view() { return replicas_.view(); }
    // Outputs::synced reports its end.
    void begin_sync(OpId id) { syncs_[id] = {.begun = ++context_.last_ticket}; }
    void cancel_sync(OpId id) { syncs_.erase(id); }

    // --- what the cluster did ---
    void on_joined(TimePoint now, const std::string& member);
    void on_gone(TimePoint now, const std::string& member);
    void on_news(TimePoint now, const std::string& sender, BytesView payload);
    // Returns the reply, or nullopt if the request is malformed.
    std::optional<Bytes> on_request(TimePoint now, const std::string& sender, BytesView payload);
    // `incompatible_protocol` stands for the timeout of a member that is reachable.
    void on_reply(TimePoint now, const std::string& sender, Ticket request, std::error_code error,
                  BytesView payload);

    Outputs advance(TimePoint now);
    TimePoint next_deadline() const { return std::min(partners_.next_deadline(), news_.next_deadline()); }

private:
    // It compares with all holders, and then waits for the pulls that were wished for until then.
    struct Sync {
        Ticket begun = 0;
        std::optional<Ticket> compared{};
    };

    std::optional<Message> read(const std::string& sender, BytesView payload, Message::Type first,
                                Message::Type last);
    Replicas::Outcome accept(TimePoint now, const Section& section, const Replicas::Origin& origin,
                             bool is_news);
    void accept_or_pull(TimePoint now, const std::string& sender, const Message& message);
    void on_pulled(TimePoint now, const std::string& sender, const Message& answer, bool is_cut,
                   const Pulls::Wishes& wishes);
    void on_refused(const std::string& sender, std::uint64_t run);
    void restart_syncs();
    void advance_syncs(TimePoint now);

    Context context_;
    Replicas replicas_{context_};
    Partners partners_{context_};
    Pulls pulls_{context_, replicas_};
    News news_{context_, replicas_, partners_};
    std::map<Ticket, std::uint64_t> compares_;  // open ones, with the member's run at the time
    std::map<OpId, Sync> syncs_;
};

}  // namespace memberlist::tables
