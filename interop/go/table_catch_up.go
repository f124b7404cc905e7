package cluster

import (
	"fmt"
	"time"
)

const (
	warnAfterAnswerTimeouts = 10
	warnAfterFailedPulls    = 4
)

// CaughtUp reports whether the table has synced since the node joined, without waiting. A table
// syncs by itself. On a node without other members it is caught up at once, and has to catch up
// again when the node first joins or meets a member. Later outages do not change the result, and
// neither do members that are [Table.Missing].
func (t *Table) CaughtUp() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.isCaughtUp()
}

func (t *Table) isCaughtUp() bool { return t.ownSync == nil }

func (t *Table) beginCatchingUp() {
	if t.isCaughtUp() {
		t.ownSync = t.addSync()
	}
}

// finishCatchingUp follows the end of any sync, so that a table is caught up when Sync returns.
func (t *Table) finishCatchingUp() {
	delete(t.syncs, t.ownSync)
	t.ownSync = nil
}

func (t *Table) onJoining(isJoining bool) {
	t.onEvent(func() {
		t.isJoining = isJoining
		if isJoining && !t.hasMetMember {
			t.beginCatchingUp()
		}
	})
}

// isSettledFor reports whether our answer to a member can speak for the other holders. See
// "Catching up" in docs/internals/tables.md.
func (t *Table) isSettledFor(asker *peer) bool {
	listsOnlyAsker := len(t.members) <= 2 // its other members are from a cluster that we have not met
	if !t.isCaughtUp() || t.search.isActive || listsOnlyAsker {
		return false
	}
	for _, p := range t.members {
		isAwaited := !p.isShown() && (p.want != nil || p.fetching != nil || p.isReturning)
		if p.isTooLarge || (p != asker && (isAwaited || p.failedPulls > 0)) {
			return false
		}
	}
	return true
}

// takeWarning returns a line for the log if the table cannot catch up, once until it has recovered.
func (t *Table) takeWarning() string {
	stuck := t.peers(func(p *peer) bool { return p.failedPulls >= warnAfterFailedPulls })
	patience := warnAfterAnswerTimeouts * t.answerTimeout()
	isFetching := time.Since(t.pacing.lastProgress) < patience // a slow link is no obstacle
	var reason string
	switch {
	case t.hasWarned:
		t.hasWarned = len(stuck) > 0 || !t.isCaughtUp()
		return ""
	case len(stuck) > 0:
		reason = "it fails to pull the entries of " + someNames(stuck)
	case !t.isCaughtUp() && time.Since(t.ownSync.beganAt) > patience && !isFetching:
		reason = t.describeWait(t.ownSync)
	default:
		return ""
	}
	t.hasWarned = true
	return fmt.Sprintf("Table %q cannot catch up: %s. Tables need UDP and TCP in both directions", t.name(), reason)
}
