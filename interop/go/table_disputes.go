package cluster

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// The holders among these name the others.
const maxDisputed = 64

// disputedNames holds nodes that the member lists of our joins do not agree to be alive. No holder
// can speak for such a node, and it may be the only one with a table's entries.
type disputedNames struct {
	mu    sync.Mutex           // the last in the order of locks
	until map[string]time.Time // by then, a suspicion of it has ended
}

func (u *disputedNames) add(name string, until time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.until == nil {
		u.until = map[string]time.Time{}
	}
	maps.DeleteFunc(u.until, func(_ string, end time.Time) bool { return time.Now().After(end) })
	if len(u.until) < maxDisputed {
		u.until[name] = until
	}
}

func (u *disputedNames) remove(name string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.until, name)
}

func (u *disputedNames) has(name string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return time.Now().Before(u.until[name])
}

func (u *disputedNames) all() map[string]time.Time {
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
			n.disputed.add(p.Name, until)
		}
	}
	if n.joins > 0 { // or else another node joins us, and its list says nothing about the cluster
		n.noteDisputes(peers, until)
	}
	return nil
}

// noteDisputes compares the list of a join with our own, before the two are merged. It needs n.mu.
func (n *Node) noteDisputes(peers []*memberlist.Node, until time.Time) {
	isAlive := map[string]bool{n.config.Name: true}
	for _, p := range peers {
		if p.State != memberlist.StateAlive {
			continue
		}
		isAlive[p.Name] = true
		if n.hasMergedJoin && n.members[p.Name] == nil {
			n.disputed.add(p.Name, until)
		}
	}
	for name := range n.members {
		if !isAlive[name] {
			n.disputed.add(name, until)
		}
	}
	n.hasMergedJoin = true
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
