//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// patient keeps silent members in the member list.
func patient(c *memberlist.Config) { c.SuspicionMult = 10_000 }

// quiet leaves it to syncs to send compares, and to joins to spread the member list.
func quiet(c *memberlist.Config) {
	c.ProbeInterval, c.PushPullInterval, c.RetransmitMult = time.Hour, 0, 0
}

// large is a value that needs a stream.
var large = strings.Repeat("v", 4096)

func isOfTable(packet []byte) bool { return bytes.Contains(packet, []byte(tablePrefix)) }

func (w *network) open(n *Node) *Table {
	table, err := n.Table("t")
	w.ok(err)
	return table
}

// publisher starts the holder a with one entry. The nodes of these names refuse its compares, so it
// never turns to them by itself.
func (w *network) publisher(value string, names ...string) (a *Table, others []*Node) {
	for _, name := range names {
		others = append(others, w.start(name, Options{}, patient))
	}
	a = w.open(w.start("a", Options{}, patient))
	w.ok(a.Set("k", value))
	w.sync(a)
	return a, others
}

// waits expects a sync to expire with the context's own error, and to log a line that ends in this
// text.
func (w *network) waits(table *Table, text string) {
	w.Helper()
	log := w.listenTo(table.node)
	expect(w, []error{table.Sync(w.within(time.Minute))}, context.DeadlineExceeded)
	if lines := log.linesWith(`Sync of table "t" has timed out`); len(lines) != 1 || !strings.HasSuffix(lines[0], text) {
		w.Fatalf("%q is not one line that ends in %q", lines, text)
	}
}

func (w *network) syncsTo(table *Table, entries ...Entry) {
	w.Helper()
	w.sync(table)
	expect(w, table.Snapshot(), entries...)
	expect(w, []bool{table.CaughtUp()}, true)
}

func TestSyncWaitsForTheOnlyHolder(t *testing.T) {
	for name, drops := range map[string]func(from, to string, packet []byte) bool{
		"paused":            func(from, _ string, _ []byte) bool { return from == "a" },
		"firewalled":        func(_, to string, _ []byte) bool { return to == "a" },
		"acking only pings": func(_, _ string, packet []byte) bool { return packet == nil || isOfTable(packet) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *network) {
				_, nodes := w.publisher("v", "b")
				w.drop(drops)
				b := w.open(nodes[0])
				w.waits(b, `the answers of "a"`)
				expect(w, []bool{b.CaughtUp()}, false)
				w.drop(nil)
				w.syncsTo(b, Entry{"a", "k", "v"})
			})
		})
	}
}

func TestSyncFindsTheOnlyHolderThroughLostPackets(t *testing.T) {
	for _, lost := range []int32{2, 5, 1 << 30} {
		simulate(t, func(w *network) {
			_, nodes := w.publisher("v", "b")
			var sent atomic.Int32
			w.drop(func(from, _ string, packet []byte) bool { return from == "b" && packet != nil && sent.Add(1) <= lost })
			w.syncsTo(w.open(nodes[0]), Entry{"a", "k", "v"})
		})
	}
}

func TestSyncFindsAHolderThatDoesNotListUsYet(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p", quiet)
		w.ok(w.open(w.start("a", Options{}, quiet)).Set("k", "v"))
		b := w.create("b", Options{}, quiet)
		w.lose(100)
		w.joinOnly(b, "p")
		time.Sleep(time.Second) // on virtual time, until the gossip about b is used up
		w.drop(nil)
		w.syncsTo(w.open(b), Entry{"a", "k", "v"})
	})
}

func TestSyncWaitsForAHolderThatTheSeedSuspects(t *testing.T) {
	simulate(t, func(w *network) {
		w.publisher("v", "seed")
		w.drop(func(from, to string, _ []byte) bool { return from == "a" || to == "a" })
		time.Sleep(10 * time.Second) // on virtual time, until a is suspected
		node := w.create("b", Options{}, patient)
		w.joinOnly(node, "seed")
		b := w.open(node)
		w.waits(b, `the answers of "a"`)
		w.drop(nil)
		time.Sleep(time.Minute)
		w.syncsTo(b, Entry{"a", "k", "v"})
	})
}

func TestSyncWaitsForEntriesThatTheSeedHoldsOfItsSuspect(t *testing.T) {
	simulate(t, func(w *network) {
		_, nodes := w.publisher("v", "seed")
		w.sync(w.open(nodes[0]))
		w.drop(func(from, to string, _ []byte) bool { return from == "a" || to == "a" })
		time.Sleep(10 * time.Second) // on virtual time, until a is suspected
		node := w.create("b", Options{}, patient)
		w.joinOnly(node, "seed")
		b := w.open(node)
		expect(w, []error{b.Sync(w.within(time.Minute))}, context.DeadlineExceeded)
		w.drop(nil)
		time.Sleep(time.Minute)
		w.syncsTo(b, Entry{"a", "k", "v"})
	})
}

func TestNoHolderSpeaksForAMemberThatOnlySomeSeedsList(t *testing.T) {
	for _, order := range []string{"ls", "sl"} {
		simulate(t, func(w *network) {
			w.publisher("v", "seed")
			left, near := w.create("left", Options{}, patient), w.create("near", Options{}, patient)
			w.joinOnly(near, "left")
			w.sync(w.open(left))
			w.sync(w.open(near))
			// The writer is heard by nobody at first, and then only by the newcomer.
			w.isolate("a")
			time.AfterFunc(300*time.Millisecond, func() {
				w.drop(func(from, to string, _ []byte) bool { return (from == "a" || to == "a") && from != "b" && to != "b" })
			})
			node := w.create("b", Options{}, patient)
			_, err := node.Join(append(seed(order[:1]), seed(order[1:])...))
			w.ok(err)
			w.syncsTo(w.open(node), Entry{"a", "k", "v"})
		})
	}
}

func TestSyncWaitsForNoPlainMemberOnWhomTheSeedsAgree(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("pq")
		_, others := w.publisher("v", "seed")
		w.sync(w.open(others[0]))
		time.Sleep(time.Minute)
		node := w.create("b", Options{})
		// The sync rightly waits for the holder a, which gossip would tell of b at random.
		_, err := node.Join(seeds("spa"))
		w.ok(err)
		w.ok(w.open(node).Sync(w.within(100 * time.Millisecond)))
	})
}

func TestTwoNewcomersDoNotVouchForEachOther(t *testing.T) {
	simulate(t, func(w *network) {
		_, nodes := w.publisher("v", "b", "c")
		var sent atomic.Int32
		w.drop(func(from, to string, packet []byte) bool {
			if isOfTable(packet) {
				sent.Add(1)
			}
			return from == "a" || to == "a"
		})
		b, c := w.open(nodes[0]), w.open(nodes[1])
		w.waits(b, `of "a"`)
		w.waits(c, `of "a"`)
		if sent.Load() > 3000 {
			w.Fatalf("the waiting syncs sent %d packets", sent.Load())
		}
		w.drop(func(from, to string, _ []byte) bool { return from+to == "ac" || from+to == "ca" })
		w.syncsTo(c, Entry{"a", "k", "v"})
	})
}

func TestNewcomersThatHaveCaughtUpAloneDoNotSpeakForSilentMembers(t *testing.T) {
	simulate(t, func(w *network) {
		w.publisher("v", "seed")
		b, c := w.open(w.create("b", Options{}, patient)), w.open(w.create("c", Options{}, patient))
		w.joinOnly(c.node, "b")
		w.sync(b)
		w.sync(c)
		w.drop(func(from, to string, _ []byte) bool {
			return (from == "a" || to == "a") && from != "seed" && to != "seed"
		})
		w.joinOnly(b.node, "seed")
		w.joinOnly(c.node, "seed")
		w.waits(b, `the answers of "a"`)
		w.drop(nil)
		w.syncsTo(b, Entry{"a", "k", "v"})
	})
}

func TestASearchAsksPlainMembersEverMoreRarelyAndEndsIfTheyAck(t *testing.T) {
	for _, acks := range []bool{true, false} {
		simulate(t, func(w *network) {
			a, _ := w.publisher("v", "b")
			var sent atomic.Int32
			w.drop(func(from, to string, packet []byte) bool {
				if to == "p" && isOfTable(packet) {
					sent.Add(1)
				}
				return !acks && from == "p" && packet != nil
			})
			w.plain("pq", patient)
			w.join(a.node)
			time.Sleep(10 * time.Minute)
			a.onEvent(func() { expect(w, []bool{a.search.isActive}, !acks) })
			if sent.Load() > 50 {
				w.Fatalf("the plain member got %d packets", sent.Load())
			}
		})
	}
}

func TestSyncStopsWaitingForAMemberThatFails(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p")
		node := w.start("b", Options{})
		w.isolate("p")
		w.syncsTo(w.open(node))
		expect(w, []int{node.NumMembers()}, 1)
	})
}

func TestAnExpiredSyncNamesAFewMembersAndCountsTheRest(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("\npqrs", quiet)
		node := w.start("b", Options{}, quiet)
		w.isolate("b")
		w.waits(w.open(node), `of "\n", "p", "q" and 2 more`)
	})
}

func TestSyncWaitsForAJoinInProgress(t *testing.T) {
	for _, opensFirst := range []bool{false, true} {
		simulate(t, func(w *network) {
			w.publisher("v")
			node := w.create("b", Options{}, func(c *memberlist.Config) { c.TCPTimeout = 90 * time.Second })
			if opensFirst {
				w.open(node)
			}
			go node.Join(append(seed("x"), seed("a")...))
			synctest.Wait()
			b := w.open(node)
			w.waits(b, "the node to join")
			expect(w, []bool{b.CaughtUp()}, false)
			w.syncsTo(b, Entry{"a", "k", "v"})
		})
	}
}

func TestAClusterThatStartsAllAtOnceDoesNotWaitForItself(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p", patient)
		var entries []Entry
		for _, name := range strings.Split("abcde", "") {
			w.start(name, Options{}, patient)
			entries = append(entries, Entry{name, "k", "v"})
		}
		heals := time.Now().Add(2 * time.Second)
		w.drop(func(_, _ string, _ []byte) bool { return time.Now().Before(heals) })
		for _, n := range w.nodes[1:] {
			w.ok(w.open(n).Set("k", "v"))
		}
		for _, n := range w.nodes[1:] {
			w.syncsTo(w.open(n), entries...)
		}
	})
}

func TestUnnamedMembersAreAskedOnlyOnceNoHolderSpeaksForThem(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p")
		a, _ := w.publisher("v")
		b := w.holder("b", Limits{})
		w.sync(b)
		b.onEvent(func() { expect(w, []standing{b.members["p"].standing}, unnamed) })
		w.ok(a.node.Shutdown())
		w.syncsTo(b)
		b.onEvent(func() { expect(w, []standing{b.members["p"].standing}, ignoring) })
	})
}

func TestAMemberThatFallsSilentDuringAnInquiryIsNotIgnoring(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p", quiet)
		node := w.start("b", Options{}, quiet)
		pauses := time.Now().Add(2 * node.config.ProbeTimeout) // between the inquiry's pings
		w.drop(func(_, _ string, _ []byte) bool { return time.Now().After(pauses) })
		w.waits(w.open(node), `of "p"`)
	})
}

func TestSyncDoesNotWaitForMembersThatJoinMuchLater(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p", quiet)
		node := w.start("b", Options{}, quiet)
		w.lose(100)
		b := w.open(node)
		w.waits(b, `of "p"`)
		w.plain("q", quiet)
		w.joinOnly(node, "q")
		w.isolate("q")
		w.eventually("the table's own sync ends", b.CaughtUp)
		w.waits(b, `of "q"`)
	})
}

// scripted starts the member a, which answers the requests of the table with this function.
func (w *network) scripted(answer func(requestType byte) tablePayload) {
	w.create("a", Options{}, quiet).options.OnRequest = map[string]Handler{
		tablePrefix + "t": func(_ context.Context, m Message) ([]byte, error) { return answer(m.Payload[0]).encode(), nil },
	}
}

func TestSyncAsksAHolderAgainUntilItsAnswerIsSettled(t *testing.T) {
	simulate(t, func(w *network) {
		var answers atomic.Int32
		w.scripted(func(byte) tablePayload {
			if answers.Add(1) < 10 {
				return tablePayload{typ: typeAnswer}
			}
			return tablePayload{typ: typeSettledAnswer}
		})
		w.plain("p", quiet)
		node := w.start("b", Options{}, quiet)
		w.isolate("p")
		w.syncsTo(w.open(node))
	})
}

// meetsStranger returns a table that has caught up with the holder a, and then lists the silent
// member p. The counter has the answers of a since then.
func (w *network) meetsStranger() (*Table, *atomic.Int32) {
	var answers atomic.Int32
	w.scripted(func(byte) tablePayload {
		answers.Add(1)
		return tablePayload{typ: typeSettledAnswer}
	})
	b := w.open(w.start("b", Options{}, quiet))
	w.sync(b)
	w.drop(func(_, to string, packet []byte) bool { return to == "p" && packet != nil })
	w.joinOnly(w.create("p", Options{}, quiet), "b")
	w.isolate("p")
	synctest.Wait()
	answers.Store(0)
	return b, &answers
}

func TestSyncAsksAHolderAgainBeforeItSkipsAStranger(t *testing.T) {
	simulate(t, func(w *network) {
		b, answers := w.meetsStranger()
		w.sync(b)
		expect(w, []bool{answers.Load() >= 2}, true)
	})
}

func TestSyncSkipsAStrangerIfNoHolderIsLeftToAskAgain(t *testing.T) {
	simulate(t, func(w *network) {
		b, _ := w.meetsStranger()
		time.AfterFunc(100*time.Millisecond, func() { w.isolate("b") }) // after the answer of a
		w.syncsTo(b)
	})
}

func TestSyncSkipsAStrangerIfTheHolderThatAnsweredHasLeft(t *testing.T) {
	simulate(t, func(w *network) {
		b, _ := w.meetsStranger()
		time.AfterFunc(100*time.Millisecond, func() { b.onLeave("a") }) // after the answer of a
		w.syncsTo(b)
	})
}

func TestAHolderThatListsOnlyTheAskerSpeaksForNobody(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("a", quiet)
		b := w.open(w.start("b", Options{}, quiet))
		isSettled := func(want bool) {
			w.sync(b)
			b.onEvent(func() { expect(w, []bool{b.isSettledFor(b.members["a"])}, want) })
		}
		isSettled(false)
		w.open(w.start("c", Options{}, quiet))
		time.Sleep(5 * time.Second)
		isSettled(true)
	})
}

func TestSyncComparesAgainAfterAFailedPullWithoutSpinning(t *testing.T) {
	simulate(t, func(w *network) {
		var pulls atomic.Int32
		w.scripted(func(requestType byte) tablePayload {
			if requestType == typePull {
				pulls.Add(1)
				return tablePayload{typ: typeAnswer}
			}
			return tablePayload{typ: typeAnswer, sections: []section{{writer: "a", epoch: 7, version: 1, size: 16}}}
		})
		w.waits(w.open(w.start("b", Options{}, quiet)), `of "a"`)
		if count := pulls.Load(); count < 10 || count > 300 {
			w.Fatalf("the sync sent %d pulls", count)
		}
	})
}

func TestSyncWaitsBrieflyForAWriterThatItDoesNotListYet(t *testing.T) {
	simulate(t, func(w *network) {
		c := w.open(w.create("c", Options{}, quiet))
		w.ok(c.Set("k", "v"))
		w.scripted(func(byte) tablePayload {
			return tablePayload{typ: typeSettledAnswer, sections: []section{
				{writer: "c", epoch: c.self.epoch, version: 1, size: 16}, {writer: "never joins", epoch: 8, version: 1, size: 16},
			}}
		})
		node := w.create("b", Options{}, quiet)
		w.joinOnly(node, "a")
		b := w.open(node)
		time.AfterFunc(b.node.config.ProbeTimeout, func() { _, _ = c.node.Join(seed("b")) })
		w.syncsTo(b, Entry{"c", "k", "v"})
	})
}

func TestSyncWaitsBrieflyForUnnamedMembers(t *testing.T) {
	simulate(t, func(w *network) {
		const roundTrip = 150 * time.Millisecond
		w.scripted(func(byte) tablePayload {
			time.Sleep(roundTrip)
			return tablePayload{typ: typeSettledAnswer}
		})
		w.plain("p", quiet)
		node := w.start("b", Options{}, quiet)
		b := w.open(node)
		time.Sleep(roundTrip + node.config.GossipInterval/4 - 1)
		expect(w, []bool{b.CaughtUp()}, false)
		time.Sleep(11 * time.Millisecond) // the delay of two packets
		expect(w, []bool{b.CaughtUp()}, true)
	})
}

func TestSyncHasWhatAReturnedMemberWroteDuringItsConfirmation(t *testing.T) {
	simulate(t, func(w *network) {
		var version atomic.Uint64
		version.Store(1)
		w.scripted(func(requestType byte) tablePayload {
			s := section{kind: sectionHead, writer: "a", epoch: 7, version: version.Load()}
			if requestType == typePull {
				s.kind = sectionSnapshot
				time.Sleep(100 * time.Millisecond)
			}
			return tablePayload{typ: typeSettledAnswer, sections: []section{s}}
		})
		b := w.open(w.start("b", Options{}, quiet))
		w.sync(b)
		b.onLeave("a")
		b.onJoin("a")
		time.Sleep(20 * time.Millisecond)
		version.Store(2)
		w.sync(b)
		b.onEvent(func() { expect(w, []uint64{b.members["a"].version}, 2) })
	})
}

func TestSyncWaitsForTheHiddenMapOfAReturnedMemberThatHasAnswered(t *testing.T) {
	simulate(t, func(w *network) {
		table := newTable(w.create("b", Options{}), "t") // nothing runs it, so no pull has begun
		s := table.ownSync
		table.beginComparing(s)
		table.members["a"] = &peer{writer: writer{name: "a"}, isReturning: true, compares: compareHistory{answeredAt: table.now()}}
		table.advanceSync(s)
		expect(w, []string{table.describeWait(s)}, `the sync waits for the entries of "a"`)
		expect(w, []syncStage{s.stage}, pulling)
	})
}
