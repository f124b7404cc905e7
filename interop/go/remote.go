// The queues of the envelopes that wait for the connections to one member. link.go empties them.

package cluster

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// Larger requests and answers have a connection of their own, so that they do not hold up the
	// small ones. So do messages, which wait whenever their receiver's queue is full.
	maxPromptBytes = 16 << 10
	// What an envelope counts for beyond its payload, so that empty ones are bounded, too.
	outgoingOverheadBytes = 512
	maxPostsPerMember     = 4096

	firstPauseOfDials   = 5 * time.Second
	longestPauseOfDials = time.Minute
)

// errBypass ends an envelope that is to take a packet, or a stream of its own.
var errBypass = errors.New("the envelope does not take the connection")

// reach is what our dials have shown.
type reach int

const (
	// The member has greeted our last dial, or nothing speaks against that yet.
	dialable reach = iota
	// It acks pings in packets, but TCP does not get through.
	packetsOnly
	// It acks pings over TCP, but hangs up without a greeting, as memberlist itself does.
	lacksConnections
)

// stage is how far an envelope has come.
type stage int

const (
	// The member cannot have it, although it may have some pieces.
	stageUnsent stage = iota
	// A batch has carried it, and no confirmation has come.
	stageSent
	// The member has the message, which waits for its handler.
	stageHeld
	// The member has the request, and owes the answer.
	stageConfirmed
	stageEnded
)

// outgoing is an envelope on its way to a member.
type outgoing struct {
	envelope
	endsAt        time.Time // the deadline of a request, if it has one
	mayTakePacket bool
	isAwaited     bool // a Send wants its confirmation
	isCopy        bool // of a request or an answer that has gone in a packet

	done chan error // gets one value; a request gets none for its confirmation

	// The mutex of the link's remote guards the rest.
	link       *link
	place      *list.Element
	record     uint64 // its number
	stage      stage
	piecesSent int       // bytes of the payload
	sentAt     time.Time // when it first went out
	isRepeat   bool      // the member may have got it since sentAt, other than in this record
}

// remote is one member as the receiver of our connections.
type remote struct {
	node   *Node
	to     memberlist.Address
	ctx    context.Context // ends with the node, or soon after the member has gone
	cancel context.CancelCauseFunc
	posts  semaphore

	mu                     sync.Mutex // the last in the order of locks
	prompt, bulk, messages link
	bytes                  int // of the envelopes that have not ended
	isGone                 bool
	hasGreeted             bool
	reach                  reach
	dialsPause             time.Duration
	nextDial               time.Time // unless the member is dialable
}

func newRemote(n *Node, to memberlist.Address) *remote {
	r := &remote{node: n, to: to, posts: make(semaphore, maxPostsPerMember)}
	r.ctx, r.cancel = context.WithCancelCause(n.ctx)
	for _, l := range r.links() {
		l.remote, l.channel, l.filled, l.speed.limit = r, unguessable(), make(signal, 1), firstBatchLimit
	}
	return r
}

func (r *remote) links() [3]*link { return [...]*link{&r.prompt, &r.bulk, &r.messages} }

// owesAnswers reports whether a member has confirmed a request of ours that is still open.
func (n *Node) owesAnswers(name string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.members[name]
	if m == nil || m.remote == nil {
		return false
	}
	m.remote.mu.Lock()
	defer m.remote.mu.Unlock()
	return m.remote.prompt.awaitingAnswers.Len()+m.remote.bulk.awaitingAnswers.Len() > 0
}

// remoteOf returns the member to which the payload may be sent, or why it may not.
func (n *Node) remoteOf(ctx context.Context, name string, payload []byte) (*remote, error) {
	if err := n.checkSend(ctx, payload); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.members[name]
	if m == nil {
		return nil, fmt.Errorf("%w: %q", ErrNoMember, name)
	}
	if m.remote == nil {
		m.remote = newRemote(n, m.node.FullAddress())
	}
	return m.remote, nil
}

// bypasses is the one place that decides whether an envelope does without the connection.
func (l *link) bypasses(o *outgoing) bool {
	switch {
	case o.stage != stageUnsent && !o.isAnswer(): // a caller ignores a second answer
		return false
	case l.reach == lacksConnections:
		return true
	case o.isCopy:
		return l.reach == packetsOnly
	case !o.mayTakePacket:
		return false
	case o.isRequest(): // its caller repeats it if the packet is lost
		return l.state != linkConnected
	case o.isAnswer():
		return l.state == linkStalled || l.reach == packetsOnly
	// Nobody would report the loss of a message's packet. If TCP has worked before, the trouble
	// may pass, or the member may be gone.
	case o.isAwaited:
		return l.reach == packetsOnly && !l.hasGreeted
	}
	return l.reach == packetsOnly || (l.state == linkStalled && !l.hasGreeted)
}

// add queues an envelope. Its payload is in use until it has ended or is withdrawn. If it ends at
// once, add returns the same error as done.
func (r *remote) add(o *outgoing) (err error) {
	l := &r.bulk
	if o.kind == kindMessage {
		l = &r.messages
	} else if len(o.payload) <= maxPromptBytes {
		l = &r.prompt
	}
	o.sender, o.link, o.done = r.node.config.Name, l, make(chan error, 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bytes += outgoingOverheadBytes + len(o.payload)
	l.lastRecord++
	o.record, o.place = l.lastRecord, l.queue.PushBack(o)
	switch {
	case r.isGone && !o.isCopy: // a member that leaves stays for a moment to answer repeats
		err = fmt.Errorf("%w: %q", ErrNoMember, r.to.Name)
	case r.bytes > maxHeldBytes:
		err = ErrBusy
	case l.bypasses(o):
		err = errBypass
		l.askForGreeting()
	default:
		l.wake()
		return nil
	}
	l.end(o, err)
	return err
}

// askForGreeting has the link dial the member, or send it an empty batch, unless that has lately
// been in vain. Like the other methods of link in this file, it needs the mutex.
func (l *link) askForGreeting() {
	if now := time.Now(); !l.isGone && !now.Before(l.nextDial) {
		if l.reach != dialable {
			l.nextDial = now.Add(l.dialsPause)
		}
		l.wantsGreeting = true
		l.wake()
	}
}

func (l *link) wake() {
	l.filled.raise()
	if !l.isRunning {
		l.isRunning = true
		go l.run()
	}
}

func (l *link) end(o *outgoing, err error) {
	if o.stage == stageEnded {
		return
	}
	if o.stage == stageConfirmed {
		l.awaitingAnswers.Remove(o.place)
	} else {
		l.queue.Remove(o.place)
		l.bytes -= outgoingOverheadBytes + len(o.payload)
	}
	o.stage = stageEnded
	o.done <- err
}

// confirm keeps a request in view, so that it fails if the member restarts.
func (l *link) confirm(o *outgoing) {
	if !o.isRequest() {
		l.end(o, nil)
	} else if o.stage != stageEnded {
		l.queue.Remove(o.place)
		l.bytes -= outgoingOverheadBytes + len(o.payload)
		o.stage, o.place = stageConfirmed, l.awaitingAnswers.PushBack(o)
	}
}

// each visits the envelopes of a list in order. The function may end the one that it gets.
func each(envelopes *list.List, visit func(*outgoing)) {
	for next := envelopes.Front(); next != nil; {
		o := next.Value.(*outgoing)
		next = next.Next()
		visit(o)
	}
}

// divert ends the envelopes that now do without the connection.
func (l *link) divert() {
	each(&l.queue, func(o *outgoing) {
		if l.bypasses(o) {
			l.end(o, errBypass)
		}
	})
}

// setReach notes that a member which is alive gives us no connection.
func (r *remote) setReach(found reach) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reach, r.dialsPause = found, longestPauseOfDials
	if found == packetsOnly { // a bad spell of the network looks like a firewall
		r.dialsPause = firstPauseOfDials
	}
	r.nextDial = time.Now().Add(r.dialsPause)
	for _, l := range r.links() {
		l.divert()
	}
}

// onGone gives the queues one more ProbeTimeout, because a member that leaves still confirms what
// it gets. Requests that it cannot have end now, so that they may go to another member.
func (r *remote) onGone() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isGone = true
	for _, l := range r.links() {
		each(&l.queue, func(o *outgoing) {
			if o.isRequest() && o.stage == stageUnsent && !o.isRepeat {
				l.end(o, fmt.Errorf("%w: %q", ErrNoMember, r.to.Name))
			}
		})
	}
	startAfter(r.node.config.ProbeTimeout, func() { r.cancel(goneMeanwhile{r.to.Name}) })
}

// wait returns the result of a message or an answer.
func (o *outgoing) wait(ctx context.Context) error {
	select {
	case err := <-o.done:
		return err
	case <-ctx.Done():
		o.withdraw()
		return context.Cause(ctx)
	}
}

// withdraw gives the payload back to the caller.
func (o *outgoing) withdraw() {
	o.link.mu.Lock()
	defer o.link.mu.Unlock()
	o.link.end(o, context.Canceled)
}

// checkForRestart has the link find out whether the process that has confirmed a request still
// runs.
func (o *outgoing) checkForRestart() {
	o.link.mu.Lock()
	defer o.link.mu.Unlock()
	if o.stage == stageConfirmed {
		o.link.askForGreeting()
	}
}
