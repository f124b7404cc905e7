// The reader of Serf's snapshots. Input: a file.
#include "fuzz_target.hpp"
#include "serf/core/snapshot.hpp"

namespace memberlist::fuzz {

void fuzz_one(BytesView input) {
    const std::string_view text = as_text(input);
    const serf::Snapshot kept = serf::parse_snapshot(text, true);
    const serf::Snapshot cleared = serf::parse_snapshot(text, false);
    FUZZ_CHECK(cleared.nodes.size() <= kept.nodes.size());
    FUZZ_CHECK(cleared.clocks == kept.clocks && kept.cut_bytes <= text.size());
    // Our own lines read back as the same clocks.
    const serf::Snapshot again = serf::parse_snapshot(serf::snapshot_lines(kept.clocks), true);
    FUZZ_CHECK(again.clocks == kept.clocks && again.unknown_lines == 0);
}

}  // namespace memberlist::fuzz
