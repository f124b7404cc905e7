// Handling the requests that arrive.

package cluster

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	maxFailureTextBytes  = 512
	maxRefusalsPerSecond = 1024
)

// Handler answers a request, in a goroutine of its own. The caller gets the reply, or the text of
// the error. The context ends when the node shuts down.
type Handler func(ctx context.Context, request Message) (reply []byte, err error)

// onRequest returns the verdict for the request's record. Without a record, it sends a refusal.
func (n *Node) onRequest(e envelope) byte {
	s, verdict, again := n.served.begin(e)
	if again != nil {
		go func() { _ = n.sendAnswer(e.sender, e.deadline, *again, true) }() // the caller times out
	}
	if s == nil {
		return verdict
	}
	w := &work{member: e.sender}
	switch t, handler := n.tableOf(e.topic), n.options.OnRequest[e.topic]; {
	case t != nil:
		// Neither slow handlers of the application nor a leave that waits for them stop replication.
		verdict = n.startHandler(t.onRequest, e, s, n.tableHandlers, func() {})
	case handler == nil:
		verdict = verdictNoHandler
	case n.beginWork(w):
		if e.sender != n.config.Name {
			n.hasCallers.Store(true)
		}
		verdict = n.startHandler(handler, e, s, n.handlers, func() { n.endWork(w) })
	default:
		verdict = verdictLeaving
	}
	if verdict != verdictAccepted {
		n.served.end(s, verdict, nil)
		if e.way != inRecord {
			n.refuse(e, verdict)
		}
	}
	return verdict
}

// startHandler calls done once the request is answered or refused.
func (n *Node) startHandler(handler Handler, e envelope, s *served, places semaphore, done func()) (verdict byte) {
	hasPlace := places.acquireUntil(e.mayWaitUntil)
	if !hasPlace || !n.hold(len(e.payload)) {
		if hasPlace {
			places.release()
		}
		done()
		return verdictOverloaded
	}
	go func() {
		defer done()
		reply, err := handler(n.ctx, n.messageOf(e))
		// The answer may wait for a frozen caller, so it must not keep room that others need.
		n.release(len(e.payload))
		e.payload = nil
		if len(reply) <= maxPromptBytes {
			places.release()
		} else { // it keeps its place for a moment, so that replies do not pile up behind a slow link
			releasePlace := sync.OnceFunc(places.release)
			defer releasePlace()
			defer time.AfterFunc(n.config.ProbeTimeout, releasePlace).Stop()
		}
		n.answer(e, s, reply, err)
	}()
	return verdictAccepted
}

func (n *Node) answer(request envelope, s *served, reply []byte, err error) {
	answer := envelope{kind: kindReply, topic: request.topic, number: request.number, payload: reply}
	if err == nil {
		err = checkPayload(reply)
	}
	if err != nil {
		answer = failure(request, verdictFailed, err.Error())
	}
	onStream := request.kind == kindStreamRequest
	var packet *envelope
	if !onStream && n.fitsPacket(answer) {
		packet = &answer
	}
	deadline, isLastCopy := n.served.end(s, verdictAccepted, packet)
	send := func(e envelope) error {
		// Tables keep no connections open, and the caller asks again for a packet that is lost.
		if !isLastCopy && (e.isOfTable() || !onStream && n.fitsPacket(e)) {
			return n.sendWithinTCPTimeout(request.sender, e, onStream)
		}
		return n.sendAnswer(request.sender, deadline, e, !onStream)
	}
	// A caller whose time is over needs no failure. If that fails too, the caller times out.
	if err := send(answer); err != nil && answer.kind == kindReply && (deadline.IsZero() || time.Now().Before(deadline)) {
		_ = send(failure(request, verdictFailed, err.Error()))
	}
}

// sendAnswer sends an answer that is to be confirmed. It may wait until the deadline, if that is
// not zero.
func (n *Node) sendAnswer(caller string, deadline time.Time, e envelope, mayTakePacket bool) error {
	ctx := n.ctx
	if !deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline)
		defer cancel()
	}
	r, err := n.remoteOf(ctx, caller, e.payload)
	if err != nil {
		return err
	}
	o := &outgoing{envelope: e, mayTakePacket: mayTakePacket && n.fitsPacket(e)}
	_ = r.add(o)
	if err := o.wait(ctx); !errors.Is(err, errBypass) {
		return err
	}
	if err := n.sendWithinTCPTimeout(caller, e, !o.mayTakePacket); err != nil || !o.mayTakePacket {
		return err
	}
	// The connection may only be slow, and the packet may be lost.
	o = &outgoing{envelope: e, isCopy: true}
	_ = r.add(o)
	_ = o.wait(ctx)
	return nil
}

func (n *Node) sendWithinTCPTimeout(member string, e envelope, onStream bool) error {
	ctx, cancel := context.WithTimeout(n.ctx, n.config.TCPTimeout)
	defer cancel()
	return n.send(ctx, member, e, onStream)
}

// repeatLatestAnswers is for a leave. The packets of these answers may have been lost, and callers
// do not repeat a request to a member that has left.
func (n *Node) repeatLatestAnswers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, n.config.ProbeTimeout)
	defer cancel()
	var copies []*outgoing
	for caller, answers := range n.served.beginLeave(time.Now().Add(-n.config.ProbeTimeout)) {
		if r, err := n.remoteOf(ctx, caller, nil); err == nil {
			for _, e := range answers {
				copies = append(copies, &outgoing{envelope: e, isCopy: true})
				_ = r.add(copies[len(copies)-1])
			}
		}
	}
	for _, o := range copies {
		_ = o.wait(ctx) // the packet has most likely arrived
	}
}

// refuse runs on the goroutine that reads all packets, which must not wait for a stream.
func (n *Node) refuse(request envelope, verdict byte) {
	n.mu.Lock()
	allowed := n.refusals.allow(maxRefusalsPerSecond)
	n.mu.Unlock()
	if e := failure(request, verdict, ""); allowed && n.fitsPacket(e) {
		_ = n.send(n.ctx, request.sender, e, false)
	}
}

func failure(request envelope, verdict byte, text string) envelope {
	payload := cutFailure(append([]byte{verdict}, text...))
	return envelope{kind: kindFailure, topic: request.topic, number: request.number, payload: payload}
}

func cutFailure(payload []byte) []byte { return payload[:min(len(payload), 1+maxFailureTextBytes)] }

type rateLimit struct {
	since time.Time
	count int
}

func (r *rateLimit) allow(perSecond int) bool {
	if time.Since(r.since) >= time.Second {
		*r = rateLimit{since: time.Now()}
	}
	r.count++
	return r.count <= perSecond
}
