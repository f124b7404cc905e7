// News: passes recent changes on to the other members that hold the table. Changes are sent in
// periodic rounds of a few packets, each change in up to two rounds. Changes that do not fit are
// found later, when members compare their versions. Not thread-safe.
//
// A change is first in `fresh_`, after one round in `sent_once_`, and after the next forgotten.
// What always holds: a round leaves no change fresh, so news ends when the changes do.
#pragma once

#include "tables/partners.hpp"
#include "tables/replicas.hpp"

namespace memberlist::tables {

class News {
public:
    // All arguments outlive this object.
    News(Context& context, const Replicas& replicas, Partners& partners)
        : context_(context), replicas_(replicas), partners_(partners) {}

    // Notes that the writer's map has changed since `version`. `version` is 0 if the writer's epoch
    // is new or has ended.
    void add(std::string_view writer, std::uint64_t version);
    void send_due(TimePoint now);
    TimePoint next_deadline() const {
        return fresh_.empty() && sent_once_.empty() ? TimePoint::max() : next_round_;
    }

private:
    using Versions = std::map<std::string, std::uint64_t, std::less<>>;

    std::vector<Bytes> take_round();
    std::vector<Bytes> pack(const Versions& changes);

    Context& context_;
    const Replicas& replicas_;
    Partners& partners_;
    Versions fresh_;
    Versions sent_once_;
    // How many sends in a row had new changes and, together with the repeats of earlier changes,
    // needed more than one packet.
    std::uint64_t crowded_rounds_ = 0;
    TimePoint next_round_ = TimePoint::min();
};

}  // namespace memberlist::tables
