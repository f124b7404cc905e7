// What a sync needs of one member. need_of() in src/tables/standing.cpp is the same function in
// C++, and testdata/sync_needs.txt tests both.

package cluster

import "time"

type need int

const (
	needNothing need = iota
	// The sync asks the member, and waits for it.
	needAnswer
	// The sync waits without asking, because a holder is expected to speak for the member.
	needWaiting
)

// poll is one attempt of a sync to hear from the members.
type poll struct {
	begun     uint64    // on Table.clock
	skipsFrom time.Time // silent members have had their time by then
}

// needOf applies the numbered rules of "Syncing" in docs/internals/tables.md. settledAt is when the
// last compare left that got a settled answer, from any member.
func needOf(p *peer, poll poll, settledAt uint64, now time.Time) need {
	hasSettledAnswer := settledAt > poll.begun
	// A holder that has not named the member may have met it while we waited.
	isSpokenFor := hasSettledAnswer && (p.standing == holder || settledAt > p.compares.gaveUpAt)
	switch {
	// Rule 1: we have its word, or it has none to give.
	case p.compares.answeredAt > poll.begun, p.standing == refusing, p.standing == ignoring:
		return needNothing
	// Rule 2: if latecomers counted, no sync would end in a cluster that keeps growing.
	case p.standing != holder && p.joinedAt.After(poll.skipsFrom):
		return needNothing
	// Rules 3 and 4: no holder has spoken for it yet, or its own answer may be just behind.
	case p.standing == unnamed && (!hasSettledAnswer || now.Before(p.awaitedUntil)):
		return needWaiting
	case p.standing == unnamed:
		return needNothing
	// Rule 5: a holder that is caught up has told us what it has of this silent member.
	case isSpokenFor && p.compares.gaveUpAt > poll.begun && !now.Before(poll.skipsFrom):
		return needNothing
	// Rules 3 and 6: it may be the only one with the entries, and only it has its latest changes.
	default:
		return needAnswer
	}
}
