package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

const (
	maxPulls     = 32
	maxPullHeads = 1024
	// A pull whose answer is likely to be larger is sent only once.
	maxRepeatedBytes = 128 << 10
)

// want is the wish to pull one writer's map.
type want struct {
	source            *peer
	epoch, version    uint64 // what a section has shown; epoch is 0 if only a confirmation is wanted
	since             uint64
	isNews            bool
	size              int    // of the whole map
	queuedAt          uint64 // its place among those that wait for the link, on Table.clock
	namedEpoch        uint64 // by the pull
	isEpochFromWriter bool   // the writer itself has named epoch
}

func (w *want) isMet(p *peer) bool {
	if w.epoch == 0 || (p.isFormer(w.epoch) && w.source != p) {
		return true
	}
	return w.epoch == p.epoch && w.version <= p.version && (p.contents != nil || p.isTooLarge)
}

// addWant merges a wish into the one that waits already.
func (p *peer) addWant(w want) {
	if old := p.want; old != nil {
		w.since, w.isNews = min(w.since, old.since), w.isNews || old.isNews
		w.queuedAt = min(w.queuedAt, old.queuedAt)
		w.isEpochFromWriter = w.isEpochFromWriter || (old.isEpochFromWriter && old.epoch == w.epoch)
		// Epochs have no order. A holder that was cut off may still name one that has ended.
		if old.isEpochFromWriter && !w.isEpochFromWriter && w.epoch != 0 {
			old.since, old.isNews = w.since, w.isNews
			return
		}
		if old.epoch == w.epoch && old.version > w.version {
			w.version, w.size = old.version, old.size
		}
	}
	p.want = &w
}

func (t *Table) wantSection(from origin, p *peer, s section) {
	w := want{source: from.sender, epoch: s.epoch, version: s.version, since: t.now(), isNews: from.isNews}
	w.size, w.queuedAt = s.size, w.since
	w.isEpochFromWriter = from.sender == p
	if pulled := from.pulled[p]; pulled != nil {
		w.since, w.isNews = pulled.since, pulled.isNews
	}
	if from.pulled != nil && !from.isCut {
		if from.sender == p {
			return
		}
		w.source = p
	}
	p.addWant(w)
}

// isWantedBy reports whether a pull of the member's map was due at that moment, and is not done.
func (p *peer) isWantedBy(moment uint64) bool {
	return (p.want != nil && p.want.since <= moment) || (p.fetching != nil && p.fetching.since <= moment)
}

// noteFailedPull records that a pull has stalled or failed, and that we still lack what it wanted.
func (t *Table) noteFailedPull(p *peer, w *want) {
	p.failedPulls++
	for s := range t.syncs {
		if s.stage == comparing || w.since <= s.comparedAt {
			s.mustRepeat = true
		}
	}
}

// pull is one request for maps.
type pull struct {
	wants      map[*peer]*want // by writer
	bulkBytes  int             // see pacing
	hasStalled bool            // its maps are asked elsewhere, but its answer still counts
}

// duePulls returns the writers whose maps wait for a pull. The one that has waited longest is
// first, so that no busy writer starves another.
func (t *Table) duePulls() (due []*peer) {
	for _, p := range t.members {
		if p.want != nil && p.want.isMet(p) {
			p.want = nil
		}
		if p.fetching == nil && (p.want != nil || p.mustConfirm) {
			due = append(due, p)
		}
	}
	place := func(p *peer) uint64 { return cmp.Or(p.want, &want{}).queuedAt }
	slices.SortFunc(due, func(a, b *peer) int { return cmp.Compare(place(a), place(b)) })
	return due
}

func (t *Table) startPulls() {
	batches := map[*peer]*pull{} // by source
	awaitedBytes, _ := t.pacing.bulkBytes()
	for _, p := range t.duePulls() {
		w := p.want
		if w == nil {
			w = &want{source: p, since: t.now()}
		}
		bulkBytes := t.bulkBytesOf(p, w)
		if bulkBytes > 0 && awaitedBytes >= cutBytes {
			continue
		}
		if (p.mustConfirm && !p.isPulling) || !t.isMember(w.source) {
			w.source = p
		}
		if batches[w.source] == nil && !w.source.isPulling && t.pulls+len(batches) < maxPulls {
			batches[w.source] = &pull{wants: map[*peer]*want{}}
			t.pacing.open[batches[w.source]] = struct{}{}
		}
		if batch := batches[w.source]; batch != nil && len(batch.wants) < maxPullHeads {
			batch.wants[p], p.fetching, p.want = w, w, nil
			p.mustConfirm = p.mustConfirm && w.source != p
			batch.bulkBytes += bulkBytes
			awaitedBytes += bulkBytes
		}
	}
	for source, batch := range batches {
		t.startPull(source, batch)
	}
}

func (t *Table) startPull(source *peer, batch *pull) {
	request, routes, wants := tablePayload{typ: typePull}, persistently, batch.wants
	for p, w := range wants {
		head := section{kind: sectionHead, epoch: p.epoch, writer: p.name}
		if p.contents != nil {
			head.version = p.version
		}
		if w.growth(p) > t.node.packetBytes || batch.bulkBytes > maxRepeatedBytes {
			routes = []route{byStream} // a repeat would be costly, and the answer needs TCP anyway
		}
		w.namedEpoch = p.epoch
		request.sections = append(request.sections, head)
	}
	source.isPulling = true
	t.pulls++
	epoch, sentAt := source.epoch, t.now()
	began, stallsAfter := time.Now(), t.answerTimeout()+min(t.pacing.transferTime(batch), t.node.config.TCPTimeout)
	go func() {
		// A large answer may only be slow, so the pull stays open when its maps are asked elsewhere.
		stall := time.AfterFunc(stallsAfter, func() {
			t.onEvent(func() {
				t.pacing.noteStall(batch)
				t.redirect(source, wants)
			})
		})
		answer, isCut, err := t.ask(source.name, request, routes, stallsAfter+t.node.config.TCPTimeout)
		stall.Stop()
		t.onEvent(func() {
			delete(t.pacing.open, batch)
			if err == nil && t.isMember(source) {
				t.pacing.noteAnswer(batch, time.Since(began))
				t.finishPull(origin{sender: source, pulled: wants, isCut: isCut}, answer.sections)
				return
			}
			t.redirect(source, wants)
			if errors.Is(err, ErrNoHandler) && t.isMember(source) {
				t.noteRefusal(source, epoch, sentAt)
			}
		})
		t.pauseAfter(err)
		t.onEvent(func() {
			source.isPulling = false
			t.pulls--
		})
	}()
}

// finishPull applies an answer, and turns to the writers for what its sender could not give.
func (t *Table) finishPull(from origin, sections []section) {
	t.receive(from, sections)
	for p, w := range from.pulled {
		if p.fetching != w {
			continue
		}
		p.fetching = nil
		switch {
		case w.isMet(p):
		case from.isCut && p.want != nil:
			p.addWant(w.from(p.want.source))
		case from.sender != p:
			p.addWant(w.from(p))
		case p.isShown() && p.epoch != w.epoch:
			p.failedPulls = 0 // the writer has another epoch, so we lack nothing
		default:
			t.noteFailedPull(p, w)
		}
	}
}

func (w want) from(source *peer) want {
	w.source = source
	return w
}

// redirect hands the maps of a pull that has stalled or failed to another holder, if there is one.
func (t *Table) redirect(source *peer, wants map[*peer]*want) {
	others := t.peers(func(p *peer) bool { return p.standing == holder && p != source && !p.isPulling })
	for p, w := range wants {
		if p.fetching != w {
			continue
		}
		p.fetching = nil
		if w.isMet(p) {
			continue
		}
		t.noteFailedPull(p, w)
		if len(others) > 0 {
			p.addWant(w.from(others[0]))
		} else {
			p.addWant(w.from(p))
		}
		p.want.queuedAt = t.now() // last, because the answer may yet come
	}
}

type route bool

const byPacket, byStream route = false, true

var persistently = []route{byPacket, byPacket, byStream, byPacket, byPacket}

// ask sends a request on each route in turn, with pauses that double, until one is answered. This
// replaces the repeats that connections give. Compares and pulls may safely be handled twice.
func (t *Table) ask(member string, request tablePayload, routes []route, timeout time.Duration) (answer tablePayload, isCut bool, err error) {
	ctx, cancel := context.WithTimeout(t.node.ctx, timeout)
	defer cancel()
	type result struct {
		reply []byte
		err   error
	}
	results, payload := make(chan result, len(routes)), request.encode()
	for i, route := range routes {
		defer startAfter(t.node.config.ProbeTimeout*2/5*(1<<i-1), func() {
			reply, err := t.node.request(ctx, member, t.topic, payload, route == byStream)
			results <- result{reply, err}
		})()
	}
	for range routes {
		select {
		case <-ctx.Done():
			return answer, false, ctx.Err()
		case r := <-results:
			if err = r.err; err == nil {
				answer, err = t.node.decode(r.reply, typeAnswer, typeSettledAnswer)
				return answer, len(r.reply) >= cutBytes, err
			}
			if errors.Is(err, ErrNoHandler) || errors.Is(err, ErrNoMember) {
				return answer, false, err
			}
		}
	}
	return answer, false, err
}

// startAfter runs f in a goroutine after the delay, unless it is stopped. It sets no timer without
// a delay: under synctest, such timers run concurrently on one context of the race detector.
func startAfter(delay time.Duration, f func()) (stop func() bool) {
	if delay > 0 {
		return time.AfterFunc(delay, f).Stop
	}
	go f()
	return func() bool { return false }
}

// pauseAfter keeps a request that fails at once from being repeated in a tight loop.
func (t *Table) pauseAfter(err error) {
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		select {
		case <-t.node.ctx.Done():
		case <-time.After(t.node.config.ProbeTimeout):
		}
	}
}
