//go:build go1.25

package cluster

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

func TestAnEntryEndsAtItsLatestTimeToLive(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.open(w.start("a", Options{Limits: Limits{ValueBytes: 1}}, quiet))
		for _, key := range []string{"changed", "erased", "plain", "refused", "renewed"} {
			w.ok(a.SetWithTTL(key, "v", time.Second))
		}
		w.ok(a.Set("changed", "w"))
		w.ok(a.Erase("erased"))
		w.ok(a.Set("plain", "v"))
		w.ok(a.SetWithTTL("renewed", "v", maxTTL))
		w.fails(a.SetWithTTL("refused", "too long", time.Hour), ErrLimit)
		w.fails(a.Set("refused", "too long"), ErrLimit)
		w.fails(a.SetWithTTL("plain", "w", minTTL-1), ErrInvalid)
		w.fails(a.SetWithTTL("plain", "w", maxTTL+1), ErrInvalid)
		time.Sleep(time.Second - 1)
		expect(w, a.Entries("refused"), Entry{"a", "refused", "v"})
		time.Sleep(2)
		expect(w, a.Snapshot(), Entry{"a", "changed", "w"}, Entry{"a", "plain", "v"}, Entry{"a", "renewed", "v"})

		time.Sleep(time.Minute) // until no news wakes the table
		w.ok(a.SetWithTTL("renewed", "v", minTTL))
		time.Sleep(minTTL + 1)
		expect(w, a.Entries("renewed"))
	})
}

func TestRenewalsSendNothingAndTakeNoMemory(t *testing.T) {
	const entries = 2*maxExpiriesPerStep + 1
	simulate(t, func(w *network) {
		a, b := w.open(w.start("a", Options{}, quiet)), w.open(w.start("b", Options{}, quiet))
		var sent atomic.Int32
		w.drop(func(_, _ string, packet []byte) bool {
			if packet == nil || isOfTable(packet) {
				sent.Add(1)
			}
			return false
		})
		for round := range 4 {
			for i := range entries {
				w.ok(a.SetWithTTL(fmt.Sprint(i), "v", 7*time.Second))
			}
			time.Sleep(5 * time.Second)
			expect(w, []bool{sent.Swap(0) > 0, len(b.Snapshot()) == entries}, round == 0, true)
			a.onEvent(func() { expect(w, []int{len(a.expiries.byKey), a.expiries.byTime.Len()}, entries, entries) })
		}
		w.await(b)
		a.onEvent(func() { expect(w, []int{len(a.expiries.byKey), a.expiries.byTime.Len()}, 0, 0) })
	})
}
