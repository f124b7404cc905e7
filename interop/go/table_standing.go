package cluster

import (
	"slices"
	"time"
)

// standing says whether a member holds the table. See "Finding the holders" in
// docs/internals/tables.md.
type standing int

const (
	// There is no evidence yet. A member begins here whenever it joins.
	unknown standing = iota
	// The member has sent a valid payload, or a section shows its map in an epoch that is not a former one.
	holder
	// The member has refused a request. We never ask it again: if it opens the table, it finds us.
	refusing
	// An inquiry has shown that the member does not read requests, like a plain memberlist.
	ignoring
	// The member was unknown at a settled answer, which would have named it if it were a holder.
	unnamed
)

func (t *Table) withStanding(s standing) []*peer {
	return t.peers(func(p *peer) bool { return p.standing == s })
}

func (t *Table) noteHolder(p *peer) { p.standing, p.heldAt = holder, t.now() }

// noteRefusal handles verdict 1 for a request that left at sentAt, when epoch was remembered.
func (t *Table) noteRefusal(p *peer, epoch, sentAt uint64) {
	if p.epoch != epoch {
		return
	}
	if p.heldAt < sentAt { // or else it may have opened the table since
		p.standing, p.want, p.failedPulls, p.isReturning = refusing, nil, 0, false
	}
	if epoch != 0 && !p.hasEnded() {
		p.retireEpoch()
		t.replace(p, nil)
		t.announce(p, 0)
	}
}

// noteSettledAnswer is for compares only, because the answer to a pull names no further holders.
func (t *Table) noteSettledAnswer(sent sentCompare) {
	t.settledAt = max(t.settledAt, sent.at)
	if t.isCaughtUp() {
		return
	}
	// A member may have opened the table a moment ago, and its own answer may be just behind this one.
	until := time.Now().Add(min(time.Since(sent.time), t.node.config.GossipInterval/4))
	for _, p := range t.withStanding(unknown) {
		// We may have ignored the section that named a returning member.
		if !p.isReturning && !t.node.disputed.has(p.name) {
			p.standing, p.awaitedUntil = unnamed, until
		}
	}
}

// search looks for the holders of another cluster, which ours may have met when it has doubled.
type search struct {
	isActive bool
	members  int // when it began, or the fewest since
}

// advanceSearch goes on after a failed compare, because the member may be a holder that does not
// list us yet.
func (t *Table) advanceSearch() {
	if t.search.isActive {
		left := t.withStanding(unknown)
		t.search.isActive = len(left) > 0
		// A plain member whose acks do not reach us stays unknown, so the pauses keep growing.
		t.askUnknown(slices.DeleteFunc(left, func(p *peer) bool { return !t.hasPassed(p.compares.pausedUntil) }))
	}
}
