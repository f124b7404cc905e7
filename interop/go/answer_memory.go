// The requests that may come a second time. See "Repeated requests" in docs/internals/topics.md.

package cluster

import (
	"bytes"
	"sync"
	"time"
)

const (
	answerMemoryTime     = 15 * time.Second
	maxAnswerMemoryBytes = 16 << 20
	servedOverheadBytes  = 256
)

// served is a request that has arrived. The memory's mutex guards all but its id.
type served struct {
	id           callID
	isRemembered bool
	// We have confirmed a copy, so the caller sends no more, and the answer must not get lost.
	wasInRecord bool
	deadline    time.Time // zero unless the caller has told it
	verdict     byte
	endedAt     time.Time
	answer      *envelope // if it has gone in a packet, and has not been sent again
	bytes       int
}

type answerMemory struct {
	mu       sync.Mutex // is held with no other lock of the node, except a channel's
	requests map[callID]*served
	ended    []*served // oldest first
	bytes    int       // of the ended
	// Each request that has arrived after this time is remembered. An earlier process of this node
	// may have handled those before its start.
	forgottenUntil time.Time
	isLeaving      bool
	isTimerSet     bool
}

// begin returns nil if the request is not new. It then also returns the verdict, and the answer to
// send once more, if any.
func (m *answerMemory) begin(e envelope) (s *served, verdict byte, again *envelope) {
	s = &served{id: callID{e.sender, e.topic, e.number}, wasInRecord: e.way == inRecord, deadline: e.deadline}
	isRepeat := !e.firstSent.IsZero()
	if s.wasInRecord && !isRepeat {
		return s, verdictAccepted, nil // its channel keeps it from coming again
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if known := m.requests[s.id]; known != nil {
		if s.wasInRecord {
			known.wasInRecord, known.deadline, again, known.answer = true, e.deadline, known.answer, nil
		}
		return nil, known.verdict, again
	}
	if isRepeat && !e.firstSent.After(m.forgottenUntil) {
		return nil, verdictUncertain, nil
	}
	if m.requests == nil {
		m.requests = map[callID]*served{}
	}
	s.isRemembered, m.requests[s.id] = true, s
	return s, verdictAccepted, nil
}

// end takes the verdict, and the answer if that may go in a packet. It returns the caller's
// deadline, and whether the caller cannot ask again.
func (m *answerMemory) end(s *served, verdict byte, answer *envelope) (deadline time.Time, isLastCopy bool) {
	if !s.isRemembered {
		return s.deadline, true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	isLastCopy = s.wasInRecord || m.isLeaving
	s.verdict, s.endedAt, s.bytes = verdict, time.Now(), servedOverheadBytes+len(s.id.member)+len(s.id.topic)
	if answer != nil && !isLastCopy {
		s.answer = &envelope{kind: answer.kind, topic: answer.topic, number: answer.number, payload: bytes.Clone(answer.payload)}
		s.bytes += len(answer.payload)
	}
	m.ended, m.bytes = append(m.ended, s), m.bytes+s.bytes
	m.forget()
	return s.deadline, isLastCopy
}

// forget needs m.mu.
func (m *answerMemory) forget() {
	for len(m.ended) > 0 && (m.bytes > maxAnswerMemoryBytes || time.Since(m.ended[0].endedAt) >= answerMemoryTime) {
		oldest := m.ended[0]
		m.ended[0], m.ended = nil, m.ended[1:]
		m.bytes, m.forgottenUntil = m.bytes-oldest.bytes, oldest.endedAt
		delete(m.requests, oldest.id)
	}
	if len(m.requests) == 0 {
		m.requests, m.ended = nil, nil // releases the memory of a peak
	} else if len(m.ended) > 0 && !m.isTimerSet {
		m.isTimerSet = true
		time.AfterFunc(answerMemoryTime, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.isTimerSet = false
			m.forget()
		})
	}
}

// beginLeave returns the answers that have gone in packets since that time, by their callers.
func (m *answerMemory) beginLeave(since time.Time) map[string][]envelope {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isLeaving = true
	answers := map[string][]envelope{}
	for i := len(m.ended) - 1; i >= 0 && m.ended[i].endedAt.After(since); i-- {
		if s := m.ended[i]; s.answer != nil && !s.answer.isOfTable() {
			answers[s.id.member] = append(answers[s.id.member], *s.answer)
		}
	}
	return answers
}
