package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// After this many transmissions, other members carry a broadcast on without its sender.
	transmitsBeforeLeaving = 3
	// Gossip has told all members of a join after this many rounds.
	roundsOfJoin      = 5
	drainPollInterval = 5 * time.Millisecond
	longestRoundTrip  = 500 * time.Millisecond
)

// Leave finishes the node's work and tells the cluster, within the timeout, or without a limit if
// that is 0. It takes these steps:
//
//  1. It refuses new requests with [ErrLeaving], and finishes its running handlers, its open
//     requests, sends and posts, and its queued broadcasts.
//     This may take half of the timeout. Without one, requests get TCPTimeout.
//  2. It announces the leave, as [memberlist.Memberlist.Leave] does.
//  3. If it has served requests, it stays for half a second, or ProbeTimeout if that is shorter,
//     and refuses those that were under way.
//  4. It waits until OnMessage has handled the messages that had arrived by the end of step 2, and
//     for the calls of the delegate's NotifyMsg that were running then.
//
// A handler of requests or messages must call Leave in a new goroutine, or it waits for itself.
//
// If its time is too short, the node has left anyway. The error then matches
// [context.DeadlineExceeded], and says what was given up. A send or post that fails meanwhile
// counts, too, unless its member has announced its own leave. A request does not count if the other
// member has failed or left, or answers no ping. Leave also fails with [ErrShutdown].
func (n *Node) Leave(timeout time.Duration) error {
	began, whole, half := time.Now(), n.ctx, n.ctx
	if timeout > 0 {
		var cancelWhole, cancelHalf context.CancelFunc
		whole, cancelWhole = context.WithTimeout(n.ctx, timeout)
		defer cancelWhole()
		half, cancelHalf = context.WithTimeout(n.ctx, timeout/2)
		defer cancelHalf()
	}
	n.finishOwnWork(half)
	if n.ctx.Err() != nil {
		return ErrShutdown // memberlist would panic
	}
	var lost losses
	unfinished := n.judgeOpenRequests()
	lost.add(n.unsentBroadcasts(), "queued broadcasts")

	rest := time.Duration(0)
	if timeout > 0 {
		rest = timeout - min(time.Since(began), timeout/2)
	}
	if err := n.Memberlist.Leave(rest); err != nil { // its only error is the timeout
		lost = append(lost, "the announcement")
	}
	last := n.lastAcceptedMessage(whole)
	n.stayForRequestsUnderWay(whole)
	pollUntil(whole, func() bool { return n.inbox.unhandledUpTo(last) == 0 && unfinished.openPings.Load() == 0 })
	if n.ctx.Err() != nil {
		return ErrShutdown
	}
	lost.add(int(unfinished.count.Load()), "open requests")
	lost.add(n.lostSends(), "unsent messages")
	lost.add(n.inbox.unhandledUpTo(last), "received messages")
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the node has left, but has given up %s", context.DeadlineExceeded, strings.Join(lost, ", "))
}

// losses names what a leave has given up.
type losses []string

func (l *losses) add(count int, what string) {
	if count > 0 {
		*l = append(*l, fmt.Sprintf("%d %s", count, what))
	}
}

// work is a send, a post, a request or a running handler that Leave waits for. n.mu guards it.
type work struct {
	member string // the other side; empty while RequestOwner has chosen none
	isSend bool
	// The member has announced its own leave, so it wants no more messages.
	isExcused bool
}

// beginWork has Leave wait for endWork. It returns false if the node is leaving already, so that a
// steady flow of calls cannot hold the node back.
func (n *Node) beginWork(w *work) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isLeaving.Load() {
		return false
	}
	n.openWork[w] = struct{}{}
	return true
}

func (n *Node) redirectWork(w *work, member string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	w.member = member
}

func (n *Node) endWork(w *work) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.openWork, w)
	if n.isLeaving.Load() {
		n.gossip.lastAwaited = n.gossip.number // a handler may have broadcast
	}
}

// endSend is endWork for a send, which a leave counts if it has failed without being canceled.
func (n *Node) endSend(w *work, err error) {
	n.mu.Lock()
	if err != nil && !errors.Is(err, context.Canceled) && n.isLeaving.Load() {
		n.failedSends = append(n.failedSends, w)
	}
	n.mu.Unlock()
	n.endWork(w)
}

// excuseSendsTo also covers the sends that have failed, because a member's port can close before we
// hear of its leave.
func (n *Node) excuseSendsTo(member string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for w := range n.awaitedWork() {
		w.isExcused = w.isExcused || w.member == member && member != n.config.Name
	}
}

func (n *Node) lostSends() (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for w := range n.awaitedWork() {
		if w.isSend && !w.isExcused {
			count++
		}
	}
	return count
}

// awaitedWork returns the open work and the sends that have failed during the leave. It needs n.mu.
func (n *Node) awaitedWork() map[*work]struct{} {
	all := maps.Clone(n.openWork)
	for _, w := range n.failedSends {
		all[w] = struct{}{}
	}
	return all
}

// awaitNewsOfJoin keeps a leave from replacing the news of our join before it has reached m, which
// would then drop our message. C++ sends m that news itself, but memberlist has no such call. It
// needs n.mu.
func (n *Node) awaitNewsOfJoin(m *member) {
	known := m.joinedAt.Add(roundsOfJoin * n.config.GossipInterval)
	if m.node.Name != n.config.Name && known.After(n.joinIsKnownAt) && !n.isLeaving.Load() {
		n.joinIsKnownAt = known
	}
}

func (n *Node) finishOwnWork(ctx context.Context) {
	n.mu.Lock()
	n.isLeaving.Store(true)
	n.gossip.lastAwaited = n.gossip.number
	n.wakeJoinWaiters()
	n.mu.Unlock()
	began := time.Now()
	n.repeatLatestAnswers(ctx)
	// A request need never end. A send does, because its connection fails without progress.
	_, hasTimeout := ctx.Deadline()
	pollUntil(ctx, func() bool {
		awaitsRequests := hasTimeout || time.Since(began) < n.config.TCPTimeout
		return !n.hasOpenWork(awaitsRequests) && n.unsentBroadcasts() == 0
	})
}

func (n *Node) hasOpenWork(countsRequests bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Now().Before(n.joinIsKnownAt) {
		return true
	}
	for w := range n.openWork {
		if (w.isSend && n.members[w.member] != nil) || (!w.isSend && countsRequests) {
			return true
		}
	}
	return false
}

// unfinishedRequests counts those that a leave has given up although the other side is well. The
// count is complete once no ping is open.
type unfinishedRequests struct{ count, openPings atomic.Int64 }

// judgeOpenRequests pings each member with open requests, because memberlist does not tell whom it
// suspects. It does not wait for the answers, which would delay the announcement.
func (n *Node) judgeOpenRequests() *unfinishedRequests {
	n.mu.Lock()
	byMember := map[string]int64{}
	for w := range n.openWork {
		if !w.isSend {
			byMember[w.member]++
		}
	}
	n.mu.Unlock()
	u := &unfinishedRequests{}
	for member, open := range byMember {
		if member == "" || member == n.config.Name {
			u.count.Add(open)
			continue
		}
		n.logger.Printf("[WARN] cluster: Leaving with %d open requests that involve %q", open, member)
		u.openPings.Add(1)
		go func() {
			defer u.openPings.Add(-1)
			if n.acks(member) {
				u.count.Add(open)
			}
		}()
	}
	return u
}

// unsentBroadcasts counts the broadcasts that a leave still waits for.
func (n *Node) unsentBroadcasts() (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.members) <= 1 {
		return 0 // nobody is there to hear them
	}
	for _, b := range n.gossip.queue {
		if n.gossip.isAwaited(b) {
			count++
		}
	}
	return count
}

// lastAcceptedMessage returns the ticket of the last message that has arrived. That may still be in
// the queue of packets.
func (n *Node) lastAcceptedMessage(ctx context.Context) uint64 {
	packets := n.transport.arrived
	added := packets.added.Load()
	pollUntil(ctx, func() bool { return packets.sorted.Load() >= added })
	return n.inbox.close()
}

// stayForRequestsUnderWay keeps the process from ending while a request is under way, whose caller
// could not tell whether it was handled.
func (n *Node) stayForRequestsUnderWay(ctx context.Context) {
	if n.hasCallers.Load() && n.NumMembers() > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(min(n.config.ProbeTimeout, longestRoundTrip)):
		}
	}
}

func pollUntil(ctx context.Context, isDone func() bool) {
	for !isDone() {
		select {
		case <-ctx.Done():
			return
		case <-time.After(drainPollInterval):
		}
	}
}
