// The frames of a kept connection. See "Connections" in docs/internals/topics.md.

package cluster

import (
	"bytes"
	"crypto/rand"
	"math"
	"time"
)

const (
	// keepRequest asks a member for a connection.
	keepRequest = "\x08\x82\xa4Keep\xc3\xaaUserMsgLen\x00"

	maxRecords           = 1024
	maxBatchPayloadBytes = 4 << 20
	maxBatchBytes        = maxBatchPayloadBytes + 64<<10
	maxEnvelopeBytes     = 20 << 20
	smallAnswerBytes     = 16 << 10
	largeAnswerBytes     = 128 << 10
	maxConfirmationBytes = largeAnswerBytes + 1<<10

	tokensBytes          = 16
	batchRecordHeadBytes = 36

	noAge       = time.Duration(math.MinInt64)
	maxTimeLeft = 2 * 365 * 24 * time.Hour // it bounds ages, too
)

// These end a boot id or a token.
const (
	markFormat      = 0x4d4c32 // "ML2"
	markLZ4         = 0x4c34   // "L4"
	markSmallAnswer = 0x5230   // "R0"
	markLargeAnswer = 0x5232   // "R2"
)

func unguessable() uint64 {
	var random [8]byte
	rand.Read(random[:])
	return be.Uint64(random[:])
}

func newBootID() uint64 { return unguessable()<<24 | markFormat }

// newToken takes a mark, or 0. A token without a mark is odd, so it cannot look as if it had one.
func newToken(mark uint16) uint64 {
	if mark == 0 {
		return unguessable() | 1
	}
	return unguessable()<<16 | uint64(mark)
}

func invitesAnswer(token uint64) bool {
	return uint16(token) == markSmallAnswer || uint16(token) == markLargeAnswer
}

type greeting struct {
	bootID, token uint64
	name          string
}

func (g greeting) appendTo(out []byte) []byte {
	return append(be.AppendUint64(be.AppendUint64(out, g.bootID), g.token), g.name...)
}

func decodeGreeting(frame []byte) (g greeting, ok bool) {
	if len(frame) <= tokensBytes || be.Uint64(frame)&0xffffff != markFormat {
		return g, false
	}
	return greeting{be.Uint64(frame), be.Uint64(frame[8:]), string(frame[tokensBytes:])}, true
}

type batch struct {
	returned, fresh, channel uint64
	records                  []batchRecord
}

type batchRecord struct {
	number        uint64
	age, timeLeft time.Duration
	before, after int // bytes of the envelope in other pieces
	// Together, these are the envelope or a piece of it. Only the dialer has a head, which spares
	// it a copy of the payload.
	head, piece []byte
}

func (r batchRecord) totalBytes() int { return r.before + len(r.head) + len(r.piece) + r.after }

func (b batch) appendTo(out []byte) []byte {
	out = be.AppendUint64(be.AppendUint64(be.AppendUint64(out, ^b.returned), b.fresh), b.channel)
	for _, r := range b.records {
		out = be.AppendUint64(be.AppendUint64(out, r.number), uint64(r.age))
		out = be.AppendUint64(be.AppendUint32(out, uint32(len(r.head)+len(r.piece))), uint64(r.timeLeft))
		out = be.AppendUint32(be.AppendUint32(out, uint32(r.before)), uint32(r.after))
		out = append(append(out, r.head...), r.piece...)
	}
	return out
}

// decodeBatch returns records that share the frame's bytes.
func decodeBatch(frame []byte) (b batch, ok bool) {
	if len(frame) < tokensBytes+8 {
		return b, false
	}
	b = batch{returned: ^be.Uint64(frame), fresh: be.Uint64(frame[8:]), channel: be.Uint64(frame[tokensBytes:])}
	for rest := frame[tokensBytes+8:]; len(rest) > 0; {
		if len(rest) < batchRecordHeadBytes || len(b.records) == maxRecords {
			return b, false
		}
		r := batchRecord{number: be.Uint64(rest), age: time.Duration(be.Uint64(rest[8:])), timeLeft: time.Duration(be.Uint64(rest[20:]))}
		size, before, after := uint64(be.Uint32(rest[16:])), uint64(be.Uint32(rest[28:])), uint64(be.Uint32(rest[32:]))
		rest = rest[batchRecordHeadBytes:]
		hasValidTimes := (r.age == noAge || r.age.Abs() <= maxTimeLeft) && r.timeLeft >= 0 && r.timeLeft <= maxTimeLeft
		if !hasValidTimes || size > uint64(len(rest)) || before+size+after > maxEnvelopeBytes {
			return b, false
		}
		r.before, r.after, r.piece, rest = int(before), int(after), rest[:size], rest[size:]
		b.records = append(b.records, r)
	}
	return b, true
}

type confirmation struct {
	returned, fresh uint64
	verdicts        []byte
	answer          *envelope // only if the batch has invited one
}

func (c confirmation) appendTo(out []byte) []byte {
	out = append(be.AppendUint64(be.AppendUint64(out, c.returned), c.fresh), c.verdicts...)
	if c.answer != nil {
		out = c.answer.appendTo(out)
	}
	return out
}

// decodeConfirmation returns a result that shares no bytes with the frame.
func decodeConfirmation(frame []byte) (c confirmation, ok bool) {
	if len(frame) < tokensBytes {
		return c, false
	}
	c = confirmation{returned: be.Uint64(frame), fresh: be.Uint64(frame[8:])}
	verdicts := frame[tokensBytes:]
	if invitesAnswer(c.returned) && len(verdicts) > 1 {
		answer, ok := decodeEnvelope(verdicts[1:])
		if !ok || !answer.isAnswer() {
			return c, false
		}
		verdicts, c.answer = verdicts[:1], &answer
	}
	c.verdicts = bytes.Clone(verdicts)
	return c, true
}
