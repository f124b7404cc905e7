package cluster

import "time"

const (
	usualTimePerByte   = time.Microsecond // 8 Mbit/s
	longestTimePerByte = 16 * time.Microsecond
)

// pacing spreads out the pulls of bulk, which are answers too large for a packet. They share our
// link, so we await about a megabyte at a time: if all came at once, all would be late, and be
// fetched again. Its counterpart is src/tables/pulls.cpp.
type pacing struct {
	open map[*pull]struct{}
	// memberlist cuts an incoming stream off after TCPTimeout, so answers must not pile up on a slow
	// link. After a stall, pulls therefore get the longest time, until an answer is quick again.
	timePerByte  time.Duration
	lastProgress time.Time // when bulk has last arrived for a map that we did not show
}

// bulkBytes returns how much we await, and how much may still come from pulls that have stalled.
func (p *pacing) bulkBytes() (awaited, stalled int) {
	for open := range p.open {
		if open.hasStalled {
			stalled += open.bulkBytes
		} else {
			awaited += open.bulkBytes
		}
	}
	return awaited, stalled
}

// transferTime returns how long the link may take for the answer to an open pull.
func (p *pacing) transferTime(of *pull) time.Duration {
	if of.bulkBytes == 0 {
		return 0
	}
	awaited, stalled := p.bulkBytes()
	return time.Duration(awaited+stalled) * p.timePerByte
}

func (p *pacing) noteStall(of *pull) {
	of.hasStalled = true
	if of.bulkBytes > 0 {
		p.timePerByte = longestTimePerByte
	}
}

// noteAnswer comes before the answer is applied.
func (p *pacing) noteAnswer(to *pull, took time.Duration) {
	if to.bulkBytes == 0 {
		return
	}
	for writer := range to.wants {
		if !writer.isShown() {
			p.lastProgress = time.Now()
		}
	}
	if took <= time.Duration(to.bulkBytes)*usualTimePerByte {
		p.timePerByte = usualTimePerByte
	}
}

// bulkBytesOf returns 0 for a change that fits a packet, which never waits for large ones.
func (t *Table) bulkBytesOf(p *peer, w *want) int {
	if bytes := w.missingBytes(p); bytes > t.node.packetBytes {
		return bytes
	}
	return 0
}

// growth is the least that the answer will have.
func (w *want) growth(p *peer) int {
	if w.epoch != p.epoch {
		return w.size
	}
	return w.size - p.size()
}

// missingBytes estimates the answer, taking each change for an entry of the average size.
func (w *want) missingBytes(p *peer) int {
	changes := w.version - min(w.version, p.version)
	if p.contents == nil || w.epoch != p.epoch || changes >= uint64(p.contents.entries) {
		return w.size
	}
	return max(w.growth(p), int(changes)*(p.size()/p.contents.entries))
}
