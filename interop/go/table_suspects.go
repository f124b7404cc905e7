package cluster

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Further suspects are decided at about the same time.
const maxUnlistedSuspects = 64

// unlistedSuspects holds the nodes that the other side of a join suspected. memberlist adds such a
// node only once it has refuted, but it may be the only one with a table's entries.
type unlistedSuspects struct {
	mu    sync.Mutex           // the last in the order of locks
	until map[string]time.Time // by then, the suspicion has ended
}

func (u *unlistedSuspects) add(name string, until time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.until == nil {
		u.until = map[string]time.Time{}
	}
	maps.DeleteFunc(u.until, func(_ string, end time.Time) bool { return time.Now().After(end) })
	if len(u.until) < maxUnlistedSuspects {
		u.until[name] = until
	}
}

func (u *unlistedSuspects) remove(name string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.until, name)
}

func (u *unlistedSuspects) all() map[string]time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	return maps.Clone(u.until)
}

func (d *delegate) NotifyMerge(peers []*memberlist.Node) error {
	n, config := d.node, &d.node.config
	if config.Merge != nil {
		if err := config.Merge.NotifyMerge(peers); err != nil {
			return err
		}
	}
	intervals := float64(config.SuspicionMult*config.SuspicionMaxTimeoutMult) * max(1, math.Log10(float64(len(peers))))
	until := time.Now().Add(time.Duration(intervals * float64(config.ProbeInterval)))
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range peers {
		if p.Name == config.Name {
			n.noteOwnRecord(p)
		}
		if p.State == memberlist.StateSuspect && n.members[p.Name] == nil && n.former[p.Name] == nil {
			n.suspects.add(p.Name, until)
		}
	}
	return nil
}

// awaitedSuspects applies rule 3 of "Syncing" to the members that we do not list yet.
func (t *Table) awaitedSuspects(s *tableSync) (suspects []*peer) {
	if t.hasSettledAnswer(s) {
		return nil
	}
	for name, until := range t.node.suspects.all() {
		if t.members[name] == nil && !t.hasPassed(until) {
			suspects = append(suspects, &peer{writer: writer{name: name}})
		}
	}
	return suspects
}
