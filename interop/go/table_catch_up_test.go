//go:build go1.25

package cluster

import (
	"bytes"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// warnings is a log that counts the warnings of the table.
type warnings struct{ atomic.Int32 }

func (l *warnings) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(`[WARN] cluster: Table "t" cannot catch up`)) {
		l.Add(1)
	}
	return len(line), nil
}

func (l *warnings) attach(c *memberlist.Config) { c.LogOutput = l }

func TestAFounderCatchesUpAgainWhenItMeetsAMember(t *testing.T) {
	simulate(t, func(w *network) {
		var log warnings
		a, _ := w.publisher("v")
		b := w.open(w.create("b", Options{}, patient, log.attach))
		expect(w, []bool{b.CaughtUp()}, true)
		w.syncsTo(b)
		w.lose(100)
		w.joinOnly(a.node, "b")
		w.isolate("a")
		w.waits(b, `of "a"`)
		expect(w, []bool{b.CaughtUp()}, false)
		w.drop(nil)
		w.eventually("b catches up by itself", b.CaughtUp)
		expect(w, b.Snapshot(), Entry{"a", "k", "v"})
		expect(w, []int32{log.Load()}, 1)
	})
}

func TestATableWithoutInboundTCPWarnsOncePerOutage(t *testing.T) {
	simulate(t, func(w *network) {
		var log warnings
		a, _ := w.publisher("v")
		node := w.start("b", Options{}, log.attach)
		for outage, value := range []string{large, large + "2", large + "3"} {
			w.drop(func(_, to string, packet []byte) bool { return to == "b" && packet == nil })
			w.ok(a.Set("k", value))
			b := w.open(node)
			w.waits(b, `the entries of "a"`)
			expect(w, []bool{b.CaughtUp()}, outage > 0)
			w.drop(nil)
			w.syncsTo(b, Entry{"a", "k", value})
			expect(w, []int{int(log.Load())}, outage+1)
		}
	})
}

func TestAFailedMembersEntriesAreDroppedAfterTheRetention(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.publisher("v")
		b := w.holder("b", Limits{Retention: time.Minute})
		w.sync(b)
		stopped := time.Now()
		w.ok(a.node.Shutdown())
		w.eventually("the room is free", func() (isFree bool) {
			b.onEvent(func() { isFree = b.size == 0 })
			return isFree
		})
		expect(w, []bool{time.Since(stopped) >= time.Minute}, true)
	})
}

func TestAHolderThatOmitsAMapDoesNotSpeakForTheOthers(t *testing.T) {
	simulate(t, func(w *network) {
		_, nodes := w.publisher(large, "c")
		b := w.open(w.start("b", Options{Limits: Limits{TableBytes: 100}}, patient))
		w.eventually("b catches up", b.CaughtUp)
		w.isolate("a")
		w.waits(w.open(nodes[0]), `of "a"`)
	})
}
