package cluster

import (
	"context"
	"time"
)

const (
	// After this many transmissions, other members carry a broadcast on without its sender.
	transmitsBeforeLeaving = 3
	drainPollInterval      = 5 * time.Millisecond
	longestRoundTrip       = 500 * time.Millisecond
)

// Leave finishes the node's work, and then tells the cluster as [memberlist.Memberlist.Leave] does.
//
// From now on, the node refuses requests with [ErrLeaving]. Its running handlers, its open requests
// and sends, and its queued broadcasts get half of the timeout, or TCPTimeout if the timeout is 0.
// It logs what it gives up. A handler should call Leave in a new goroutine, or it waits for itself.
//
// A node that has served requests then stays for half a second, or ProbeTimeout if that is shorter,
// within the timeout. It refuses the requests that were under way.
//
// It fails with [ErrShutdown], or if the news of the leave has not gone out within the timeout.
func (n *Node) Leave(timeout time.Duration) error {
	began, rest := time.Now(), timeout
	if timeout <= 0 {
		n.drain(n.config.TCPTimeout)
	} else {
		n.drain(timeout / 2)
		rest -= min(time.Since(began), timeout/2)
	}
	if n.ctx.Err() != nil {
		return ErrShutdown // memberlist would panic
	}
	if err := n.Memberlist.Leave(rest); err != nil {
		return err
	}
	// If the process ends while a request is under way, its caller cannot tell whether it was
	// handled.
	if n.hasCallers.Load() && n.NumMembers() > 0 {
		stay := min(n.config.ProbeTimeout, longestRoundTrip)
		if timeout > 0 {
			stay = min(stay, timeout-time.Since(began))
		}
		select {
		case <-n.ctx.Done():
		case <-time.After(stay):
		}
	}
	return nil
}

// beginWork has Leave wait for endWork. It returns false if the node is leaving already, so that a
// steady flow of calls cannot hold the node back.
func (n *Node) beginWork() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isLeaving.Load() {
		return false
	}
	n.openWork.Add(1)
	return true
}

func (n *Node) endWork() { n.openWork.Add(-1) }

func (n *Node) drain(timeout time.Duration) {
	n.mu.Lock()
	n.isLeaving.Store(true)
	n.wakeJoinWaiters()
	n.mu.Unlock()
	ctx, cancel := context.WithTimeout(n.ctx, timeout)
	defer cancel()
	pollUntil(ctx, func() bool { return n.openWork.Load() == 0 })

	// The last handlers may have broadcast, too.
	n.mu.Lock()
	last := n.gossip.number
	n.mu.Unlock()
	pollUntil(ctx, func() bool { return n.unsentBroadcasts(last) == 0 })

	if work, broadcasts := n.openWork.Load(), n.unsentBroadcasts(last); work > 0 || broadcasts > 0 {
		n.logger.Printf("[WARN] cluster: Leaving with %d open requests or sends, and %d queued broadcasts", work, broadcasts)
	}
}

// unsentBroadcasts counts our broadcasts up to that number which still depend on us.
func (n *Node) unsentBroadcasts(last uint64) (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.members) <= 1 {
		return 0 // nobody is there to hear them
	}
	for _, b := range n.gossip.queue {
		if b.isOwn() && b.number <= last && b.transmits < transmitsBeforeLeaving {
			count++
		}
	}
	return count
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
