//go:build go1.25

package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestANewcomerOnASlowLinkFetchesEachMapAboutOnce(t *testing.T) {
	const writers, entries, valueBytes = "abcdef", 9, 64 << 10
	const bytes = len(writers) * entries * valueBytes
	simulate(t, func(w *network) {
		for _, name := range writers {
			table := w.holder(string(name), Limits{})
			for i := range entries {
				w.ok(table.Set(fmt.Sprint(i), strings.Repeat("v", valueBytes)))
			}
		}
		time.Sleep(10 * time.Second)
		// These are 10 and 1.6 Mbit/s.
		for name, timePerByte := range map[string]time.Duration{"x": 800, "y": 5000} {
			var log warnings
			node := w.start(name, Options{}, log.attach)
			link, began, table := w.throttle(name, timePerByte), time.Now(), w.open(node)
			w.sync(table)
			delay := float64(time.Since(began)) / float64(time.Duration(bytes)*timePerByte)
			expect(w, []int{len(table.Snapshot()), int(log.Load())}, len(writers)*entries, 0)
			time.Sleep(time.Minute)
			traffic := float64(link.bytes.Load()) / float64(bytes)
			w.Logf("%v per byte: %.2f times the link's time, %.2f times the bytes", timePerByte, delay, traffic)
			most := 1.3
			if timePerByte > usualTimePerByte {
				most = 1.9 // the first pulls stall, and may be repeated
			}
			expect(w, []bool{delay < most, traffic < most}, true, true)
		}
	})
}

func TestASmallPullDoesNotWaitForLargeOnes(t *testing.T) {
	simulate(t, func(w *network) {
		w.publisher("v")
		time.Sleep(time.Second) // until its news is over
		b := w.holder("b", Limits{})
		b.onEvent(func() { b.pacing.open[&pull{bulkBytes: cutBytes}] = struct{}{} })
		w.syncsTo(b, Entry{"a", "k", "v"})
	})
}
