// See "The envelope" in docs/internals/topics.md.

package cluster

import (
	"bytes"
	"encoding/binary"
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

const prefaceTopic = "$to"

var be = binary.BigEndian

type envelope struct {
	kind               byte
	topic, key, sender string
	number             uint64
	payload            []byte

	arrival // is not on the wire
}

// arrival is how an envelope has reached us.
type arrival struct {
	way way
	// Only a record has these times, and each may be zero.
	deadline     time.Time // of a request's caller
	firstSent    time.Time // the earliest time at which a repeated request can have been sent
	mayWaitUntil time.Time // for a free handler
}

type way int

const (
	// It has come on a stream of its own, or in a packet that has other messages, too.
	throughMemberlist way = iota
	inPacket
	inRecord
)

func (e *envelope) isRequest() bool { return e.kind == kindRequest || e.kind == kindStreamRequest }
func (e *envelope) isAnswer() bool  { return e.kind == kindReply || e.kind == kindFailure }
func (e *envelope) isOfTable() bool { return strings.HasPrefix(e.topic, tablePrefix) }

// addressee returns the name in a preface, which precedes another envelope in its packet.
func (e *envelope) addressee() (name string, isPreface bool) {
	const timeLeftBytes = 8
	// An application may use the topic, but the numbers of its requests are random.
	if e.kind != kindReply || e.topic != prefaceTopic || e.number >= 1<<16 || len(e.payload) < timeLeftBytes {
		return "", false
	}
	return string(e.payload[timeLeftBytes:]), true
}

func (e envelope) encode() []byte { return e.appendTo(nil) }

func (e envelope) appendTo(out []byte) []byte { return append(e.appendHead(out), e.payload...) }

// appendHead appends all but the payload.
func (e *envelope) appendHead(out []byte) []byte {
	out = append(append(out, magic...), envelopeVersion, e.kind, byte(len(e.topic)), byte(len(e.key)))
	out = be.AppendUint16(out, uint16(len(e.sender)))
	out = be.AppendUint64(out, e.number)
	return append(append(append(out, e.topic...), e.key...), e.sender...)
}

// decodeEnvelope returns a result that shares no bytes with the message.
func decodeEnvelope(message []byte) (e envelope, ok bool) {
	e, ok = viewEnvelope(message)
	e.payload = bytes.Clone(e.payload)
	return e, ok
}

// viewEnvelope leaves the payload in the message.
func viewEnvelope(message []byte) (e envelope, ok bool) {
	if len(message) < envelopeHeadBytes || string(message[:len(magic)]) != magic || message[4] != envelopeVersion {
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
	e.payload = rest[topic+key+sender:]
	return e, true
}
