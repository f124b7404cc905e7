package cluster

import (
	"cmp"
	"slices"

	"github.com/google/btree"
)

const (
	minTombstoneBytes = 4 << 10
	maxFormerEpochs   = 8
	treeDegree        = 16
)

// contents is one writer's map, or a replica of it.
type contents struct {
	records                       map[string]record
	byVersion                     *btree.BTreeG[versionedKey] // so that a delta needs no scan
	floor                         uint64
	entries, size, tombstoneBytes int
}

type versionedKey struct {
	version uint64
	key     string
}

// isOlder also compares the keys, because a faulty writer may use a version twice.
func (a versionedKey) isOlder(b versionedKey) bool {
	return a.version < b.version || (a.version == b.version && a.key < b.key)
}

func newContents(floor uint64, records []record) *contents {
	c := &contents{records: make(map[string]record, len(records)), floor: floor}
	c.byVersion = btree.NewG(treeDegree, versionedKey.isOlder)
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
	if old.version != 0 {
		c.byVersion.Delete(versionedKey{old.version, old.key})
	}
	c.byVersion.ReplaceOrInsert(versionedKey{r.version, r.key})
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
		c.byVersion.Delete(versionedKey{r.version, r.key})
		c.floor = max(c.floor, r.version)
	}
}

// after returns the records above that version.
func (c *contents) after(version uint64) (records []record) {
	c.byVersion.AscendGreaterOrEqual(versionedKey{version: version + 1}, func(v versionedKey) bool {
		records = append(records, c.records[v.key])
		return true
	})
	return records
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
	name           string
	epoch, version uint64
	formerEpochs   []uint64
	contents       *contents // nil without a replica; otherwise at that epoch and version
	isHidden       bool
	isTooLarge     bool
}

func (w *writer) isShown() bool              { return w.contents != nil && !w.isHidden }
func (w *writer) isFormer(epoch uint64) bool { return slices.Contains(w.formerEpochs, epoch) }
func (w *writer) hasEnded() bool             { return w.isFormer(w.epoch) }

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

func (w *writer) retireEpoch() {
	if !w.hasEnded() {
		w.formerEpochs = append(w.formerEpochs, w.epoch)
		w.formerEpochs = w.formerEpochs[max(0, len(w.formerEpochs)-maxFormerEpochs):]
	}
}

// head returns the map's head, or the section that says that its epoch has ended.
func (w *writer) head() section {
	s := section{kind: sectionHead, epoch: w.epoch, version: w.version, size: w.size(), writer: w.name}
	if w.hasEnded() {
		s.kind = sectionEnded
	}
	return s
}

// since returns what a replica at that version of this epoch lacks.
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
	s.records = w.contents.after(version)
	slices.SortFunc(s.records, func(a, b record) int { return cmp.Compare(a.key, b.key) })
	return s
}
