package cluster

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	firstSearchWidth = 16
	maxCompares      = 128
	maxDigests       = 128
	mapsPerDigest    = 8
	maxSilentPause   = 5 * time.Minute
	maxNewsPackets   = 16 // per round and receiver; comparing repairs what is left out
)

// search is the state of the search for other holders.
type search struct {
	isActive  bool
	isSettled bool // it is over, and so are the pulls that it led to
	members   int  // when it began, or the fewest since
	silent    int
	endedAt   uint64
}

// run starts all requests and sends all news, until the node shuts down.
func (t *Table) run() {
	config := &t.node.config
	ticker := time.NewTicker(config.ProbeInterval)
	defer ticker.Stop()
	var newsPause <-chan time.Time
	for {
		var receivers []string
		var packets [][]byte
		t.mu.Lock()
		t.step()
		if newsPause == nil && len(t.news)+len(t.repeats) > 0 {
			receivers, packets = t.newsReceivers(), t.takeNews()
			newsPause = time.After(config.GossipInterval / 4)
		}
		t.mu.Unlock()
		for _, receiver := range receivers {
			for _, packet := range packets {
				// News may be lost.
				_ = t.node.send(t.node.ctx, receiver, envelope{kind: kindMessage, topic: t.topic, payload: packet}, false)
			}
		}
		select {
		case <-t.node.ctx.Done():
			return
		case <-t.wake:
		case <-newsPause:
			newsPause = nil
		case <-ticker.C:
			t.onEvent(t.tick)
		}
	}
}

// onEvent changes the table's state, and has run act on it.
func (t *Table) onEvent(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.wake.raise()
}

func (t *Table) now() uint64 {
	t.clock++
	return t.clock
}

// patience is the time after which a member counts as silent.
func (t *Table) patience() time.Duration { return 3 * t.node.config.ProbeTimeout }

// peers returns the other members that match, in random order.
func (t *Table) peers(match func(*peer) bool) (peers []*peer) {
	for _, p := range t.members {
		if p != t.self && match(p) {
			peers = append(peers, p)
		}
	}
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	return peers
}

func (t *Table) holders() []*peer { return t.peers(func(p *peer) bool { return p.isHolder }) }

func (p *peer) isUnknown() bool { return !p.isHolder && !p.hasRefused }

func (t *Table) step() {
	if t.search.isActive {
		left := t.peers(func(p *peer) bool { return p.isUnknown() && !p.wasSearched })
		t.startCompares(left, firstSearchWidth+t.search.silent-t.compares, persistently[:2])
		if len(left) == 0 {
			t.endSearch()
		}
	}
	if t.syncs > 0 {
		isDue := func(p *peer) bool { return p.isHolder && min(p.comparedAt, t.answeredAt) < t.syncedAt }
		t.startCompares(t.peers(isDue), maxCompares, persistently)
	}
	t.startPulls()
	if !t.search.isActive && !t.search.isSettled {
		t.search.isSettled = t.hasPulledUpTo(t.search.endedAt)
	}
	t.stepped.Broadcast()
}

func (t *Table) endSearch() { t.search.isActive, t.search.endedAt = false, t.now() }

func (t *Table) tick() {
	holders := t.holders()
	t.startCompares(holders, 1, persistently)
	if !t.search.isActive && rand.N(len(holders)+1) == 0 {
		isDue := func(p *peer) bool { return p.isUnknown() && !time.Now().Before(p.pausedUntil) }
		t.startCompares(t.peers(isDue), 1, persistently[:1])
	}
	for _, p := range t.departed {
		if p.contents != nil && time.Since(p.goneAt) >= t.limits.Retention {
			t.replace(p, nil)
		}
	}
}

func (t *Table) hasComparedSince(moment uint64) bool {
	for _, p := range t.members {
		if p.isReturning() || (p.isHolder && min(p.comparedAt, t.answeredAt) < moment) {
			return false
		}
	}
	return !t.search.isActive
}

// startCompares sends a compare to at most count of the candidates.
func (t *Table) startCompares(candidates []*peer, count int, routes []route) {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(p *peer) bool { return p.isComparing })
	count = min(count, len(candidates), maxCompares-t.compares)
	if count <= 0 {
		return
	}
	replicas := len(t.peers((*peer).isShown))
	digests := t.digests(min(maxDigests, 1+replicas/mapsPerDigest))
	request := tablePayload{typ: typeCompare, digests: digests, sections: []section{t.self.head()}}
	for _, p := range candidates[:count] {
		p.isComparing = true
		t.compares++
		run, sentAt := p.run, t.now()
		go func() {
			answer, _, err := t.ask(p.name, request, routes, t.patience())
			if !errors.Is(err, ErrNoHandler) {
				t.pauseAfter(err)
			}
			t.onEvent(func() { t.finishCompare(p, run, sentAt, answer, err) })
		}()
	}
}

func (t *Table) finishCompare(p *peer, run, sentAt uint64, answer tablePayload, err error) {
	p.isComparing, p.wasSearched, p.comparedAt = false, true, sentAt
	t.compares--
	switch {
	case !t.isMember(p):
	case err == nil:
		t.answeredAt = max(t.answeredAt, sentAt)
		t.receive(origin{sender: p}, answer.sections)
		if answer.typ == typeSettledAnswer && t.search.isActive {
			t.endSearch()
		}
	case errors.Is(err, ErrNoHandler):
		t.noteRefusal(p, run, sentAt)
	default:
		t.search.silent = min(t.search.silent+1, maxCompares)
		p.pause = min(max(2*p.pause, t.node.config.ProbeInterval), maxSilentPause)
		p.pausedUntil = time.Now().Add(p.pause)
	}
}

// announce queues news of what has happened to a map after that version.
func (t *Table) announce(p *peer, version uint64) {
	if queued, ok := t.news[p]; !ok || version < queued {
		t.news[p] = version
		t.wake.raise()
	}
}

// newsReceivers returns the next holder in the order of names, and two random ones.
func (t *Table) newsReceivers() (names []string) {
	for _, p := range t.holders() {
		names = append(names, p.name)
	}
	if len(names) <= 3 {
		return names
	}
	sorted := slices.Sorted(slices.Values(names))
	i, _ := slices.BinarySearch(sorted, t.self.name)
	next := sorted[i%len(sorted)]
	return append(slices.DeleteFunc(names, func(name string) bool { return name == next })[:2], next)
}

// takeNews returns the packets of one round: the new changes, and those of the last round again.
func (t *Table) takeNews() (packets [][]byte) {
	round := maps.Clone(t.news)
	for p, version := range t.repeats {
		if newer, ok := round[p]; !ok || version < newer {
			round[p] = version
		}
	}
	t.news, t.repeats = map[*peer]uint64{}, t.news
	room := t.node.packetRoom(t.topic)
	for p, version := range round {
		s := p.head()
		if !t.isMember(p) || !(p.isShown() || p.hasEnded()) || payloadHeadBytes+s.bytes() > room {
			continue
		}
		if p.isShown() {
			if changes := p.since(version); payloadHeadBytes+changes.bytes() <= room {
				s = changes
			}
		}
		if len(packets) == 0 || len(packets[len(packets)-1])+s.bytes() > room {
			if len(packets) == maxNewsPackets {
				break
			}
			packets = append(packets, tablePayload{typ: typeNews}.encode())
		}
		packets[len(packets)-1] = s.appendTo(packets[len(packets)-1])
	}
	return packets
}
