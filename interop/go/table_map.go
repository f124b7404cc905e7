package cluster

import (
	"cmp"
	"slices"
)

const (
	minTombstoneBytes = 4 << 10
	maxFormerRuns     = 8
)

// contents is one writer's map, or a replica of it.
type contents struct {
	records                       map[string]record
	floor                         uint64
	entries, size, tombstoneBytes int
}

func newContents(floor uint64, records []record) *contents {
	c := &contents{records: make(map[string]record, len(records)), floor: floor}
	for _, r := range records {
		c.put(r)
	}
	c.collect()
	return c
}

func (c *contents) put(r record) (old record) {
	old = c.records[r.key]
	c.count(old, -1)
	c.count(r, +1)
	c.records[r.key] = r
	return old
}

func (c *contents) count(r record, sign int) {
	if r.erased {
		c.tombstoneBytes += sign * r.bytes()
	} else if r.isLive() {
		c.entries += sign
		c.size += sign * r.bytes()
	}
}

// sizeWith returns the size that the map would have with these records, whose keys differ.
func (c *contents) sizeWith(records ...record) int {
	size := c.size
	for _, r := range records {
		size += r.size() - c.records[r.key].size()
	}
	return size
}

// collect drops the oldest tombstones. It frees half of their room, so that it seldom has to scan.
func (c *contents) collect() {
	room := max(minTombstoneBytes, c.size/8)
	if c.tombstoneBytes <= room {
		return
	}
	tombstones := c.filter(func(r record) bool { return r.erased })
	slices.SortFunc(tombstones, func(a, b record) int { return cmp.Compare(a.version, b.version) })
	for _, r := range tombstones {
		if c.tombstoneBytes <= room/2 {
			break
		}
		c.count(r, -1)
		delete(c.records, r.key)
		c.floor = max(c.floor, r.version)
	}
}

func (c *contents) filter(keep func(record) bool) (records []record) {
	for _, r := range c.records {
		if keep(r) {
			records = append(records, r)
		}
	}
	return records
}

// writer is what a holder knows about one member's map.
type writer struct {
	name         string
	run, version uint64
	formerRuns   []uint64
	contents     *contents // nil without a replica; otherwise at that run and version
	isHidden     bool
	isTooLarge   bool
}

func (w *writer) isShown() bool            { return w.contents != nil && !w.isHidden }
func (w *writer) isFormer(run uint64) bool { return slices.Contains(w.formerRuns, run) }
func (w *writer) hasEnded() bool           { return w.isFormer(w.run) }

// shown returns the records that the application sees, and tombstones.
func (w *writer) shown() map[string]record {
	if !w.isShown() {
		return nil
	}
	return w.contents.records
}

func (w *writer) size() int {
	if w.contents == nil {
		return 0
	}
	return w.contents.size
}

func (w *writer) retireRun() {
	if !w.hasEnded() {
		w.formerRuns = append(w.formerRuns, w.run)
		w.formerRuns = w.formerRuns[max(0, len(w.formerRuns)-maxFormerRuns):]
	}
}

// head returns the map's head, or the section that says that its run has ended.
func (w *writer) head() section {
	s := section{kind: sectionHead, run: w.run, version: w.version, size: w.size(), writer: w.name}
	if w.hasEnded() {
		s.kind = sectionEnded
	}
	return s
}

// since returns what a replica at that version of this run lacks.
func (w *writer) since(version uint64) section {
	s := w.head()
	switch {
	case version == 0 || version < w.contents.floor:
		s.kind, s.base, version = sectionSnapshot, w.contents.floor, 0
	case version < w.version:
		s.kind, s.base = sectionDelta, version
	default:
		return s
	}
	s.records = w.contents.filter(func(r record) bool { return r.version > version })
	slices.SortFunc(s.records, func(a, b record) int { return cmp.Compare(a.key, b.key) })
	return s
}
