// The dialer's end of a kept connection: one goroutine that dials, sends batches, and dials again.

package cluster

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

const (
	idleTime = 30 * time.Second
	// Beyond this many connections, each is closed as soon as it is idle.
	maxIdleConnections = 1024

	// It allows for one lost segment, which TCP repeats after a second at first.
	shortestSilence    = 2 * time.Second
	slowestTimePerByte = 4 * time.Microsecond
	maxLinkFailures    = 4
	// A member that has greeted us before is more likely at its limit than replaced by an old one.
	hangUpsOfKnownMember = 4

	firstPause   = 20 * time.Millisecond
	longestPause = 250 * time.Millisecond
	// A member confirms nothing until gossip has told it of us.
	timeToBeListed = 4 * time.Second
)

var (
	errHungUp   = errors.New("the member has closed the connection without a greeting")
	errClosed   = errors.New("the connection has closed")
	errUnlisted = errors.New("the member does not list this node")
)

type linkState int

const (
	// There is no connection, or its dial has only begun.
	linkClosed linkState = iota
	linkConnected
	// A dial or a batch is slow or has failed, and nothing has been heard since.
	linkStalled
)

// link carries envelopes to a member, once and in order. Each stays queued until it is confirmed.
type link struct {
	*remote
	channel uint64
	filled  signal

	// The mutex of the remote guards these.
	queue, awaitingAnswers list.List
	lastRecord             uint64
	state                  linkState
	wantsGreeting          bool
	isRunning              bool

	// These belong to the running goroutine.
	bootID   uint64
	failures int // since the member last took a whole envelope
	speed    linkSpeed
}

// dialed is a connection whose greeting has come.
type dialed struct {
	*stream
	greeting      // with the latest token
	readsLZ4      bool
	roundTrip     time.Duration // of the greeting
	heardAt       time.Time
	confirmations chan confirmation // is closed when the connection ends
	err           error             // why it has ended
}

func (l *link) run() {
	for l.hasWorkOrStops() {
		c, err := l.connect()
		if err != nil {
			l.giveUp(err)
			continue
		}
		switch err = l.converse(c); {
		case err == nil:
			l.enter(linkClosed)
		case l.ctx.Err() != nil, errors.Is(err, errUnlisted), errors.Is(err, errFrame), l.failures+1 >= maxLinkFailures:
			l.giveUp(err)
		default: // a firewall that has forgotten one connection lets a new one through
			l.enter(linkStalled)
			l.pause(l.failures)
			l.failures++
		}
	}
}

func (l *link) hasWorkOrStops() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isRunning = l.wantsGreeting || l.queue.Len() > 0; !l.isRunning {
		l.state, l.failures = linkClosed, 0
	}
	return l.isRunning
}

func (l *link) enter(state linkState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.state = state; state == linkStalled {
		l.divert()
	}
}

// stallsAfter marks the link as stalled unless the result is called in time.
func (l *link) stallsAfter(timeout time.Duration) (stop func()) {
	marked := make(chan struct{})
	timer := time.AfterFunc(timeout, func() {
		defer close(marked)
		l.enter(linkStalled)
	})
	return func() {
		if !timer.Stop() {
			<-marked
		}
	}
}

func (l *link) giveUp(cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	err := error(streamError{cause})
	if l.node.ctx.Err() != nil {
		err = ErrShutdown
	} else if l.isGone {
		err = goneMeanwhile{l.to.Name}
	}
	each(&l.queue, func(o *outgoing) { l.end(o, err) })
	l.state, l.wantsGreeting, l.failures = linkClosed, false, 0
}

// pause waits the longer, the more attempts have been in vain.
func (l *link) pause(attempts int) {
	if attempts > 0 {
		select {
		case <-time.After(min(firstPause<<min(attempts-1, 8), longestPause)):
		case <-l.ctx.Done():
		}
	}
}

// patience is how long the member may be silent. It doubles with each failure, in case the link or
// the member is merely that slow.
func (l *link) patience() time.Duration {
	return max(shortestSilence, 4*l.node.config.ProbeTimeout) << l.failures
}

// connect dials until it has a greeting, or knows that none will come. A dead member fails a dial
// as a firewall does, and a proxy in front of it hangs up as an old member does. So only an acked
// ping between two such failures changes the member's reach.
func (l *link) connect() (*dialed, error) {
	began, acks, suspected := time.Now(), 0, dialable
	for attempts := 0; ; attempts++ {
		c, err := l.dial()
		if err == nil || l.ctx.Err() != nil {
			return c, err
		}
		l.enter(linkStalled)
		found := packetsOnly
		if errors.Is(err, errHungUp) {
			found = lacksConnections
		}
		if found != suspected {
			acks, suspected = 0, found
		}
		switch {
		case acks >= l.acksNeeded(found):
			// What cannot take a packet tries on, in case the member is merely slow.
			if l.setReach(found); !isTimeout(err) || l.isEmpty() {
				return nil, err
			}
		case found == lacksConnections && l.acksOverTCP(), found == packetsOnly && l.node.acks(l.to.Name):
			l.pause(acks)
			acks++
		case !isTimeout(err):
			return nil, err
		}
		if isTimeout(err) {
			l.failures++
		}
		isOverdue := isTimeout(err) && attempts > 0 && time.Since(began) >= l.node.config.TCPTimeout
		if isOverdue || l.failures >= maxLinkFailures || attempts > 2*hangUpsOfKnownMember {
			return nil, err
		}
	}
}

func (l *link) isEmpty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.queue.Len() == 0
}

func (r *remote) acksNeeded(found reach) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case found == r.reach:
		return 0
	case found == lacksConnections && r.hasGreeted:
		return hangUpsOfKnownMember
	}
	return 1
}

// acksOverTCP does not decode the ack, because memberlist answers no ping for another name.
func (l *link) acksOverTCP() bool {
	s, err := l.node.openStreamWith(l.ctx, l.to, l.patience(), streamPing, struct {
		SeqNo uint32
		Node  string
	}{uint32(unguessable()), l.to.Name})
	if err != nil {
		return false
	}
	defer s.close()
	count, _ := s.conn.Read(make([]byte, readBufferBytes)) // unread bytes would reset the connection
	return count > 0
}

func (l *link) dial() (*dialed, error) {
	if l.ctx.Err() != nil {
		return nil, context.Cause(l.ctx)
	}
	defer l.stallsAfter(l.node.config.ProbeTimeout)()
	request, err := new(streamBuffers).frameStream(&l.node.config, []byte(keepRequest))
	if err != nil {
		return nil, err
	}
	s, err := l.node.openStream(l.ctx, l.to, l.patience(), request)
	if err != nil {
		return nil, err
	}
	c, f, began := &dialed{stream: s, confirmations: make(chan confirmation)}, newFramer(&l.node.config, s.conn, true), time.Now()
	err = f.readFrame(tokensBytes+maxNameBytes, func(frame []byte) (ok bool) {
		c.greeting, ok = decodeGreeting(frame)
		return ok
	})
	switch {
	case err != nil && !errors.Is(err, errFrame) && !isTimeout(err):
		err = errHungUp
	case err == nil && c.name != l.to.Name:
		err = fmt.Errorf("the node %q has the member's address", c.name)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	c.heardAt, c.roundTrip, c.readsLZ4 = time.Now(), time.Since(began), uint16(c.token) == markLZ4
	go c.read(f)
	return c, nil
}

// read also runs while the connection is idle. If a batch went into a connection that a restart
// has closed, its messages would have to fail.
func (c *dialed) read(f *framer) {
	defer close(c.confirmations)
	for {
		var next confirmation
		c.err = f.readFrame(maxConfirmationBytes, func(frame []byte) (ok bool) {
			next, ok = decodeConfirmation(frame)
			return ok
		})
		if c.err != nil {
			return
		}
		c.confirmations <- next
	}
}

func (c *dialed) hangUp() {
	c.close()
	for range c.confirmations {
	}
}

// converse uses a connection until it fails. It returns nil if the connection was idle at its end.
func (l *link) converse(c *dialed) error {
	defer c.hangUp()
	defer l.node.dialedCount.Add(-1)
	l.node.dialedCount.Add(1)
	l.onGreeting(c.bootID)
	var unlistedSince time.Time
	for attempts := 0; l.awaitWork(c); l.pause(attempts) {
		result, err := l.sendBatch(c)
		if err != nil {
			return err
		}
		if attempts++; result == batchTaken || result == batchPiece {
			attempts = 0
		}
		// The member discards pieces if the connection breaks, so they are no progress. Otherwise
		// a proxy that cuts long connections would have us begin the same message forever.
		if result != batchPiece {
			l.failures = 0
		}
		switch {
		case result != batchRefused:
			unlistedSince = time.Time{}
		case unlistedSince.IsZero():
			unlistedSince = time.Now()
		case time.Since(unlistedSince) >= timeToBeListed:
			return errUnlisted
		}
	}
	if !l.isEmpty() { // it counts as a failure, or a member could have us dial without end
		return errClosed
	}
	return nil
}

// awaitWork returns false if the connection ends first, or sends a frame that it does not owe.
func (l *link) awaitWork(c *dialed) bool {
	for {
		select {
		case <-c.confirmations:
			return false
		default:
		}
		l.mu.Lock()
		hasWork := l.wantsGreeting || l.queue.Len() > 0
		l.mu.Unlock()
		if hasWork || l.node.dialedCount.Load() > maxIdleConnections {
			return hasWork
		}
		extendDeadline(c.conn, idleTime)
		select {
		case <-c.confirmations:
			return false
		case <-l.filled:
		}
	}
}

// extendDeadline ignores the error, because a transport without deadlines can still send.
func extendDeadline(conn net.Conn, timeout time.Duration) {
	_ = conn.SetDeadline(time.Now().Add(timeout))
}
