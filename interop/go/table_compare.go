package cluster

import (
	"errors"
	"slices"
	"time"
)

const (
	firstCompares  = 16 // to unknown members
	maxCompares    = 128
	maxDigests     = 128
	mapsPerDigest  = 8
	maxSilentPause = 5 * time.Minute
)

// compareHistory says what has become of our compares with one member.
type compareHistory struct {
	isOpen               bool
	isSilent             bool   // one has had no answer for a ProbeTimeout, and none has had one since
	answeredAt, failedAt uint64 // when the latest compare with that result left, on Table.clock
	gaveUpAt             uint64 // when the latest failed compare ended

	pause       time.Duration // doubles with each failure in a row
	pausedUntil time.Time     // only a sync asks a non-holder before this
	retryAt     time.Time     // no sync repeats its failed compare before this
}

func (h *compareHistory) hasEverFailed() bool { return h.failedAt != 0 }

// askUnknown sends compares to some of these unknown members: 16 at a time, and more while members
// are silent.
func (t *Table) askUnknown(candidates []*peer) {
	room := firstCompares
	for _, p := range t.members {
		if p.compares.isSilent {
			room++
		} else if p.compares.isOpen && p.standing == unknown {
			room--
		}
	}
	var first, repeated []*peer
	for _, p := range candidates {
		if p.compares.hasEverFailed() {
			repeated = append(repeated, p)
		} else {
			first = append(first, p)
		}
	}
	t.startCompares(first, room, persistently[:2])
	t.startCompares(repeated, room-len(first), persistently) // perhaps only streams reach them
}

// startCompares sends a compare to at most count of the candidates.
func (t *Table) startCompares(candidates []*peer, count int, routes []route) {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(p *peer) bool { return p.compares.isOpen })
	count = min(count, len(candidates), maxCompares-t.compares)
	if count <= 0 {
		return
	}
	replicas := len(t.peers((*peer).isShown))
	digests := t.digests(min(maxDigests, 1+replicas/mapsPerDigest))
	request := tablePayload{typ: typeCompare, digests: digests, sections: []section{t.self.head()}}
	for _, p := range candidates[:count] {
		p.compares.isOpen = true
		t.compares++
		sent := sentCompare{at: t.now(), time: time.Now(), epoch: p.epoch, standing: p.standing}
		go func() {
			silence := time.AfterFunc(t.node.config.ProbeTimeout, func() { t.onEvent(p.noteSilence) })
			answer, _, err := t.ask(p.name, request, routes, t.answerTimeout())
			if !errors.Is(err, ErrNoHandler) {
				t.pauseAfter(err)
			}
			silence.Stop()
			t.onEvent(func() { t.finishCompare(p, sent, answer, err) })
		}()
	}
}

// sentCompare says when a compare left, and what we then knew about its receiver.
type sentCompare struct {
	at, epoch uint64
	time      time.Time
	standing  standing
}

func (p *peer) noteSilence() {
	p.compares.isSilent = true
	if p.standing == unknown && p.inquiry == noInquiry {
		p.inquiry = inquiryDue
	}
}

func (t *Table) finishCompare(p *peer, sent sentCompare, answer tablePayload, err error) {
	history := &p.compares
	history.isOpen = false
	t.compares--
	switch {
	case !t.isMember(p):
	case err == nil:
		history.answeredAt, history.isSilent, history.pause = sent.at, false, 0
		t.receive(origin{sender: p}, answer.sections)
		if answer.typ == typeSettledAnswer {
			t.noteSettledAnswer(sent)
			// A holder that we knew already cannot speak for another cluster.
			t.search.isActive = t.search.isActive && sent.standing == holder
		}
	case errors.Is(err, ErrNoHandler):
		t.noteRefusal(p, sent.epoch, sent.at)
	default:
		history.failedAt, history.gaveUpAt = sent.at, t.now()
		history.retryAt = time.Now().Add(min(history.pause, t.answerTimeout()))
		history.pause = min(max(2*history.pause, t.node.config.ProbeInterval), maxSilentPause)
		history.pausedUntil = time.Now().Add(history.pause)
	}
}
