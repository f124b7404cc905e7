// Trying seeds until the node is ready. readiness.go has the rule.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// These count ProbeTimeouts.
const (
	longestPauseWhileUnready = 4
	longestPauseOfFounder    = 60
	unreadyBeforeWarning     = 20
	unreadyBetweenWarnings   = 120
)

// The rule's waits end with the clock, and members appear by gossip.
const readinessChecksPerProbeTimeout = 10

// JoinUntilReady tries the seeds until the node is ready: it has the member list of a cluster that
// accepts it, or it is a seed itself and has tried the others in vain for Options.FoundingDelay.
// Seeds have the forms of [Node.Join]. Give all members the same ones. Without seeds, the node is
// ready at once.
//
// The context bounds only the wait. The node keeps trying until it is ready, leaves or shuts down,
// and [Table.Sync] waits meanwhile. A node that stays unready logs the cause and the remedy. One
// that has founded a cluster keeps trying until it meets a member.
//
// It fails with [ErrInvalid], [ErrShutdown], or the context's error.
func (n *Node) JoinUntilReady(ctx context.Context, seeds []string) error {
	if n.ctx.Err() != nil {
		return ErrShutdown
	}
	if !n.canRetrySeeds() {
		return fmt.Errorf("%w: JoinUntilReady needs ProbeTimeout and TCPTimeout", ErrInvalid)
	}
	parsed, err := n.parseSeeds(seeds)
	if err != nil || len(parsed) == 0 {
		return err
	}
	s := n.startSeeding(parsed)
	ctx, cancel := n.untilShutdown(ctx)
	defer cancel()
	select {
	case <-s.ready:
	case <-ctx.Done():
	}
	if s.isReady() {
		return nil
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.warn(s.facts())
	}
	return context.Cause(ctx)
}

func (n *Node) canRetrySeeds() bool { return min(n.config.ProbeTimeout, n.config.TCPTimeout) > 0 }

// parseSeeds returns the valid seeds, and an error for the others.
func (n *Node) parseSeeds(texts []string) (seeds []seedName, failures error) {
	for _, text := range texts {
		if seed, err := n.parseSeed(text); err == nil {
			seeds = append(seeds, seed)
		} else {
			failures = errors.Join(failures, err)
		}
	}
	return seeds, failures
}

// seeding tries one list of seeds. Each seed has a goroutine, so that one that is down delays no
// other.
type seeding struct {
	node    *Node
	seeds   []seedName
	ready   chan struct{} // closed once the node is ready
	changed signal
	// Only the failures of attempts that begin from this time on found a cluster.
	endOfDelay time.Time

	mu          sync.Mutex    // is held with no other lock
	addresses   [][]seedFacts // of each seed
	askedMember joinOutcome
	firstDial   *time.Time // nil before it
}

// startSeeding returns the seeding of that list if there is one, so that repeated calls add no
// work.
func (n *Node) startSeeding(seeds []seedName) *seeding {
	n.mu.Lock()
	defer n.mu.Unlock()
	if i := slices.IndexFunc(n.seedings, func(s *seeding) bool { return slices.Equal(s.seeds, seeds) }); i >= 0 {
		return n.seedings[i]
	}
	s := &seeding{node: n, seeds: seeds, ready: make(chan struct{}), changed: make(signal, 1)}
	s.endOfDelay = time.Now().Add(n.options.FoundingDelay)
	for i, seed := range seeds {
		s.addresses = append(s.addresses, []seedFacts{{address: seed.String(), isFirstSeed: i == 0}})
	}
	n.seedings = append(n.seedings, s)
	n.addJoins(+1)
	go s.run()
	return s
}

// goIn stands for WaitGroup.Go, which Go 1.24 lacks.
func goIn(group *sync.WaitGroup, task func()) {
	group.Add(1)
	go func() {
		defer group.Done()
		task()
	}()
}

func (s *seeding) run() {
	n := s.node
	var work sync.WaitGroup
	for i := range s.seeds {
		goIn(&work, func() { s.repeat(func() { s.trySeed(i) }) })
	}
	if !s.awaitReadiness() {
		return // the node stays unready, and its syncs keep waiting
	}
	n.countJoins(-1)
	close(s.ready)
	work.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.seedings = slices.DeleteFunc(n.seedings, func(other *seeding) bool { return other == s })
}

// awaitReadiness returns false if the node leaves or shuts down first.
func (s *seeding) awaitReadiness() bool {
	n, probeTimeout := s.node, s.node.config.ProbeTimeout
	startAsking := sync.OnceFunc(func() { go s.repeat(s.askMember) })
	warnAt := time.Now().Add(unreadyBeforeWarning * probeTimeout)
	for n.ctx.Err() == nil && !n.isLeaving.Load() {
		facts := s.facts()
		verdict := decideReadiness(facts)
		if verdict == ready {
			return true
		}
		if verdict.callsForMemberList() {
			startAsking()
		}
		if !time.Now().Before(warnAt) {
			s.warn(facts)
			warnAt = time.Now().Add(unreadyBetweenWarnings * probeTimeout)
		}
		select {
		case <-n.ctx.Done():
		case <-s.changed:
		case <-time.After(probeTimeout / readinessChecksPerProbeTimeout):
		}
	}
	return false
}

func (s *seeding) isReady() bool {
	select {
	case <-s.ready:
		return true
	default:
		return false
	}
}

func (s *seeding) isEarly() bool { return time.Now().Before(s.endOfDelay) }

func (s *seeding) warn(facts readinessFacts) {
	if verdict := decideReadiness(facts); verdict != ready {
		s.node.logger.Printf("[WARN] cluster: The node is not ready: %s", facts.explain(verdict))
	}
}

// repeat makes attempts with growing pauses, until the node is ready and has a member. A founder
// goes on, because another seed may have founded a cluster while the two could not reach each
// other.
func (s *seeding) repeat(attempt func()) {
	n := s.node
	isOver := func() bool { return n.ctx.Err() != nil || n.isLeaving.Load() || (s.isReady() && n.NumMembers() > 1) }
	for pause := 1; !isOver(); {
		isEarly := s.isEarly()
		attempt()
		// Nodes that start together must not keep dialing together.
		longest := time.Duration(pause) * n.config.ProbeTimeout
		wait := longest - rand.N(longest)/4
		if isEarly {
			wait = min(wait, time.Until(s.endOfDelay))
		}
		select {
		case <-n.ctx.Done():
		case <-time.After(wait):
		}
		if s.isReady() {
			pause = min(2*pause, longestPauseOfFounder)
		} else {
			pause = min(2*pause, longestPauseWhileUnready)
		}
	}
}

// trySeed tries all addresses of a seed at once. Each keeps its last outcome until it has a new
// one.
func (s *seeding) trySeed(index int) {
	isEarly := s.isEarly()
	targets := s.node.resolve(s.seeds[index])
	s.change(func() { s.replaceAddresses(index, targets, isEarly) })
	var attempts sync.WaitGroup
	for i, to := range targets {
		goIn(&attempts, func() {
			outcome := s.node.tryJoin(to, func(progress joinOutcome) {
				s.change(func() { s.noteProgress(&s.addresses[index][i], progress) })
			})
			s.change(func() {
				address := &s.addresses[index][i]
				address.outcome, address.isEarly = outcome, isEarly
			})
		})
	}
	attempts.Wait()
}

func (s *seeding) replaceAddresses(index int, targets []memberlist.Address, isEarly bool) {
	if len(targets) == 0 {
		s.addresses[index] = []seedFacts{{address: s.seeds[index].String(), outcome: joinUnanswered, isFirstSeed: index == 0, isEarly: isEarly}}
		return
	}
	earlier := s.addresses[index]
	s.addresses[index] = nil
	for _, to := range targets {
		facts := seedFacts{address: to.Addr, isFirstSeed: index == 0}
		if i := slices.IndexFunc(earlier, func(old seedFacts) bool { return old.address == to.Addr }); i >= 0 {
			facts.outcome, facts.isEarly = earlier[i].outcome, earlier[i].isEarly
		}
		s.addresses[index] = append(s.addresses[index], facts)
	}
}

func (s *seeding) noteProgress(address *seedFacts, progress joinOutcome) {
	if s.firstDial == nil {
		now := time.Now()
		s.firstDial = &now
	}
	if address.outcome == joinPending {
		address.outcome = progress
	}
}

// askMember exchanges member lists with a random member, if the rule calls for that.
func (s *seeding) askMember() {
	if s.isReady() || !decideReadiness(s.facts()).callsForMemberList() {
		return
	}
	outcome := joinPending
	if others := s.node.otherMembers(); len(others) > 0 {
		outcome = s.node.tryJoin(others[rand.N(len(others))], func(joinOutcome) {})
	}
	s.change(func() { s.askedMember = outcome })
}

func (s *seeding) change(apply func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	apply()
	s.changed.raise()
}

func (s *seeding) facts() readinessFacts {
	s.mu.Lock()
	f := readinessFacts{seeds: slices.Concat(s.addresses...), askedMember: s.askedMember, probeTimeout: s.node.config.ProbeTimeout}
	if s.firstDial != nil {
		f.sinceFirstDial = time.Since(*s.firstDial)
	}
	s.mu.Unlock()
	// The members come second, so that they include those of each join that has ended.
	others := s.node.otherMembers()
	f.members = 1 + len(others)
	for i, seed := range f.seeds {
		f.seeds[i].isMember = slices.ContainsFunc(others, func(other memberlist.Address) bool { return other.Addr == seed.address })
	}
	return f
}

func (n *Node) otherMembers() (addresses []memberlist.Address) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for name, m := range n.members {
		if name != n.config.Name {
			addresses = append(addresses, m.node.FullAddress())
		}
	}
	return addresses
}
