//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

func (w *network) holder(name string, limits Limits) *Table {
	table, err := w.start(name, Options{Limits: limits}).Table("t")
	w.ok(err)
	return table
}

func (w *network) sync(table *Table) { w.Helper(); w.ok(table.Sync(w.within(time.Minute))) }

func (w *network) await(table *Table, entries ...Entry) {
	w.Helper()
	w.eventually(table.self.name+" has the entries", func() bool { return slices.Equal(table.Snapshot(), entries) })
}

func watch(table *Table, key string) chan Change {
	changes := make(chan Change, 10_000)
	go func() {
		for change := range table.Watch(context.Background(), key) {
			changes <- change
		}
	}()
	return changes
}

func TestANewcomerHasAllEntriesAfterSync(t *testing.T) {
	simulate(t, func(w *network) {
		w.start("s", Options{})
		var entries []Entry
		for _, name := range []string{"a", "b", "c"} { // so large that answers are cut
			table := w.holder(name, Limits{})
			for i := range 9 {
				entry := Entry{name, fmt.Sprint(i), strings.Repeat(name, 64<<10)}
				w.ok(table.Set(entry.Key, entry.Value))
				entries = append(entries, entry)
			}
			w.sync(table)
			expect(w, table.Snapshot(), entries...)
		}
		d := w.holder("d", Limits{})
		w.sync(d)
		expect(w, d.Entries("0"), entries[0], entries[9], entries[18])
	})
}

func TestSyncSkipsSilentHoldersOnlyIfAnotherAnswers(t *testing.T) {
	simulate(t, func(w *network) {
		a, _, _ := w.holder("a", Limits{}), w.holder("b", Limits{}), w.holder("c", Limits{})
		time.Sleep(time.Minute)
		w.isolate("c")
		w.ok(a.Sync(w.within(3500 * time.Millisecond)))
		w.isolate("a")
		w.fails(a.Sync(w.within(3500*time.Millisecond)), context.DeadlineExceeded)
	})
}

func TestLostPacketsDelaySyncOnlyBriefly(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.holder("a", Limits{}), w.holder("b", Limits{})
		w.sync(b)
		w.drop(func(_, _ string, packet []byte) bool { return bytes.Contains(packet, []byte(tablePrefix)) })
		w.ok(a.Set("k", "v"))
		w.ok(b.Sync(w.within(2 * time.Second)))
		expect(w, b.Snapshot(), Entry{"a", "k", "v"})
	})
}

func TestAWatchYieldsExistingEntriesAndThenNews(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.holder("a", Limits{}), w.holder("b", Limits{})
		w.ok(a.Set("k", ""))
		w.sync(b)
		changes := watch(b, "k")
		expect(w, drain(changes), Change{Entry{"a", "k", ""}, false})
		w.ok(a.Set("other", "v"))
		w.ok(a.Erase("k"))
		time.Sleep(150 * time.Millisecond)
		expect(w, drain(changes), Change{Entry{"a", "k", ""}, true})
	})
}

func TestNoErasedKeyReturnsAfterAPartition(t *testing.T) {
	for _, retention := range []time.Duration{time.Second, time.Hour} {
		simulate(t, func(w *network) {
			a, b := w.holder("a", Limits{}), w.holder("b", Limits{Retention: retention})
			w.ok(a.Set("erased", "v"))
			w.ok(a.Set("kept", "v"))
			w.sync(b)
			w.isolate("a")
			w.await(b)
			changes := watch(b, "")
			w.ok(a.Erase("erased"))
			for i := range 1000 {
				w.ok(a.Set(fmt.Sprint(i), "v"))
				w.ok(a.Erase(fmt.Sprint(i)))
			}
			time.Sleep(time.Minute)
			a.onEvent(func() { expect(w, []bool{a.self.contents.tombstoneBytes <= minTombstoneBytes}, true) })
			b.onEvent(func() { expect(w, []bool{b.size == 0}, retention == time.Second) })
			w.drop(nil)
			w.join(a.node)
			w.await(b, Entry{"a", "kept", "v"})
			expect(w, drain(changes), Change{Entry{"a", "kept", "v"}, false})
		})
	}
}

func TestAnUnnoticedRestartReplacesOrEndsTheMap(t *testing.T) {
	simulate(t, func(w *network) {
		a, b, c := w.holder("a", Limits{}), w.holder("b", Limits{}), w.holder("c", Limits{})
		for _, key := range []string{"first", "second"} {
			w.ok(a.Set(key, "v"))
			w.await(b, Entry{"a", key, "v"})
			w.await(c, Entry{"a", key, "v"})
			w.ok(a.node.Shutdown())
			if key == "first" {
				a = w.holder("a", Limits{})
			}
		}
		w.fails(a.Set("k", "v"), ErrShutdown)
		node := w.start("a", Options{})
		w.await(b)
		w.await(c)
		a, err := node.Table("t")
		w.ok(err)
		w.ok(a.Set("third", "v"))
		w.await(b, Entry{"a", "third", "v"})
	})
}

func TestLimitsRefuseWritesAndReportMissingMaps(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.holder("a", Limits{ValueBytes: 5, OwnEntries: 2, OwnBytes: 39}), w.holder("b", Limits{TableBytes: 25})
		w.fails(a.Set("", "v"), ErrInvalid)
		w.fails(a.Set("1", "123456"), ErrLimit)
		w.ok(a.Set("1", "12345"))
		w.fails(a.Set("2", "12345"), ErrLimit)
		w.ok(a.Set("2", ""))
		w.fails(b.Sync(w.within(time.Minute)), ErrLimit)
		expect(w, b.Missing(), "a")
		expect(w, b.Snapshot())
		w.ok(a.Erase("2"))
		w.sync(b)
		expect(w, b.Snapshot(), Entry{"a", "1", "12345"})
		w.fails(b.Set("1", ""), ErrLimit)

		c := w.holder("c", Limits{OwnEntries: 1})
		w.ok(c.Set("1", "v"))
		w.ok(c.Set("1", "w"))
		w.fails(c.Set("2", "v"), ErrLimit)
	})
}

func TestDefaultLimitsAndBadCallsFailWithTheirErrors(t *testing.T) {
	simulate(t, func(w *network) {
		n := w.start("a", Options{})
		for valueBytes, entries := range map[int]int{1: 10_000, 64 << 10: 127, 64<<10 + 1: 0} {
			table, err := n.Table(strconv.Itoa(valueBytes))
			w.ok(err)
			value := strings.Repeat("v", valueBytes)
			for i := range entries {
				w.ok(table.Set(strconv.Itoa(i), value))
			}
			w.fails(table.Set("one more", value), ErrLimit)
		}
		_, err := n.Table("")
		w.fails(err, ErrInvalid)
		w.fails(n.Send(w.Context(), "b", "topic", nil), ErrNoMember)
		w.ok(n.Shutdown())
		w.fails(n.Broadcast("topic", "", nil), ErrShutdown)
	})
}

func TestMalformedInputIsCountedAndChangesNothing(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.holder("a", Limits{}), w.holder("b", Limits{})
		w.sync(b)
		news := exampleNews()
		s := &news.sections[0]
		s.writer, s.epoch, s.base = "a", a.self.epoch, 0
		b.onNews("a", append(news.encode(), 0))
		s.size++
		b.onNews("a", news.encode())
		_, err := a.node.request(w.within(time.Second), "b", b.topic, []byte{typeCompare, 0}, false)
		w.fails(err, ErrFailed)
		expect(w, b.Snapshot())
		expect(w, []uint64{b.node.Stats().Malformed}, 3)
	})
}

func TestReplicasAndWatchersConvergeThroughLossAndRestarts(t *testing.T) {
	simulate(t, func(w *network) {
		w.lose(20)
		var tables []*Table
		for _, name := range strings.Split("abcdef", "") {
			tables = append(tables, w.holder(name, Limits{}))
		}
		changes, written := watch(tables[0], ""), map[Entry]Entry{}
		for step := range 300 {
			i := rand.N(len(tables))
			id := Entry{Member: tables[i].self.name, Key: fmt.Sprint(rand.N(8))}
			switch dice := rand.N(40); {
			case dice == 0 && i > 0:
				w.ok(tables[i].node.Shutdown())
				tables[i] = w.holder(id.Member, Limits{})
				maps.DeleteFunc(written, func(old, _ Entry) bool { return old.Member == id.Member })
			case dice < 12:
				w.ok(tables[i].Erase(id.Key))
				delete(written, id)
			default:
				written[id] = Entry{id.Member, id.Key, strings.Repeat(fmt.Sprint(step), rand.N(600))}
				w.ok(tables[i].Set(id.Key, written[id].Value))
			}
			time.Sleep(rand.N(50 * time.Millisecond))
		}
		w.drop(nil)
		time.Sleep(time.Minute)
		entries, watched := slices.SortedFunc(maps.Values(written), compareEntries), map[Entry]Entry{}
		for _, table := range slices.Backward(tables) {
			w.await(table, entries...)
			expect(w, []uint64{table.node.Stats().Malformed}, 0)
		}
		for _, change := range drain(changes) {
			if id := (Entry{Member: change.Member, Key: change.Key}); change.Erased {
				delete(watched, id)
			} else {
				watched[id] = change.Entry
			}
		}
		expect(w, slices.SortedFunc(maps.Values(watched), compareEntries), entries...)
	})
}

func TestHiddenEntriesGiveWayOldestFirstButNotInVain(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.holder("a", Limits{TableBytes: 40}) // room for two maps
		for _, name := range []string{"b", "c", "d"} {
			other := w.holder(name, Limits{})
			w.ok(other.Set("k", "v"))
			w.await(a, Entry{name, "k", "v"})
			w.ok(<-leaveAndStop(other.node, time.Minute))
			w.await(a)
		}
		w.fails(a.Set("k", large), ErrLimit)
		w.ok(a.Set("k", "v"))
		a.onEvent(func() { expect(w, []int{a.departed[1].size(), a.departed[2].size(), a.size}, 0, 16, 32) })
	})
}
