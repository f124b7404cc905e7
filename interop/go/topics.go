package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	magic             = "\x89MLT"
	envelopeVersion   = 1
	envelopeHeadBytes = 18
	maxTopicBytes     = 255
	maxNameBytes      = 512
	maxPayloadBytes   = 19 << 20 // memberlist refuses streams of over 20 MiB

	earlyMessageWait = 2 * time.Second
	maxEarlyMessages = 1024
	maxEarlyBytes    = 20 << 20
)

const (
	kindMessage = iota
	kindBroadcast
	kindNumberQuestion
	kindNumberAnswer
	kindRequest
	kindStreamRequest
	kindReply
	kindFailure
)

var be = binary.BigEndian

// Message is a message, broadcast or request that has arrived.
type Message struct {
	Node      *Node // the receiver, because a handler may run before Create has returned
	Sender    string
	Topic     string
	Payload   []byte // the handler may keep it
	Broadcast bool
}

// Send sends a message to one member: in a packet if it fits, and otherwise over a stream. In a
// burst of packets, it waits now and then until the member has read the earlier ones.
//
// Success means only that the transport has taken the whole message. Unlike send() in C++, it does
// not mean that the message has arrived, or that the member has a handler: members confirm messages
// only on kept connections, which this package does not have. To learn that a handler has got a
// payload, use [Node.Request] or [Node.RequestReliable].
//
// It fails with [ErrInvalid], [ErrLimit], [ErrNoMember], [ErrBusy], [ErrShutdown], or the error of
// the context or the transport. After [ErrStream] or an error of the context, the message may have
// arrived.
func (n *Node) Send(ctx context.Context, member, topic string, payload []byte) (err error) {
	if err := checkTopic(topic); err != nil {
		return err
	}
	if w := (&work{member: member, isSend: true}); n.beginWork(w) {
		defer func() { n.endSend(w, err) }()
	}
	ctx, cancel := n.untilShutdown(ctx)
	defer cancel()
	return n.send(ctx, member, envelope{kind: kindMessage, topic: topic, payload: payload}, false)
}

func checkTopic(topic string) error {
	if strings.HasPrefix(topic, tablePrefix) {
		return fmt.Errorf("%w: topics that begin with %s are reserved", ErrInvalid, tablePrefix)
	}
	return checkLength("a topic", topic, maxTopicBytes)
}

func (n *Node) send(ctx context.Context, name string, e envelope, onStream bool) error {
	if err := n.checkUsable(); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err := checkPayload(e.payload); err != nil {
		return err
	}
	n.mu.Lock()
	m := n.members[name]
	if m == nil {
		n.mu.Unlock()
		return fmt.Errorf("%w: %q", ErrNoMember, name)
	}
	to := m.node
	if e.kind == kindMessage && !m.listsUs && !strings.HasPrefix(e.topic, tablePrefix) {
		n.awaitNewsOfJoin(m)
	}
	n.mu.Unlock()

	e.sender = n.config.Name
	if !onStream && len(e.payload) <= n.packetRoom(e.topic) {
		return n.sendInPacket(ctx, m, &to, e)
	}
	return n.sendOnStream(ctx, m.lane, to.FullAddress(), e)
}

func checkPayload(payload []byte) error {
	if len(payload) > maxPayloadBytes {
		return fmt.Errorf("%w: a payload may have %d bytes", ErrLimit, maxPayloadBytes)
	}
	return nil
}

func (n *Node) receive(e envelope) {
	if e.kind == kindNumberQuestion || e.kind == kindNumberAnswer || !n.admit(e) {
		return
	}
	switch {
	case e.kind == kindRequest || e.kind == kindStreamRequest:
		n.onRequest(e)
	case e.kind == kindReply || e.kind == kindFailure:
		n.onAnswer(e)
	case strings.HasPrefix(e.topic, tablePrefix):
		if t := n.tableOf(e.topic); t != nil && e.kind == kindMessage {
			t.onNews(e.sender, e.payload)
		}
	case n.options.OnMessage == nil:
	case e.takesTurns:
		n.inbox.add(n.messageOf(e))
	default: // on the goroutine of its stream, so no full queue drops it
		defer n.inbox.end(n.inbox.begin())
		n.options.OnMessage(n.messageOf(e))
	}
}

func (n *Node) messageOf(e envelope) Message {
	return Message{Node: n, Sender: e.sender, Topic: e.topic, Payload: e.payload, Broadcast: e.kind == kindBroadcast}
}

// earlyMessage has overtaken the news that its sender has joined.
type earlyMessage struct {
	envelope
	arrival time.Time
}

func (m earlyMessage) hasExpired() bool { return time.Since(m.arrival) > earlyMessageWait }

// senderOf returns the member that has sent the envelope, or nil. It needs n.mu.
func (n *Node) senderOf(e envelope) *member {
	// A request waits for its sender's return, because only then is there an address to answer.
	isRequest := e.kind == kindRequest || e.kind == kindStreamRequest
	if m := n.former[e.sender]; m != nil && !isRequest && time.Since(m.goneAt) < formerMemberGrace {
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
		sender.knowsTables = sender.knowsTables || strings.HasPrefix(e.topic, tablePrefix)
		return true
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

type envelope struct {
	kind               byte
	topic, key, sender string
	number             uint64
	payload            []byte

	takesTurns bool // it has arrived in a packet, and waits in the inbox; this is not on the wire
}

func (e envelope) encode() []byte { return e.appendTo(nil) }

func (e envelope) appendTo(out []byte) []byte {
	out = append(append(out, magic...), envelopeVersion, e.kind, byte(len(e.topic)), byte(len(e.key)))
	out = be.AppendUint16(out, uint16(len(e.sender)))
	out = be.AppendUint64(out, e.number)
	out = append(append(append(out, e.topic...), e.key...), e.sender...)
	return append(out, e.payload...)
}

// decodeEnvelope expects a message that starts with the magic. The result shares no bytes with it.
func decodeEnvelope(message []byte) (e envelope, ok bool) {
	if len(message) < envelopeHeadBytes || message[4] != envelopeVersion {
		return e, false
	}
	e.kind, e.number = message[5], be.Uint64(message[10:])
	topic, key, sender := int(message[6]), int(message[7]), int(be.Uint16(message[8:]))
	rest := message[envelopeHeadBytes:]
	switch {
	case e.kind > kindFailure, sender == 0, sender > maxNameBytes, len(rest) < topic+key+sender,
		(topic == 0) != (e.kind == kindNumberQuestion || e.kind == kindNumberAnswer),
		key != 0 && e.kind != kindBroadcast,
		e.kind != kindNumberAnswer && (e.number == 0) != (e.kind == kindMessage || e.kind == kindNumberQuestion):
		return e, false
	}
	e.topic, e.key, e.sender = string(rest[:topic]), string(rest[topic:][:key]), string(rest[topic+key:][:sender])
	e.payload = slices.Clone(rest[topic+key+sender:])
	return e, true
}
