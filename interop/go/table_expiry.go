package cluster

import (
	"cmp"
	"fmt"
	"time"

	"github.com/google/btree"
)

const (
	minTTL = time.Millisecond
	maxTTL = 365 * 24 * time.Hour
	// Many entries may expire together, and memberlist's goroutines need the table's lock, too.
	maxExpiriesPerStep = 1024
)

// SetWithTTL is like [Table.Set], but this node erases the entry after ttl unless it is set again
// by then. Setting the same value again sends nothing. It also fails with [ErrInvalid] if ttl is
// not between a millisecond and a year. A failure changes neither the entry nor its expiry.
func (t *Table) SetWithTTL(key, value string, ttl time.Duration) error {
	if ttl < minTTL || ttl > maxTTL {
		return fmt.Errorf("%w: a time to live must be between a millisecond and a year", ErrInvalid)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.write(record{key: key, value: value}); err != nil {
		return err
	}
	t.expiries.add(key, time.Now().Add(ttl))
	if first, _ := t.expiries.byTime.Min(); first.key == key {
		t.wake.raise() // the alarm may be too late now
	}
	return nil
}

func (t *Table) eraseExpired() {
	for range maxExpiriesPerStep {
		first, exists := t.expiries.byTime.Min()
		if !exists || !t.hasPassed(first.end) {
			return
		}
		// Only a shutdown refuses an erasure.
		_ = t.write(record{key: first.key, erased: true})
	}
	t.wake.raise()
}

// expiries holds one time for each of our entries that has a time to live. Only the writer knows
// these times, so no clocks are compared.
type expiries struct {
	byKey  map[string]time.Time
	byTime *btree.BTreeG[expiry]
}

type expiry struct {
	end time.Time
	key string
}

func newExpiries() expiries {
	isEarlier := func(a, b expiry) bool { return cmp.Or(a.end.Compare(b.end), cmp.Compare(a.key, b.key)) < 0 }
	return expiries{byKey: map[string]time.Time{}, byTime: btree.NewG(treeDegree, isEarlier)}
}

// add expects a key without an expiry.
func (e *expiries) add(key string, end time.Time) {
	e.byKey[key] = end
	e.byTime.ReplaceOrInsert(expiry{end, key})
}

func (e *expiries) remove(key string) {
	if end, exists := e.byKey[key]; exists {
		delete(e.byKey, key)
		e.byTime.Delete(expiry{end, key})
	}
}
