// Cutting a link's queue into batches, and ending what the member confirms.

package cluster

import (
	"time"
)

// batchResult is what a confirmation says about its batch as a whole.
type batchResult int

const (
	// The member has dealt with a whole envelope, or the batch was empty.
	batchTaken batchResult = iota
	// It has taken a piece, and waits for the rest.
	batchPiece
	// It has no room for the next envelope.
	batchFull
	// It does not list us.
	batchRefused
)

// sentBatch awaits its confirmation.
type sentBatch struct {
	token     uint64
	envelopes []*outgoing
	bytes     int // of these envelopes
	// The bytes of the payload that the last record carries, if more of it will follow.
	pieceBytes int
}

// onGreeting acts on a restart. The new process cannot tell whether the old one has got an
// envelope.
func (l *link) onGreeting(bootID uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.state, l.wantsGreeting, l.hasGreeted, l.reach, l.nextDial = linkConnected, false, true, dialable, time.Time{}
	l.speed.limit = min(l.speed.limit, firstBatchLimit)
	hasRestarted := bootID != l.bootID
	l.bootID = bootID
	each(&l.queue, func(o *outgoing) {
		o.piecesSent = 0 // the member has discarded those of the old connection
		switch {
		case !hasRestarted || o.stage == stageUnsent:
		case o.isRequest(): // its age shows the member whether it was sent before the restart
			o.isRepeat = true
		case !o.isAnswer():
			l.end(o, goneMeanwhile{l.to.Name})
		}
	})
	if hasRestarted {
		each(&l.awaitingAnswers, func(o *outgoing) { l.end(o, goneMeanwhile{l.to.Name}) })
	}
}

// sendBatch sends the front of the queue, and waits for its confirmation.
func (l *link) sendBatch(c *dialed) (batchResult, error) {
	buffers := frameBufferPool.Get().(*streamBuffers)
	b := l.takeBatch(c, buffers)
	data, err := buffers.wrapFrame(&l.node.config, true, l.compressionOf(c, b))
	if err != nil {
		return 0, err
	}
	transferTime, wireBytes, began := time.Duration(len(data))*slowestTimePerByte, len(data), time.Now()
	stopWatching := l.stallsAfter(2 * l.node.config.ProbeTimeout)
	extendDeadline(c.conn, l.patience()+2*c.roundTrip+transferTime)
	_, err = c.conn.Write(data)
	frameBufferPool.Put(buffers)
	l.node.countBytes("tcp", "sent", wireBytes)
	reply, isOpen := confirmation{}, true
	if err == nil {
		if reply, isOpen = <-c.confirmations; !isOpen {
			err = c.err
		}
	}
	stopWatching()
	switch {
	case isTimeout(err): // the link may have become much slower
		l.speed = linkSpeed{limit: minBatchLimit}
		return 0, err
	case err != nil:
		return 0, err
	case reply.returned != b.token || len(reply.verdicts) > len(b.envelopes):
		return 0, errFrame
	}
	c.token, c.heardAt = reply.fresh, time.Now()
	if reply.answer != nil {
		wireBytes += len(reply.answer.payload)
		l.node.received.Add(1)
		l.node.onAnswer(*reply.answer)
	}
	l.speed.onConfirmed(b.bytes, wireBytes, c.heardAt.Sub(began), c.roundTrip)
	return l.onConfirmation(b, reply.verdicts)
}

func (l *link) compressionOf(c *dialed, b sentBatch) compression {
	switch {
	case !l.node.config.EnableCompression || !l.speed.compresses(b.bytes):
		return uncompressed
	case c.readsLZ4:
		return withLZ4
	}
	return withLZW
}

// takeBatch copies the envelopes under the lock, because their callers may withdraw them at any
// time.
func (l *link) takeBatch(c *dialed, buffers *streamBuffers) (b sentBatch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wantsGreeting = false
	frame, now := batch{returned: c.token, channel: l.channel}, time.Now()
	for next := l.queue.Front(); next != nil && len(b.envelopes) < maxRecords && b.pieceBytes == 0; next = next.Next() {
		o := next.Value.(*outgoing)
		r := o.nextRecord(now, c.heardAt, l.speed.limit)
		size := len(r.head) + len(r.piece)
		if len(b.envelopes) > 0 && b.bytes+size > l.speed.limit {
			break
		}
		frame.records, b.envelopes, b.bytes = append(frame.records, r), append(b.envelopes, o), b.bytes+size
		if r.after > 0 {
			b.pieceBytes = len(r.piece)
		} else if o.stage == stageUnsent {
			o.stage = stageSent
			if o.sentAt.IsZero() {
				o.sentAt = now
			}
		}
	}
	b.token = newToken(l.invitation(b))
	frame.fresh = b.token
	buffers.setFrame(frame.appendTo)
	return b
}

func (o *outgoing) nextRecord(now, heardAt time.Time, limit int) batchRecord {
	r := batchRecord{number: o.record, age: noAge}
	if o.stage == stageHeld { // a record without bytes asks whether it has been handled
		return r
	}
	if o.isRepeat {
		r.age = heardAt.Sub(o.sentAt)
	}
	if !o.endsAt.IsZero() {
		r.timeLeft = min(max(o.endsAt.Sub(now), 1), maxTimeLeft) // 0 would mean that there is none
	}
	if r.head = o.appendHead(nil); o.piecesSent > 0 {
		r.before, r.head = len(r.head)+o.piecesSent, nil
	}
	rest := o.payload[o.piecesSent:]
	r.piece = rest[:min(len(rest), limit)]
	r.after = len(rest) - len(r.piece)
	return r
}

// invitation returns the mark that lets the confirmation of a lone request carry its answer, or 0.
// Such an answer is not compressed, so a large one needs a swift link.
func (l *link) invitation(b sentBatch) uint16 {
	switch {
	case l.queue.Len() != 1 || l.awaitingAnswers.Len() > 0 || !b.envelopes[0].isRequest() || b.pieceBytes > 0:
		return 0
	case l.speed.isSwiftFor(largeAnswerBytes):
		return markLargeAnswer
	}
	return markSmallAnswer
}

func (l *link) onConfirmation(b sentBatch, verdicts []byte) (batchResult, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.state = linkConnected
	result := batchTaken
	if len(verdicts) == 0 && len(b.envelopes) > 0 {
		result = batchRefused
	}
	for i, o := range b.envelopes {
		switch {
		case i >= len(verdicts):
			o.restart()
		case verdicts[i] == verdictFull:
			o.restart()
			result, verdicts = batchFull, nil
		case (verdicts[i] == verdictPiece) && (b.pieceBytes == 0 || i < len(b.envelopes)-1):
			return 0, errFrame
		case verdicts[i] == verdictPiece:
			o.piecesSent += b.pieceBytes
			result = batchPiece
		case verdicts[i] == verdictAccepted:
			l.confirm(o)
		case verdicts[i] != verdictHeld:
			l.end(o, errorOfFailure(verdicts[i:][:1]))
		case o.stage != stageEnded:
			o.stage = stageHeld
		}
	}
	return result, nil
}

// restart is for an envelope that the member has not dealt with. It deals with records in order,
// so it has not got this one on an earlier connection either.
func (o *outgoing) restart() {
	if o.piecesSent = 0; o.stage == stageSent {
		o.stage = stageUnsent
	}
}
