// Partners: which of the other members hold the table, and whom to compare with next.
//
// There are three reasons to compare: the search for holders, a sync, and the tick that repairs
// lost news. A member has at most one compare open. Not thread-safe.
#pragma once

#include <map>

#include "base/function_ref.hpp"
#include "tables/context.hpp"

namespace memberlist::tables {

class Partners {
public:
    enum class Answer : std::uint8_t { unreached, silent, refused, unsettled, settled };

    // `context` outlives this object.
    explicit Partners(Context& context) : context_(context) {}

    void add(const std::string& member);
    void remove(const std::string& member);
    bool contains(std::string_view member) const { return partners_.contains(member); }
    void note_holder(std::string_view member);
    void note_refusal(std::string_view member);

    // From now on, holders are due until they have been compared after `ticket`.
    void ask_holders_after(Ticket ticket);
    // Returns the members to compare with now. on_compared() hears how each compare ends.
    std::vector<std::string> take_due(TimePoint now);
    void on_compared(TimePoint now, const std::string& member, Ticket ticket, Answer answer);
    TimePoint next_deadline() const { return std::min(next_tick_, next_wave_); }

    // The last ticket before the search ended; nullopt during a search.
    std::optional<Ticket> search_end() const { return search_end_; }
    // Whether all holders have been compared after `ticket`, and not all were silent.
    bool are_compared_after(Ticket ticket) const;
    std::vector<std::string> pick_for_news();

private:
    struct Partner {
        bool is_holder = false;
        bool is_being_asked = false;
        std::uint8_t silences = 0;
        Ticket compared = 0;
        TimePoint next_attempt = TimePoint::min();  // unless it is a holder

        bool is_unknown() const { return !is_holder && next_attempt == TimePoint::min(); }
    };
    using Entry = std::pair<const std::string, Partner>;

    std::vector<Entry*> pick(std::size_t most, FunctionRef<bool(const Partner&)> is_chosen);
    std::vector<Entry*> pick_wave(TimePoint now);
    std::vector<Entry*> pick_at_tick(TimePoint now);

    Context& context_;
    std::map<std::string, Partner, std::less<>> partners_;
    std::size_t open_ = 0;
    std::optional<Ticket> search_end_;
    std::size_t fewest_members_ = 1;  // since the last search
    Ticket due_after_ = 0;
    Ticket last_answered_ = 0;
    TimePoint next_tick_ = TimePoint::min();
    TimePoint next_wave_ = TimePoint::min();
};

}  // namespace memberlist::tables
