package cluster

import (
	"slices"
	"time"
)

const (
	earlyMessageWait = 2 * time.Second
	maxEarlyMessages = 1024
	maxEarlyBytes    = 20 << 20
)

// Message is a message, broadcast or request that has arrived.
type Message struct {
	Node      *Node // the receiver, because a handler may run before Create has returned
	Sender    string
	Topic     string
	Payload   []byte // the handler may keep it
	Broadcast bool
}

// receive returns the verdict for an envelope's record, unless we do not list its sender.
func (n *Node) receive(e envelope) (verdict byte, isListed bool) {
	if e.kind == kindNumberQuestion || e.kind == kindNumberAnswer {
		return verdictAccepted, true
	}
	if !n.admit(e) {
		return verdictAccepted, e.kind == kindBroadcast
	}
	switch {
	case e.isRequest():
		verdict = n.onRequest(e)
	case e.isAnswer():
		n.onAnswer(e)
	case e.isOfTable():
		if t := n.tableOf(e.topic); t != nil && e.kind == kindMessage {
			t.onNews(e.sender, e.payload)
		}
	case n.options.OnMessage == nil:
		verdict = verdictNoHandler
	case e.way == inRecord:
		// C++ holds the confirmation back until the handler's turn. Here, a handler may be waiting
		// in Send, and two members would then wait for each other.
		verdict = n.inbox.offer(n.messageOf(e), false)
		// A C++ member has one connection for everything, so its answer waits behind a message that
		// we have no room for. OnMessage may be waiting for that answer.
		if verdict == verdictFull && n.owesAnswers(e.sender) {
			verdict = n.inbox.offer(n.messageOf(e), true)
		}
	case e.way == inPacket || e.kind == kindBroadcast:
		n.inbox.add(n.messageOf(e))
	default: // on the goroutine of its stream, so no full queue drops it
		defer n.inbox.end(n.inbox.begin())
		n.options.OnMessage(n.messageOf(e))
	}
	return verdict, true
}

func (n *Node) messageOf(e envelope) Message {
	return Message{Node: n, Sender: e.sender, Topic: e.topic, Payload: e.payload, Broadcast: e.kind == kindBroadcast}
}

// earlyMessage has overtaken the news that its sender has joined.
type earlyMessage struct {
	envelope
	arrivedAt time.Time
}

func (m earlyMessage) hasExpired() bool { return time.Since(m.arrivedAt) > earlyMessageWait }

// senderOf returns the member that has sent the envelope, or nil. It needs n.mu.
func (n *Node) senderOf(e envelope) *member {
	// A request waits for its sender's return, because only then is there an address to answer.
	if m := n.former[e.sender]; m != nil && !e.isRequest() && time.Since(m.goneAt) < formerMemberGrace {
		return m
	}
	return n.members[e.sender]
}

// admit reports whether to deliver the envelope now.
func (n *Node) admit(e envelope) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	sender := n.senderOf(e)
	if e.kind == kindBroadcast {
		return sender != nil && n.admitBroadcast(sender, e)
	}
	if sender != nil {
		sender.knowsTables = sender.knowsTables || e.isOfTable()
		return true
	}
	if e.way == inRecord { // its sender tries again
		return false
	}
	n.early = slices.DeleteFunc(n.early, earlyMessage.hasExpired)
	size := len(e.payload)
	for _, m := range n.early {
		size += len(m.payload)
	}
	if len(n.early) < maxEarlyMessages && size <= maxEarlyBytes {
		n.early = append(n.early, earlyMessage{e, time.Now()})
	}
	return false
}

// deliverEarlyMessages has its own goroutine, because memberlist holds a lock during NotifyJoin.
func (n *Node) deliverEarlyMessages() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.joined:
		}
		var due, rest []earlyMessage
		n.mu.Lock()
		for _, m := range slices.DeleteFunc(n.early, earlyMessage.hasExpired) {
			if n.senderOf(m.envelope) != nil { // it may have left again already
				due = append(due, m)
			} else {
				rest = append(rest, m)
			}
		}
		n.early = rest
		n.mu.Unlock()
		for _, m := range due {
			n.receive(m.envelope)
		}
	}
}
