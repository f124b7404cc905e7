// Telling a member how long we wait for its reply, so that it spends nothing on requests that have
// timed out. See "Deadlines, addressees and pieces" in docs/internals/topics.md.

package cluster

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	prefaceTopic = "$to"
	maxTimeLeft  = 2 * 365 * 24 * time.Hour

	// keepRequest asks a member for a connection. One that reads prefaces answers with a greeting.
	keepRequest = "\x08\x82\xa4Keep\xc3\xaaUserMsgLen\x00"
	// More than a greeting, because closing with unread bytes would reset the connection.
	greetingBufferBytes = 2048
)

// prefaceSupport is what we know about whether a member reads prefaces.
type prefaceSupport int

const (
	// We have not sent it a request with a deadline yet.
	prefacesUntried prefaceSupport = iota
	// It gets prefaces, also while our dial is open or if that fails. The first requests of a surge
	// need them most, and a member that does not read them takes them for late replies.
	prefacesPresumed
	// It has hung up without a greeting, as Go does. Prefaces would only take up room in its queue.
	prefacesUnread
)

// sendInPacket sends an envelope that fits a packet, behind a preface if it takes one.
func (n *Node) sendInPacket(ctx context.Context, m *member, to *memberlist.Node, e envelope) error {
	message := e.encode()
	isOfTable := strings.HasPrefix(e.topic, tablePrefix)
	if e.kind == kindMessage && !isOfTable {
		return n.sendPaced(ctx, m.pacer, to, message)
	}
	deadline, hasDeadline := ctx.Deadline()
	if e.kind == kindRequest && hasDeadline && !isOfTable && n.mayReadPrefaces(m) {
		preface := n.prefaceOf(message, to.Name, time.Until(deadline)).encode()
		if compoundOverheadBytes+len(preface)+len(message) <= n.packetBytes {
			return n.sendCompound(to, preface, message)
		}
	}
	return n.SendBestEffort(to, message)
}

func (n *Node) prefaceOf(message []byte, addressee string, timeLeft time.Duration) envelope {
	timeLeft = min(max(timeLeft, 1), maxTimeLeft) // 0 would mean that there is no deadline
	payload := append(be.AppendUint64(nil, uint64(timeLeft)), addressee...)
	return envelope{kind: kindReply, topic: prefaceTopic, sender: n.config.Name, number: uint64(len(message)), payload: payload}
}

// isPreface is for the receiver, which has no use for a deadline, and drops the preface.
func (e envelope) isPreface() bool {
	// An application may use the topic, but the numbers of its requests are random.
	return e.kind == kindReply && e.topic == prefaceTopic && e.number < 1<<16
}

// mayReadPrefaces dials a member the first time, without waiting for the result.
func (n *Node) mayReadPrefaces(m *member) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if m.prefaces == prefacesUntried {
		m.prefaces = prefacesPresumed
		go n.askForGreeting(m, m.node.FullAddress())
	}
	return m.prefaces == prefacesPresumed
}

// askForGreeting does not decode the greeting, because each member that greets reads prefaces.
func (n *Node) askForGreeting(m *member, to memberlist.Address) {
	if !n.streams.acquire(n.ctx) {
		return
	}
	defer n.streams.release()
	data, err := new(streamBuffers).frameStream(&n.config, []byte(keepRequest))
	if err != nil {
		return
	}
	s, err := n.openStream(to, data)
	if err != nil {
		return
	}
	defer s.close()
	if count, err := s.conn.Read(make([]byte, greetingBufferBytes)); count == 0 && errors.Is(err, io.EOF) {
		n.mu.Lock()
		defer n.mu.Unlock()
		m.prefaces = prefacesUnread
	}
}
