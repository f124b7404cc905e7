package cluster

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// Limits bound a table. A field that is 0 has its default. An entry takes the bytes of its key and
// its value, and 14 more.
type Limits struct {
	ValueBytes int           // of an own value; 64 KiB
	OwnEntries int           // 10,000
	OwnBytes   int           // of all own entries; 8 MiB, and at most 16 MiB
	TableBytes int           // of all members' entries, where hidden ones give way; 256 MiB
	Retention  time.Duration // of a failed member's hidden entries; 10 minutes
}

func (l *Limits) complete() error {
	if min(l.ValueBytes, l.OwnEntries, l.OwnBytes, l.TableBytes) < 0 || l.Retention < 0 || l.OwnBytes > maxMapBytes {
		return fmt.Errorf("%w: no limit may be negative, and OwnBytes is at most %d", ErrInvalid, maxMapBytes)
	}
	l.ValueBytes = cmp.Or(l.ValueBytes, 64<<10)
	l.OwnEntries = cmp.Or(l.OwnEntries, 10_000)
	l.OwnBytes = cmp.Or(l.OwnBytes, 8<<20)
	l.TableBytes = cmp.Or(l.TableBytes, 256<<20)
	l.Retention = cmp.Or(l.Retention, 10*time.Minute)
	return nil
}

// Entry is the value that one member has set for a key. Keys and values may hold any bytes.
type Entry struct{ Member, Key, Value string }

func compareEntries(a, b Entry) int {
	return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(a.Key, b.Key))
}

// Change says that an entry has appeared, has another value, or is gone.
type Change struct {
	Entry
	Erased bool // also if the member has failed, left or restarted; Value is then empty
}

// Table is replicated among the members that have opened it, its holders. Each writes only its own
// entries and reads those of all. A failed member's entries are hidden, and return with it.
type Table struct {
	node   *Node
	topic  string
	limits Limits
	wake   signal

	// mu guards the fields below, and is never held during I/O. Unexported methods need it, except
	// for run, ask, inquire, pauseAfter, and the inputs, whose names begin with "on".
	mu       sync.Mutex
	self     *peer
	members  map[string]*peer // including self
	departed []*peer          // oldest first
	size     int
	watchers map[*watcher]struct{}
	expiries expiries
	pacing   pacing

	syncs        map[*tableSync]struct{} // including ownSync
	ownSync      *tableSync              // begun by the table itself; nil once it is caught up
	isJoining    bool                    // see Node.joins
	hasMetMember bool
	hasWarned    bool // that the table cannot catch up, and it has not recovered since
	search       search

	clock                      uint64           // orders compares, wants and syncs
	settledAt                  uint64           // when the latest compare with a settled answer left
	alarm                      time.Time        // of the next step without an event, or zero
	compares, inquiries, pulls int              // how many are open
	news, repeats              map[*peer]uint64 // the version after which the changes begin
}

// Table opens the table with this name, or returns it if it is open. It stays open until the node
// shuts down. It fails with [ErrInvalid] or [ErrShutdown].
func (n *Node) Table(name string) (*Table, error) {
	if err := checkLength("a table's name", name, maxTableNameBytes); err != nil {
		return nil, err
	}
	if c := &n.config; min(c.ProbeInterval, c.ProbeTimeout, c.GossipInterval, c.TCPTimeout) <= 0 {
		return nil, fmt.Errorf("%w: tables need ProbeInterval, ProbeTimeout, GossipInterval and TCPTimeout", ErrInvalid)
	}
	if err := n.checkUsable(); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if t := n.tables[tablePrefix+name]; t != nil {
		return t, nil
	}
	t := newTable(n, name)
	for member := range n.members {
		t.onJoin(member)
	}
	if !t.hasMetMember {
		t.onEvent(t.step) // so that a node on its own is caught up at once
	}
	n.tables[t.topic] = t
	go t.run()
	return t, nil
}

func newTable(n *Node, name string) *Table {
	self := &peer{writer: writer{name: n.config.Name, epoch: max(1, rand.Uint64()), contents: newContents(0, nil)}}
	t := &Table{
		node: n, topic: tablePrefix + name, limits: n.options.Limits, wake: make(signal, 1),
		self: self, members: map[string]*peer{self.name: self},
		watchers: map[*watcher]struct{}{}, news: map[*peer]uint64{},
		syncs: map[*tableSync]struct{}{}, isJoining: n.joins > 0,
		expiries: newExpiries(), pacing: pacing{open: map[*pull]struct{}{}, timePerByte: usualTimePerByte},
	}
	t.beginCatchingUp()
	return t
}

func (t *Table) name() string { return strings.TrimPrefix(t.topic, tablePrefix) }

func (n *Node) tableOf(topic string) *Table {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.tables[topic]
}

// Set sets this node's value for a key of 1 to 1,024 bytes, without waiting for the network. The
// entry has no time to live, even if it had one. Set fails with [ErrInvalid], [ErrLimit] or
// [ErrShutdown], and then changes nothing.
func (t *Table) Set(key, value string) error { return t.onWrite(record{key: key, value: value}) }

// Erase removes this node's entry for a key, if any. It fails with [ErrInvalid] or [ErrShutdown].
func (t *Table) Erase(key string) error { return t.onWrite(record{key: key, erased: true}) }

func (t *Table) onWrite(r record) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.write(r)
}

// write changes our own map, and removes the key's expiry. If it fails, it does neither.
func (t *Table) write(r record) error {
	if err := checkLength("a key", r.key, maxKeyBytes); err != nil {
		return err
	}
	if t.node.ctx.Err() != nil {
		return ErrShutdown
	}
	own := t.self.contents
	r.version = t.self.version + 1
	switch old, size := own.records[r.key], own.sizeWith(r); {
	case looksSame(old, r):
		t.expiries.remove(r.key)
		return nil
	case len(r.value) > t.limits.ValueBytes:
		return fmt.Errorf("%w: ValueBytes is %d", ErrLimit, t.limits.ValueBytes)
	case !old.isLive() && own.entries >= t.limits.OwnEntries:
		return fmt.Errorf("%w: OwnEntries is %d", ErrLimit, t.limits.OwnEntries)
	case size > t.limits.OwnBytes:
		return fmt.Errorf("%w: OwnBytes is %d", ErrLimit, t.limits.OwnBytes)
	case !t.makeRoom(t.self, size):
		return fmt.Errorf("%w: TableBytes is %d", ErrLimit, t.limits.TableBytes)
	}
	t.expiries.remove(r.key)
	t.announce(t.self, t.self.version)
	t.apply(t.self, r.version, r)
	return nil
}

// Snapshot returns all entries at one moment, ordered by member and key.
func (t *Table) Snapshot() []Entry { return t.Entries("") }

// Entries returns each member's entry for a key, ordered by member. The empty key means all keys.
func (t *Table) Entries(key string) []Entry {
	t.mu.Lock()
	entries := t.entries(key)
	t.mu.Unlock()
	slices.SortFunc(entries, compareEntries)
	return entries
}

func (t *Table) entries(key string) (entries []Entry) {
	add := func(p *peer, r record) {
		if r.isLive() {
			entries = append(entries, Entry{p.name, r.key, r.value})
		}
	}
	for _, p := range t.members {
		if key != "" {
			add(p, p.shown()[key])
			continue
		}
		for _, r := range p.shown() {
			add(p, r)
		}
	}
	return entries
}

// Missing returns the members whose entries this node lacks because of [Limits.TableBytes].
func (t *Table) Missing() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.missing()
}

func (t *Table) missing() (names []string) {
	for _, p := range t.peers(func(p *peer) bool { return p.isTooLarge }) {
		names = append(names, p.name)
	}
	slices.Sort(names)
	return names
}

// Watch yields the existing entries for a key, and then their changes, until the context ends or
// the node shuts down. The empty key means all keys. A slow reader delays nobody: it skips the
// values that were replaced meanwhile, and its changes still add up to [Table.Entries].
func (t *Table) Watch(ctx context.Context, key string) iter.Seq[Change] {
	return func(yield func(Change) bool) {
		ctx, cancel := t.node.untilShutdown(ctx)
		defer cancel()
		w := &watcher{key: key, wake: make(signal, 1), pending: map[Entry]transition{}}
		t.mu.Lock()
		t.watchers[w] = struct{}{}
		var changes []Change
		for _, entry := range t.entries(key) {
			changes = append(changes, Change{Entry: entry})
		}
		t.mu.Unlock()
		defer func() {
			t.mu.Lock()
			defer t.mu.Unlock()
			delete(t.watchers, w)
		}()
		for {
			slices.SortFunc(changes, func(a, b Change) int { return compareEntries(a.Entry, b.Entry) })
			for _, change := range changes {
				if ctx.Err() != nil || !yield(change) {
					return
				}
			}
			select {
			case <-ctx.Done():
				return
			case <-w.wake:
			}
			t.mu.Lock()
			changes = w.take()
			t.mu.Unlock()
		}
	}
}

// watcher holds the difference between the table and what a reader has got, so the table's limits
// bound it.
type watcher struct {
	key     string
	wake    signal
	pending map[Entry]transition // by member and key
}

type transition struct{ from, to record }

func looksSame(a, b record) bool { return a.isLive() == b.isLive() && a.value == b.value }

func (w *watcher) add(id Entry, from, to record) {
	if earlier, ok := w.pending[id]; ok {
		from = earlier.from
	}
	if looksSame(from, to) {
		delete(w.pending, id)
		return
	}
	w.pending[id] = transition{from, to}
	w.wake.raise()
}

func (w *watcher) take() (changes []Change) {
	for id, step := range w.pending {
		changes = append(changes, Change{Entry{id.Member, id.Key, step.to.value}, !step.to.isLive()})
	}
	w.pending = map[Entry]transition{}
	return changes
}

func (t *Table) notify(p *peer, key string, from, to record) {
	for w := range t.watchers {
		if w.key == "" || w.key == key {
			w.add(Entry{Member: p.name, Key: key}, from, to)
		}
	}
}

// makeRoom reports whether a member's map may have that size. The hidden maps of departed members
// give way, the oldest first, but only if that is enough.
func (t *Table) makeRoom(p *peer, size int) bool {
	lacking, count := size-p.size()-(t.limits.TableBytes-t.size), 0
	for ; lacking > 0 && count < len(t.departed); count++ {
		lacking -= t.departed[count].size()
	}
	if lacking > 0 {
		return false
	}
	for _, departed := range t.departed[:count] {
		t.replace(departed, nil)
	}
	return true
}

// apply adds records to a map that is shown.
func (t *Table) apply(p *peer, version uint64, records ...record) {
	t.size -= p.size()
	for _, r := range records {
		t.notify(p, r.key, p.contents.put(r), r)
	}
	t.size += p.size()
	p.version, p.failedPulls = version, 0
	p.contents.collect()
}

// replace swaps a replica, or drops it if c is nil.
func (t *Table) replace(p *peer, c *contents) {
	t.setHidden(p, true)
	t.size -= p.size()
	p.contents, p.isTooLarge, p.failedPulls = c, false, 0
	t.size += p.size()
	t.setHidden(p, false)
}

func (t *Table) setHidden(p *peer, isHidden bool) {
	if p.isHidden == isHidden {
		return
	}
	for key, r := range p.shown() {
		t.notify(p, key, r, record{})
	}
	p.isHidden = isHidden
	for key, r := range p.shown() {
		t.notify(p, key, record{}, r)
	}
}
