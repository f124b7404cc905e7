package cluster

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

const maxNewsPackets = 16 // per round and receiver; comparing repairs what is left out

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
		warning := t.takeWarning()
		var alarm <-chan time.Time
		if !t.alarm.IsZero() {
			alarm = time.After(time.Until(t.alarm))
		}
		if newsPause == nil && len(t.news)+len(t.repeats) > 0 {
			receivers, packets = t.newsReceivers(), t.takeNews()
			newsPause = time.After(config.GossipInterval / 4)
		}
		t.mu.Unlock()
		if warning != "" {
			t.node.logger.Printf("[WARN] cluster: %s", warning)
		}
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
		case <-alarm:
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

// hasPassed reports whether a time has come. If not, it has run take another step by then.
func (t *Table) hasPassed(when time.Time) bool {
	if !time.Now().Before(when) {
		return true
	}
	t.stepBy(when)
	return false
}

func (t *Table) stepBy(when time.Time) {
	if t.alarm.IsZero() || when.Before(t.alarm) {
		t.alarm = when
	}
}

// answerTimeout is the time after which a compare has failed, and a pull turns to other holders.
func (t *Table) answerTimeout() time.Duration { return 3 * t.node.config.ProbeTimeout }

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

func (t *Table) step() {
	t.alarm = time.Time{}
	t.eraseExpired()
	t.expireReturns()
	t.startPulls()
	for s := range t.syncs {
		t.advanceSync(s)
	}
	t.advanceSearch()
	t.startInquiries()
}

func (t *Table) tick() {
	holders := t.withStanding(holder)
	t.startCompares(holders, 1, persistently)
	if rand.N(len(holders)+1) == 0 {
		isDue := func(p *peer) bool {
			isLeftToSearch := t.search.isActive && p.standing == unknown
			return !isLeftToSearch && p.standing != holder && p.standing != refusing && !time.Now().Before(p.compares.pausedUntil)
		}
		t.startCompares(t.peers(isDue), 1, persistently[:1])
	}
	for _, p := range t.departed {
		if p.contents != nil && time.Since(p.goneAt) >= t.limits.Retention {
			t.replace(p, nil)
		}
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
	for _, p := range t.withStanding(holder) {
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
