//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// seeds returns the address of a node for each letter.
func seeds(names string) (addresses []string) {
	for _, name := range names {
		addresses = append(addresses, seed(string(name))...)
	}
	return addresses
}

func ownCluster(label string, keyByte byte) func(*memberlist.Config) {
	return func(c *memberlist.Config) {
		if err := UseOwnCluster(c, label, bytes.Repeat([]byte{keyByte}, 16)); err != nil {
			panic(err)
		}
	}
}

func named(name string) func(*memberlist.Config) { return func(c *memberlist.Config) { c.Name = name } }

// becomesReady returns how long that took, in whole ProbeTimeouts.
func (w *network) becomesReady(n *Node, seeds []string) int {
	w.Helper()
	began := time.Now()
	w.ok(n.JoinUntilReady(w.within(time.Minute), seeds))
	return int(time.Since(began) / n.config.ProbeTimeout)
}

// staysUnready expects a warning with this text by itself, and one more when the wait ends.
func (w *network) staysUnready(n *Node, seeds []string, text string) {
	w.Helper()
	log := w.listenTo(n)
	expect(w, []error{n.JoinUntilReady(w.within(time.Minute), seeds)}, context.DeadlineExceeded)
	if lines := log.linesWith("The node is not ready"); len(lines) != 2 || !strings.Contains(lines[0], text) {
		w.Fatalf("%q are not two lines with %q", lines, text)
	}
	w.waits(w.open(n), "the node to join")
}

func TestANodeKeepsTryingItsSeedsAfterTheWaitHasEnded(t *testing.T) {
	simulate(t, func(w *network) {
		b := w.create("b", Options{})
		w.staysUnready(b, seeds("a"), `"127.0.0.97:1". Check`)
		w.fails(b.JoinUntilReady(w.within(time.Second), seeds("a")), context.DeadlineExceeded)
		expect(w, []int{len(b.seedings)}, 1)
		w.ok(w.open(w.create("a", Options{})).Set("k", "v"))
		w.syncsTo(w.open(b), Entry{"a", "k", "v"})
		time.Sleep(time.Minute)
		b.mu.Lock()
		defer b.mu.Unlock()
		expect(w, []int{len(b.seedings)}, 0)
	})
}

func TestANodeWithoutOtherSeedsIsReadyAtOnce(t *testing.T) {
	for _, names := range []string{"", "a"} {
		simulate(t, func(w *network) {
			a := w.create("a", Options{})
			expect(w, []int{w.becomesReady(a, seeds(names))}, 0)
			w.syncsTo(w.open(a))
		})
	}
}

func TestASeedTriesTheOthersOnceMoreAfterItsFoundingDelay(t *testing.T) {
	for _, members := range []int{1, 2} {
		simulate(t, func(w *network) {
			a := w.create("a", Options{FoundingDelay: time.Minute})
			w.fails(a.JoinUntilReady(w.within(time.Minute-time.Millisecond), seeds("ab")), context.DeadlineExceeded)
			if members == 2 {
				w.plain("b")
			}
			w.becomesReady(a, seeds("ab"))
			expect(w, []int{a.NumMembers()}, members)
		})
	}
}

func TestAnUnknownSeedDelaysFoundingToTheMillisecond(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.create("a", Options{FoundingDelay: time.Minute})
		a.lookUp = func(_ context.Context, _, host string) ([]netip.Addr, error) {
			ip, err := netip.ParseAddr(host)
			if err != nil {
				return nil, err
			}
			return []netip.Addr{ip}, nil
		}
		all := append(seeds("a"), "unknown.test:1")
		w.fails(a.JoinUntilReady(w.within(time.Minute-time.Millisecond), all), context.DeadlineExceeded)
		w.ok(a.JoinUntilReady(w.within(2*time.Millisecond), all))
	})
}

func TestTheFoundingDelayIsTenSecondsUnlessItIsNegative(t *testing.T) {
	for given, expected := range map[time.Duration]time.Duration{0: 10 * time.Second, -1: 0} {
		simulate(t, func(w *network) {
			a := w.create("a", Options{FoundingDelay: given}, func(c *memberlist.Config) { c.TCPTimeout = time.Millisecond })
			began := time.Now()
			w.becomesReady(a, seeds("ab"))
			expect(w, []time.Duration{time.Since(began).Round(time.Second)}, expected)
		})
	}
}

func TestTheOnlySeedAndAJoinerSkipTheFoundingDelay(t *testing.T) {
	simulate(t, func(w *network) {
		options := Options{FoundingDelay: time.Hour}
		a, b := w.create("a", options), w.create("b", options)
		expect(w, []int{w.becomesReady(a, seeds("a")), w.becomesReady(b, seeds("ab"))}, 0, 0)
		_, err := Create(w.configure("c"), Options{FoundingDelay: time.Hour + 1})
		w.fails(err, ErrInvalid)
	})
}

func TestASeedThatIsDownDelaysAJoinByOneProbeTimeout(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("a")
		b := w.create("b", Options{})
		expect(w, []int{w.becomesReady(b, seeds("xa"))}, 1)
	})
}

func TestAConnectedSeedGetsFourProbeTimeoutsUnlessItIsAMember(t *testing.T) {
	for isMember, probeTimeouts := range map[bool]int{false: 4, true: 1} {
		simulate(t, func(w *network) {
			a, _ := w.create("a", Options{}), w.create("s", Options{})
			if isMember {
				w.joinOnly(a, "s")
			}
			w.throttle("s", 20*time.Millisecond)
			b := w.create("b", Options{})
			expect(w, []int{w.becomesReady(b, seeds("as"))}, probeTimeouts)
		})
	}
}

func TestTwoFoundersMeetWhenTheNetworkHeals(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.create("a", Options{}), w.create("b", Options{})
		w.isolate("a")
		w.becomesReady(a, seeds("ab"))
		w.becomesReady(b, seeds("ab"))
		time.Sleep(time.Minute)
		w.drop(nil)
		w.eventually("the founders meet", func() bool { return a.NumMembers() == 2 })
	})
}

func TestASeedWithAWrongKeyOrLabelFoundsNothing(t *testing.T) {
	for remedy, mistake := range map[string]func(*memberlist.Config){
		"the same key": ownCluster("jobs", 2), "the same label": ownCluster("other", 1),
	} {
		simulate(t, func(w *network) {
			w.plain("a", ownCluster("jobs", 1))
			w.staysUnready(w.create("b", Options{}, mistake), seeds("ab"), remedy)
		})
	}
}

func TestTheFirstSeedFoundsAClusterDespiteAHangUp(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("b", ownCluster("other", 1))
		w.becomesReady(w.create("a", Options{}, ownCluster("jobs", 1)), seeds("ab"))
	})
}

func TestASeedFoundsAClusterBesideAServiceThatIsNoMemberlist(t *testing.T) {
	for _, answer := range []string{"", "HTTP/1.1 400 Bad Request\r\n"} {
		simulate(t, func(w *network) {
			service := w.configure("a").Transport.(*port)
			go func() {
				conn := <-service.streams
				go io.Copy(io.Discard, conn)
				if answer != "" {
					_, _ = conn.Write([]byte(answer))
				}
			}()
			b := w.create("b", Options{FoundingDelay: -1})
			w.ok(b.JoinUntilReady(w.within(b.config.TCPTimeout+1), seeds("ab")))
		})
	}
}

func TestASeedBehindAProxyFoundsACluster(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.create("a", Options{})
		w.mu.Lock()
		w.ports[seed("p")[0]] = a.config.Transport.(*port)
		w.mu.Unlock()
		w.becomesReady(a, seeds("p"))
	})
}

func TestANodeThatGossipHasReachedAsksForTheMemberList(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("p", quiet)
		a := w.start("a", Options{}, quiet)
		b := w.create("b", Options{}, quiet)
		w.drop(func(_, _ string, _ []byte) bool { return true })
		b.onAlive(a.LocalNode())
		w.staysUnready(b, seeds("bx"), "none has sent its member list")
		w.drop(nil)
		w.becomesReady(b, seeds("bx"))
		expect(w, []int{b.NumMembers()}, 3)
	})
}

func TestEachAddressOfASeedsNameIsTried(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("a")
		b := w.create("b", Options{})
		var exists atomic.Bool
		b.lookUp = func(context.Context, string, string) ([]netip.Addr, error) {
			if !exists.Load() {
				return nil, errors.New("no such host")
			}
			return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 'x'}), netip.AddrFrom4([4]byte{127, 0, 0, 'a'})}, nil
		}
		w.staysUnready(b, []string{"seeds.test:1"}, `no answer has come from "seeds.test:1"`)
		exists.Store(true)
		w.ok(b.JoinUntilReady(w.within(5*b.config.ProbeTimeout), []string{"seeds.test:1"}))
	})
}

// moves has the member m crash, and returns its next run at the address of n.
func (w *network) moves() *Node {
	own := ownCluster("jobs", 1)
	w.start("s", Options{}, own)
	w.ok(w.open(w.start("a", Options{}, own)).Set("k", "v"))
	w.ok(w.start("m", Options{}, own).Shutdown())
	return w.create("n", Options{}, own, named("m"))
}

func TestAMovedMemberIsReadyOnlyOnceTheClusterListsItsNewAddress(t *testing.T) {
	simulate(t, func(w *network) {
		m := w.moves()
		w.becomesReady(m, seeds("a"))
		if !slices.Contains(w.nodes[1].otherMembers(), m.LocalNode().FullAddress()) {
			w.Fatal("the seed does not list the new address")
		}
	})
}

func TestAfterJoinATableWaitsWhileTheClusterListsOurNameElsewhere(t *testing.T) {
	for _, seedCrashes := range []bool{false, true} {
		simulate(t, func(w *network) {
			m := w.moves()
			joined, err := m.Join(seed("s"))
			expect[any](w, []any{joined, err}, 1, nil)
			if seedCrashes {
				w.ok(w.nodes[0].Shutdown())
			}
			w.syncsTo(w.open(m), Entry{"a", "k", "v"})
		})
	}
}

func TestAMemberThatHasLeftGivesUpItsNameAtOnce(t *testing.T) {
	simulate(t, func(w *network) {
		w.start("a", Options{})
		w.ok(<-leaveAndStop(w.start("m", Options{}), time.Minute))
		expect(w, []int{w.becomesReady(w.create("n", Options{}, named("m")), seeds("a"))}, 0)
	})
}

func TestASecondNodeOfOneNameStaysUnready(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("a")
		w.start("m", Options{})
		w.staysUnready(w.create("n", Options{}, named("m")), seeds("a"), "its name at another address")
	})
}

func TestAHolderThatListsOurNameElsewhereIsNotTakenForAPlainMember(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.create("a", Options{}, quiet)
		w.ok(w.open(a).Set("k", "v"))
		w.ok(w.start("m", Options{}, quiet).Shutdown())
		m := w.create("n", Options{}, quiet, named("m"))
		_, err := m.Memberlist.Join(seed("a")) // as if a seed had accepted us, and had named a
		w.ok(err)
		w.fails(w.open(m).Sync(w.within(introductionPeriod/2)), context.DeadlineExceeded)
	})
}

// gatekeeper refuses the node b until it is opened.
type gatekeeper struct{ isOpen atomic.Bool }

func (g *gatekeeper) NotifyAlive(node *memberlist.Node) error {
	if node.Name == "b" && !g.isOpen.Load() {
		return errors.New("refused")
	}
	return nil
}

func TestANodeIsReadyOnlyOnceAMemberListsIt(t *testing.T) {
	for bits := range 8 {
		simulate(t, func(w *network) {
			var gate gatekeeper
			settings := func(c *memberlist.Config) {
				c.EnableCompression, c.SecretKey, c.Label = bits&1 != 0, make([]byte, 8*(bits&2)), "name"[:bits&4]
			}
			a := w.create("a", Options{}, settings, func(c *memberlist.Config) { c.Alive = &gate })
			w.ok(w.open(a).Set("k", "v"))
			b := w.create("b", Options{}, settings)
			w.staysUnready(b, seeds("a"), `list of "127.0.0.97:1", but is not listed there`)
			gate.isOpen.Store(true)
			w.becomesReady(b, seeds("a"))
			w.syncsTo(w.open(b), Entry{"a", "k", "v"})
		})
	}
}

func TestANodeThatHasLeftIsReadyAgainAtOnce(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", Options{})
		w.ok(<-leaveAndStop(w.start("b", Options{}), time.Minute))
		expect(w, []time.Duration{timeOf(func() { w.becomesReady(w.create("b", Options{}), seeds("a")) })}, 0)
		expect(w, []bool{a.isMember("b")}, true)
	})
}

func TestALeaveOrAShutdownEndsTheAttempts(t *testing.T) {
	simulate(t, func(w *network) {
		b := w.create("b", Options{})
		result := inBackground(func() error { return b.JoinUntilReady(w.Context(), seeds("a")) })
		w.ok(b.Leave(time.Second))
		a := w.create("a", Options{})
		time.Sleep(time.Minute)
		synctest.Wait()
		expect(w, []int{a.NumMembers(), b.NumMembers()}, 1, 0)
		w.ok(b.Shutdown())
		w.fails(<-result, ErrShutdown)
		w.fails(b.JoinUntilReady(w.Context(), nil), ErrShutdown)
	})
}

func TestSeedsHaveTheFormsOfJoin(t *testing.T) {
	n := &Node{bindPort: 7}
	for text, expected := range map[string]seedName{
		"host": {"", "host", 7}, "host:1": {"", "host", 1}, "a/10.0.0.1:1": {"a", "10.0.0.1", 1},
		"::1": {"", "::1", 7}, "[::1]": {"", "::1", 7}, "a/[::1]:1": {"a", "::1", 1},
	} {
		seed, err := n.parseSeed(text)
		expect[any](t, []any{seed, err}, expected, nil)
	}
	simulate(t, func(w *network) {
		n := w.create("a", Options{})
		for _, text := range []string{"", ":1", "host:", "host:65536", "host:1:2", "/host:1", "a/"} {
			w.fails(n.JoinUntilReady(w.Context(), []string{text}), ErrInvalid)
		}
		strict := w.create("b", Options{}, func(c *memberlist.Config) { c.RequireNodeNames = true })
		w.fails(strict.JoinUntilReady(w.Context(), seeds("a")), ErrInvalid)
		w.becomesReady(strict, []string{"a/" + seed("a")[0]})
		timeless := w.create("c", Options{}, quiet, func(c *memberlist.Config) { c.ProbeTimeout = 0 })
		w.fails(timeless.JoinUntilReady(w.Context(), seeds("a")), ErrInvalid)
	})
}

func TestANodeKnowsTheAddressesThatItListensOn(t *testing.T) {
	for _, row := range []struct {
		bindAddr, address string
		expected          bool
	}{
		{"0.0.0.0", "127.0.0.5:7", true}, {"0.0.0.0", "127.0.0.5:8", false}, {"0.0.0.0", "192.0.2.77:7", false},
		{"127.0.0.5", "127.0.0.5:7", true}, {"127.0.0.5", "127.0.0.6:7", false}, {"127.0.0.5", "192.0.2.1:9", true},
	} {
		n := &Node{bindPort: 7, config: memberlist.Config{Name: "a", BindAddr: row.bindAddr}}
		n.members = map[string]*member{"a": {node: memberlist.Node{Addr: net.IPv4(192, 0, 2, 1), Port: 9}}}
		expect[any](t, []any{row, n.isOwnAddress(row.address)}, row, row.expected)
	}
}

func TestJoinUntilReadyAnnouncesAgainAfterAQuickRestart(t *testing.T) {
	simulate(t, func(w *network) {
		w.start("a", Options{}, quiet)
		w.ok(w.start("b", Options{}, quiet).Shutdown())
		var d announcer
		w.becomesReady(w.create("b", Options{}, quiet, func(c *memberlist.Config) { c.Delegate = &d }), seeds("a"))
		expect(w, []int64{d.count.Load()}, 2)
	})
}

func TestARefusalCountsWhileItsSeedIsTriedAgain(t *testing.T) {
	s := &seeding{addresses: [][]seedFacts{{{address: "a", outcome: joinRefused}, {address: "gone", outcome: joinRefused}}}}
	s.replaceAddresses(0, []memberlist.Address{{Addr: "new"}, {Addr: "a"}}, false)
	for i := range s.addresses[0] {
		s.noteProgress(&s.addresses[0][i], joinConnected)
	}
	expect(t, s.addresses[0], seedFacts{"new", joinConnected, true, false, false}, seedFacts{"a", joinRefused, true, false, false})
}

func TestAMemberThatJoinsANamesakeKeepsSyncing(t *testing.T) {
	simulate(t, func(w *network) {
		w.ok(w.open(w.start("a", Options{})).Set("k", "v"))
		m := w.start("m", Options{})
		w.create("n", Options{}, named("m"))
		w.joinOnly(m, "n")
		w.ok(w.open(m).Sync(w.within(m.config.ProbeTimeout)))
	})
}

func TestAFounderTriesItsSeedsLessAndLessOften(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("b", ownCluster("other", 1))
		w.becomesReady(w.create("a", Options{}, ownCluster("jobs", 1)), seeds("ab"))
		time.Sleep(time.Minute)
		var dials atomic.Int32
		w.drop(func(_, _ string, _ []byte) bool { dials.Add(1); return false })
		time.Sleep(10 * time.Minute)
		if count := dials.Load(); count < 19 || count > 27 {
			w.Fatalf("%d dials, expected one in every 22.5 to 30 seconds", count)
		}
	})
}
