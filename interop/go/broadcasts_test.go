//go:build go1.25

package cluster

import (
	"testing"
	"time"
)

// The clock of a test cannot go back, so this test moves the numbers ahead.
func TestBroadcastsArriveAfterClocksAreSetBack(t *testing.T) {
	for _, wasReceiverAhead := range []bool{false, true} {
		simulate(t, func(w *network) {
			handled, options := counts(0)
			a, b := w.start("a", options), w.start("b", Options{})
			future := uint64(time.Now().AddDate(9, 0, 0).UnixMicro())
			b.mu.Lock()
			b.gossip.number = future
			b.mu.Unlock()
			if wasReceiverAhead {
				a.mu.Lock()
				a.members["b"].seen.add(future)
				a.gossip.advanceKey(broadcastKey{a.members["b"], "t", "key"}, future)
				a.mu.Unlock()
			}
			w.ok(b.Broadcast("t", "key", nil))
			w.ok(b.Broadcast("t", "", nil))
			time.Sleep(5 * time.Second)
			expect(w, []int64{handled.Load()}, 2)
		})
	}
}
