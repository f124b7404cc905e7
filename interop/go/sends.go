// Sending a message to one member.

package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
)

const (
	maxPostedBytes = 256 << 20
	// A post counts with the goroutine that waits for its confirmation.
	postOverheadBytes = 4 << 10
)

// Send sends a message to one member, and waits until that member has taken it for its handler.
// Messages to one member arrive once, and in the order of the calls of Send and [Node.Post].
//
// Two kinds of member confirm nothing, and keep no order: those in Go that lack this package or
// have release 0.10.0 of it, and those that TCP has never reached. Send then succeeds once the
// message is written. In a burst, it waits now and then until the member has read the earlier ones.
//
// It fails with [ErrInvalid], [ErrLimit], [ErrNoMember], [ErrNoHandler], [ErrBusy],
// [ErrOverloaded], [ErrStream], [ErrShutdown], or the error of the context or the transport. A
// message that has failed may have arrived nevertheless.
func (n *Node) Send(ctx context.Context, member, topic string, payload []byte) (err error) {
	if err := checkTopic(topic); err != nil {
		return err
	}
	if w := (&work{member: member, isSend: true}); n.beginWork(w) {
		defer func() { n.endSend(w, err) }()
	}
	ctx, cancel := n.untilShutdown(ctx)
	defer cancel()
	r, err := n.remoteOf(ctx, member, payload)
	if err != nil {
		return err
	}
	o := n.newMessage(topic, payload)
	o.isAwaited = true
	_ = r.add(o)
	return n.finishMessage(ctx, o)
}

// Post is like [Node.Send], but returns once it has queued a copy of the message. It waits only in
// a burst, as while 4,096 posts to that member are unconfirmed, and the context bounds only that
// wait. A post that fails later is logged. [Node.Leave] waits for the posts, and [Node.Shutdown]
// drops them.
//
// It fails with [ErrInvalid], [ErrLimit], [ErrNoMember], [ErrBusy], [ErrShutdown], or the error of
// the context or the transport. The message is then not sent.
func (n *Node) Post(ctx context.Context, member, topic string, payload []byte) error {
	if err := checkTopic(topic); err != nil {
		return err
	}
	r, err := n.remoteOf(ctx, member, payload)
	if err != nil {
		return err
	}
	if !r.posts.acquire(ctx) { // a shutdown ends the posts that hold the places
		return context.Cause(ctx)
	}
	size := int64(postOverheadBytes + len(payload))
	release := func() {
		n.postedBytes.Add(-size)
		r.posts.release()
	}
	if n.postedBytes.Add(size) > maxPostedBytes {
		release()
		return ErrBusy
	}
	w := &work{member: member, isSend: true}
	isAwaited := n.beginWork(w)
	o := n.newMessage(topic, bytes.Clone(payload))
	finish := func(err error) {
		release()
		if isAwaited {
			n.endSend(w, err)
		}
	}
	// Only a stream of its own would have the caller wait for a round trip.
	if err := r.add(o); err != nil && (o.mayTakePacket || !errors.Is(err, errBypass)) {
		ctx, cancel := n.untilShutdown(ctx)
		defer cancel()
		err = n.finishMessage(ctx, o)
		finish(err)
		return err
	}
	go func() {
		err := n.finishMessage(n.ctx, o)
		if err != nil {
			n.warnOfPost(member, err)
		}
		finish(err)
	}()
	return nil
}

func (n *Node) newMessage(topic string, payload []byte) *outgoing {
	e := envelope{kind: kindMessage, topic: topic, payload: payload}
	return &outgoing{envelope: e, mayTakePacket: n.fitsPacket(e)}
}

func (n *Node) finishMessage(ctx context.Context, o *outgoing) error {
	err := o.wait(ctx)
	if errors.Is(err, errBypass) {
		return n.send(ctx, o.link.to.Name, o.envelope, false)
	}
	return err
}

func (n *Node) warnOfPost(member string, err error) {
	if n.ctx.Err() != nil {
		err = ErrShutdown
	}
	n.failedPosts.mu.Lock()
	defer n.failedPosts.mu.Unlock()
	n.failedPosts.cause = fmt.Sprintf("A post to %q has failed: %v", member, err)
	n.failedPosts.count()
}

func checkTopic(topic string) error {
	if strings.HasPrefix(topic, tablePrefix) {
		return fmt.Errorf("%w: topics that begin with %s are reserved", ErrInvalid, tablePrefix)
	}
	return checkLength("a topic", topic, maxTopicBytes)
}

func checkPayload(payload []byte) error {
	if len(payload) > maxPayloadBytes {
		return fmt.Errorf("%w: a payload may have %d bytes", ErrLimit, maxPayloadBytes)
	}
	return nil
}

func (n *Node) checkSend(ctx context.Context, payload []byte) error {
	if err := n.checkUsable(); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return checkPayload(payload)
}

func (n *Node) fitsPacket(e envelope) bool { return len(e.payload) <= n.packetRoom(e.topic) }

// send does without a connection. It uses a packet if it may, and otherwise a stream of its own.
func (n *Node) send(ctx context.Context, name string, e envelope, onStream bool) error {
	if err := n.checkSend(ctx, e.payload); err != nil {
		return err
	}
	isOfApplication := e.kind == kindMessage && !e.isOfTable()
	n.mu.Lock()
	m := n.members[name]
	if m == nil {
		n.mu.Unlock()
		return fmt.Errorf("%w: %q", ErrNoMember, name)
	}
	to := m.node
	if isOfApplication && !m.listsUs {
		n.awaitNewsOfJoin(m)
	}
	n.mu.Unlock()

	e.sender = n.config.Name
	switch {
	case onStream || !n.fitsPacket(e):
		return n.sendOnStream(ctx, m.lane, to.FullAddress(), e)
	case isOfApplication:
		return n.sendPaced(ctx, m.pacer, &to, e.encode())
	}
	return n.SendBestEffort(&to, e.encode())
}
