package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	holdersAskedAgain = 3 // at a time, while a sync lacks a settled answer
	maxNamesInText    = 3
)

// Sync waits until this node has joined, has compared its entries with each holder, and has pulled
// what it lacked. It skips a silent member after three ProbeTimeouts, but only if a holder that is
// caught up has answered. Otherwise it waits until that member answers, fails or leaves. A node
// that has no other member, and is not joining, is in sync at once. See [Node.JoinUntilReady].
//
// It fails with the context's error, [ErrShutdown], or [ErrLimit] if members are [Table.Missing].
// After a deadline, the log names whom the sync waited for.
func (t *Table) Sync(ctx context.Context) error {
	ctx, cancel := t.node.untilShutdown(ctx)
	defer cancel()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	var s *tableSync
	t.onEvent(func() { s = t.addSync() })
	select {
	case <-s.done:
	case <-ctx.Done():
	}
	t.mu.Lock()
	delete(t.syncs, s)
	if s.stage != ended {
		obstacle := t.describeWait(s)
		t.mu.Unlock()
		// Programs compare the error with ==, so it cannot carry the obstacle.
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			t.node.logger.Printf("[WARN] cluster: Sync of table %q has timed out: %s", t.name(), obstacle)
		}
		return context.Cause(ctx)
	}
	defer t.mu.Unlock()
	if names := t.missing(); len(names) > 0 {
		return fmt.Errorf("%w: TableBytes leaves no room for the entries of %q", ErrLimit, names)
	}
	return nil
}

type syncStage int

const (
	// The sync has not begun, because the node may still be joining.
	awaitingJoin syncStage = iota
	// The sync sends compares until it waits for no member.
	comparing
	// The sync waits for the pulls that were due when it stopped comparing.
	pulling
	// The sync has not got a map that it has heard of, and compares again after a pause.
	pausing
	// The sync has succeeded.
	ended
)

// tableSync is a call of Sync, or the table's own sync. See "Syncing" in docs/internals/tables.md.
type tableSync struct {
	stage      syncStage
	done       chan struct{} // closed when it has ended
	beganAt    time.Time
	since      uint64 // only answers to compares that left after this count, on Table.clock
	comparedAt uint64 // when it stopped comparing
	mustRepeat bool   // its compares have shown a map that we then failed to get

	askAgainAt time.Time     // for holders that have answered already
	askPause   time.Duration // before askAgainAt; doubles up to a ProbeTimeout
}

func (t *Table) addSync() *tableSync {
	s := &tableSync{done: make(chan struct{}), beganAt: time.Now()}
	t.syncs[s] = struct{}{}
	return s
}

func (t *Table) hasSettledAnswer(s *tableSync) bool { return t.settledAt > s.since }

// settledUntil is the time of the last settled answer. Rule 5 may wait for a later one from a
// holder that has answered the sync. Once one of these has fallen silent, or all are gone, the
// answer that we have holds for good. Trying them all could take minutes.
func (t *Table) settledUntil(s *tableSync) uint64 {
	answered := t.peers(func(p *peer) bool { return p.standing == holder && p.compares.answeredAt > s.since })
	hasFallenSilent := func(p *peer) bool { return p.compares.gaveUpAt > p.compares.answeredAt }
	if t.hasSettledAnswer(s) && (len(answered) == 0 || slices.ContainsFunc(answered, hasFallenSilent)) {
		return math.MaxUint64
	}
	return t.settledAt
}

// awaitedMembers also has run take another step when time alone may change the result.
func (t *Table) awaitedMembers(s *tableSync) []*peer {
	now, current := time.Now(), poll{begun: s.since, skipsFrom: s.beganAt.Add(t.answerTimeout())}
	settled := t.settledUntil(s)
	return t.peers(func(p *peer) bool {
		if needOf(p, current, settled, now) == needNothing {
			return false
		}
		for _, when := range []time.Time{current.skipsFrom, p.awaitedUntil} {
			if now.Before(when) {
				t.stepBy(when)
			}
		}
		return true
	})
}

// awaitedMaps includes the hidden maps of members that have returned, because a pull of them is
// due.
func (t *Table) awaitedMaps(s *tableSync) []*peer {
	return t.peers(func(p *peer) bool { return p.isWantedBy(s.comparedAt) || p.isReturning })
}

// advanceSync takes a sync through as many stages as it can pass now.
func (t *Table) advanceSync(s *tableSync) {
	if s.stage == awaitingJoin && !t.isJoining {
		s.beganAt = time.Now()
		t.beginComparing(s)
	}
	if s.stage == pausing && t.hasPassed(s.askAgainAt) {
		t.beginComparing(s)
	}
	if s.stage == comparing {
		if awaited := t.awaitedMembers(s); len(awaited)+len(t.awaitedSuspects(s)) > 0 {
			t.compareFor(s, awaited)
			return
		}
		s.stage, s.comparedAt = pulling, t.now()
	}
	if s.stage != pulling || len(t.awaitedMaps(s)) > 0 {
		return
	}
	if s.mustRepeat {
		s.stage = pausing
		t.backOff(s)
		t.wake.raise() // the next step sets the alarm
		return
	}
	s.stage = ended
	close(s.done)
	delete(t.syncs, s)
	t.finishCatchingUp()
}

func (t *Table) beginComparing(s *tableSync) {
	s.stage, s.since, s.mustRepeat = comparing, t.now(), false
	t.backOff(s)
}

func (t *Table) backOff(s *tableSync) {
	longest := t.node.config.ProbeTimeout
	s.askPause = min(max(2*s.askPause, longest/64), longest)
	s.askAgainAt = time.Now().Add(s.askPause)
}

// noteUnlistedWriter has young syncs compare again when an answer names the entries of a writer
// that is no member, because the news of its join may be under way.
func (t *Table) noteUnlistedWriter(named section) {
	isRemembered := func(p *peer) bool {
		return p.name == named.writer && (p.epoch == named.epoch || p.isFormer(named.epoch))
	}
	// A disputed writer may have entries that the holder has not heard of.
	mayHaveEntries := named.size > 0 || t.node.disputed.has(named.writer)
	if named.kind == sectionEnded || !mayHaveEntries {
		return
	}
	// A disputed writer is known to belong to the cluster, so older syncs wait for its entries, too.
	isAwaited := named.size > 0 && t.node.disputed.has(named.writer)
	for s := range t.syncs {
		if !s.mustRepeat && (isAwaited || time.Since(s.beganAt) < t.answerTimeout()) {
			s.mustRepeat = !slices.ContainsFunc(t.departed, isRemembered)
		}
	}
}

// compareFor sends the compares that a sync needs now.
func (t *Table) compareFor(s *tableSync, awaited []*peer) {
	if !t.hasSettledAnswer(s) {
		t.doubtUnnamed(s)
	}
	// See rule 5.
	needsLaterAnswer := func(p *peer) bool { return p.standing == unknown && p.compares.gaveUpAt > t.settledAt }
	if !t.hasSettledAnswer(s) || slices.ContainsFunc(awaited, needsLaterAnswer) {
		t.askHoldersAgain(s)
	}
	due := map[standing][]*peer{}
	for _, p := range awaited {
		h := &p.compares
		if !h.isOpen && h.answeredAt < s.since && (h.failedAt < s.since || t.hasPassed(h.retryAt)) {
			due[p.standing] = append(due[p.standing], p)
		}
	}
	t.startCompares(due[holder], maxCompares, persistently)
	t.askUnknown(due[unknown])
}

// doubtUnnamed makes unnamed members unknown again once no holder can speak for them (rule 3). The
// holders get a ProbeTimeout to settle, because each newcomer unsettles them for a moment.
func (t *Table) doubtUnnamed(s *tableSync) {
	for _, p := range t.withStanding(holder) {
		isTried := max(p.compares.answeredAt, p.compares.gaveUpAt) > s.since
		if !isTried || !t.hasPassed(s.beganAt.Add(t.node.config.ProbeTimeout)) {
			return
		}
	}
	for _, p := range t.withStanding(unnamed) {
		p.standing = unknown
	}
}

// askHoldersAgain turns to holders that have answered, because they may know more by now.
func (t *Table) askHoldersAgain(s *tableSync) {
	answered := t.peers(func(p *peer) bool {
		return p.standing == holder && p.compares.answeredAt > s.since && !p.compares.isOpen
	})
	if len(answered) > 0 && t.hasPassed(s.askAgainAt) {
		t.startCompares(answered, holdersAskedAgain, persistently)
		t.backOff(s)
	}
}

func (t *Table) describeWait(s *tableSync) string {
	if s.stage == awaitingJoin && t.isJoining {
		return "the sync waits for the node to join"
	}
	if members := append(t.awaitedMembers(s), t.awaitedSuspects(s)...); s.stage == comparing && len(members) > 0 {
		return "the sync waits for the answers of " + someNames(members)
	}
	writers := t.peers(func(p *peer) bool { return p.isWantedBy(s.comparedAt) || p.isReturning || p.failedPulls > 0 })
	if len(writers) > 0 {
		return "the sync waits for the entries of " + someNames(writers)
	}
	return "the sync has not ended"
}

func someNames(peers []*peer) string {
	var names []string
	for _, p := range peers {
		names = append(names, p.name)
	}
	return someOf(names)
}

// someOf quotes the first few texts, which may come from the network, and counts the rest.
func someOf(texts []string) string {
	var names []string
	for _, text := range texts {
		names = append(names, strconv.Quote(text))
	}
	slices.Sort(names)
	if rest := len(names) - maxNamesInText; rest > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamesInText], ", "), rest)
	}
	return strings.Join(names, ", ")
}
