//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"crypto/rand"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// service notes the first word of each message and request, and echoes requests.
type service struct {
	delay atomic.Int64
	mu    sync.Mutex
	words []string
}

func (s *service) options() Options {
	note := func(m Message) {
		word, _, _ := bytes.Cut(m.Payload, []byte(" "))
		s.mu.Lock()
		s.words = append(s.words, string(word))
		s.mu.Unlock()
		time.Sleep(time.Duration(s.delay.Load()))
	}
	echo := func(_ context.Context, m Message) ([]byte, error) { note(m); return m.Payload, nil }
	return Options{OnMessage: note, OnRequest: map[string]Handler{"work": echo}}
}

func (s *service) handled() []string {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.words)
}

func padded(word string, size int) []byte { return append([]byte(word+" "), make([]byte, size)...) }

func numbers(count int) (words []string) {
	for i := range count {
		words = append(words, strconv.Itoa(i))
	}
	return words
}

// pair returns a node, and the service of its member b.
func (w *network) pair(adjust ...func(*memberlist.Config)) (*Node, *service) {
	s := &service{}
	adjust = append(adjust, func(c *memberlist.Config) { c.ProbeInterval, c.PushPullInterval = time.Hour, 0 })
	a, _ := w.start("a", Options{}, adjust...), w.start("b", s.options(), adjust...)
	return a, s
}

func (w *network) echoes(n *Node, member string, payload []byte) {
	w.Helper()
	reply, err := n.Request(w.within(time.Minute), member, "work", payload)
	w.ok(err)
	expect(w, reply, payload...)
}

func timeOf(call func()) time.Duration {
	began := time.Now()
	call()
	return time.Since(began)
}

func (w *network) openStreamsOf(name string) int {
	synctest.Wait()
	return len(slices.DeleteFunc(w.streamsOf(name), func(p *pipe) bool { return p.isClosed.Load() }))
}

func TestConnectionsCarryAnySizeWithEverySetting(t *testing.T) {
	for bits := range 16 {
		simulate(t, func(w *network) {
			a, _ := w.pair(func(c *memberlist.Config) {
				c.EnableCompression, c.ProtocolVersion, c.BindPort = bits&1 != 0, uint8(1+bits&2), 1
				c.SecretKey, c.Label = make([]byte, 4*(bits&4)), strings.Repeat("x", bits/8*memberlist.LabelMaxSize)
			})
			streams := len(w.streamsOf("a"))
			for _, size := range []int{2000, 0, 100, firstBatchLimit, firstBatchLimit + 1, 1 << 20} {
				w.echoes(a, "b", bytes.Repeat([]byte(rand.Text()), size/26+1)[:size])
			}
			expect(w, []int{len(w.streamsOf("a")) - streams}, 4) // two in each direction
		})
	}
}

func TestAConnectionClosesWhenItHasBeenIdle(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.ok(a.Send(w.Context(), "b", "t", nil))
		time.Sleep(idleTime - time.Second)
		expect(w, []int{w.openStreamsOf("a")}, 1)
		time.Sleep(time.Second)
		expect(w, []int{w.openStreamsOf("a")}, 0)
		a.dialedCount.Add(maxIdleConnections)
		w.ok(a.Send(w.Context(), "b", "t", nil))
		expect(w, []int{w.openStreamsOf("a")}, 0)
	})
}

func TestTablesKeepNoConnection(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", Options{})
		w.ok(w.open(a).Set("k", large))
		w.syncsTo(w.open(b), Entry{"a", "k", large})
		expect(w, []int64{a.dialedCount.Load(), b.dialedCount.Load()}, 0, 0)
	})
}

func TestSendSucceedsOnlyIfAHandlerGetsTheMessage(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		c := w.start("c", s.options(), quiet)
		w.fails(c.Send(w.Context(), "a", "t", nil), ErrNoHandler)
		w.ok(a.Send(w.Context(), "b", "t", []byte("arrives")))
		expect(w, s.handled(), "arrives")
		w.ok(w.nodes[1].Shutdown())
		for _, sender := range []*Node{a, c} { // one has been greeted, and the other has not
			w.fails(sender.Send(w.Context(), "b", "t", []byte("lost")), ErrStream)
		}
		expect(w, s.handled(), "arrives")
	})
}

func TestAProxyInFrontOfADeadMemberIsNotTakenForAnOldMember(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.shapeStreamsTo("b", func(conn net.Conn) net.Conn { return hangsUp(conn) })
		w.fails(a.Send(w.Context(), "b", "t", nil), ErrStream)
	})
}

// hangsUp replaces a stream with one whose receiver reads once, and closes it.
func hangsUp(conn net.Conn) net.Conn {
	conn.Close()
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		_, _ = far.Read(make([]byte, 1000))
	}()
	return near
}

func TestAnotherNodeAtAMembersAddressGetsNothing(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		w.ok(w.nodes[1].Shutdown())
		stranger := w.create("b", s.options(), quiet, named("stranger"))
		stranger.onAlive(a.LocalNode())
		w.fails(a.Send(w.Context(), "b", "t", nil), ErrStream)
		for _, addressee := range []string{"b", "stranger"} {
			message := envelope{sender: "a", topic: "t", payload: []byte(addressee)}.encode()
			preface := envelope{kind: kindReply, topic: prefaceTopic, sender: "a", number: uint64(len(message)),
				payload: append(make([]byte, 8), addressee...)}
			stranger.config.Transport.(*port).packets <- &memberlist.Packet{Buf: compound(preface.encode(), message)}
		}
		expect(w, s.handled(), "stranger")
	})
}

func TestAnApplicationMayUseTheTopicOfPrefaces(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", Options{})
		w.start("b", Options{OnRequest: map[string]Handler{prefaceTopic: answersAfter(0).OnRequest["work"]}})
		_, err := a.Request(w.within(time.Second), "b", prefaceTopic, make([]byte, 20))
		w.ok(err)
	})
}

// fragileConn breaks at one of its writes, just before or just after the bytes have arrived.
type fragileConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c fragileConn) Write(data []byte) (int, error) {
	switch c.writes.Add(1) % 19 {
	case 7:
		c.Close()
	case 0:
		defer c.Close()
	}
	return c.Conn.Write(data)
}

func TestMessagesArriveOnceAndInOrderThroughBreaks(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		w.learnsOf(a, "b")
		w.streamsOf("a")[len(w.streamsOf("a"))-1].dialer.Close()
		var writes atomic.Int64
		w.shapeStreamsTo("b", func(conn net.Conn) net.Conn { return fragileConn{conn, &writes} })
		for i, word := range numbers(300) {
			if payload := padded(word, i%5*20_000); i%3 == 0 {
				w.ok(a.Send(w.Context(), "b", "t", payload))
			} else {
				w.ok(a.Post(w.Context(), "b", "t", payload))
				clear(payload)
			}
		}
		w.ok(a.Leave(0))
		expect(w, s.handled()[1:], numbers(300)...)
		expect(w, []bool{writes.Load() > 5*19}, true)
	})
}

func TestAMessageBeginsAgainIfItsConnectionBreaksBetweenPieces(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		var writes atomic.Int64
		writes.Store(4) // the second piece breaks it
		w.shapeStreamsTo("b", func(conn net.Conn) net.Conn { return fragileConn{conn, &writes} })
		w.ok(a.Send(w.Context(), "b", "t", padded("whole", 1<<20)))
		expect(w, s.handled(), "whole")
	})
}

func TestARefusalIsRepeatedIfItsConfirmationIsLost(t *testing.T) {
	simulate(t, func(w *network) {
		_, b := w.start("a", Options{}), w.start("b", Options{})
		message := envelope{sender: "a", topic: "t"}.encode()
		answer := envelope{kind: kindReply, number: 2, sender: "a", topic: "t"}.encode()
		records := []batchRecord{{number: 1, age: noAge, piece: message}, {number: 2, age: noAge, piece: answer}}
		for range 2 {
			expect(w, (&accepted{node: b}).onBatch(batch{records: records}), verdictNoHandler, verdictAccepted)
		}
		(&accepted{node: b}).onBatch(batch{records: records[1:]})
		expect(w, []int{len(b.channels.find(0).refusals)}, 0)
	})
}

func TestRequestsSurviveLostPacketsAndRunOnce(t *testing.T) {
	for _, loses := range []string{"a", "b"} { // the request, or its reply
		simulate(t, func(w *network) {
			a, s := w.pair()
			w.drop(func(from, _ string, packet []byte) bool { return from == loses && packet != nil })
			expect(w, []time.Duration{timeOf(func() { w.echoes(a, "b", []byte("first")) })}, a.config.ProbeTimeout*2/5)
			expect(w, []time.Duration{timeOf(func() { w.echoes(a, "b", []byte("second")) })}, 0)
			expect(w, s.handled(), "first", "second")
		})
	}
}

func TestTheRepeatOfASlowRequestRunsNoSecondHandler(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		s.delay.Store(int64(5 * time.Second))
		w.drop(func(from, _ string, packet []byte) bool { return from == "b" && packet != nil })
		w.echoes(a, "b", []byte("slow"))
		expect(w, s.handled(), "slow")
	})
}

func TestARepeatThatMayHaveBeenForgottenIsNotHandled(t *testing.T) {
	simulate(t, func(w *network) {
		var m answerMemory
		request := func(number uint64, firstSent time.Time) (bool, byte) {
			e := envelope{kind: kindRequest, number: number}
			if e.firstSent = firstSent; !firstSent.IsZero() {
				e.way = inRecord
			}
			s, verdict, _ := m.begin(e)
			if s != nil {
				m.end(s, verdictAccepted, &envelope{payload: make([]byte, 1000)})
			}
			return s != nil, verdict
		}
		check := func(number uint64, firstSent time.Time, isNew bool, verdict byte) {
			w.Helper()
			got, gotVerdict := request(number, firstSent)
			expect[any](w, []any{got, gotVerdict}, isNew, verdict)
		}
		began := time.Now()
		check(2, time.Time{}, true, verdictAccepted)
		time.Sleep(answerMemoryTime - 1)
		check(2, began, false, verdictAccepted)
		time.Sleep(time.Second)
		check(2, began, false, verdictUncertain)
		check(4, began.Add(1), true, verdictAccepted)
		for i := range uint64(20_000) {
			request(6+2*i, time.Time{})
		}
		m.mu.Lock()
		isBounded := m.bytes <= maxAnswerMemoryBytes && len(m.requests) < 20_000
		m.mu.Unlock()
		expect(w, []bool{isBounded}, true)
		time.Sleep(2 * answerMemoryTime)
		m.mu.Lock()
		defer m.mu.Unlock()
		expect(w, []int{m.bytes, len(m.requests)}, 0, 0)
	})
}

// restart replaces b so quickly that nobody notices.
func (w *network) restart(s *service) *Node {
	last := w.nodes[len(w.nodes)-1]
	w.ok(last.Shutdown())
	time.Sleep(10 * time.Millisecond)
	return w.start("b", s.options(), quiet)
}

func TestARestartFailsOnlyWhatTheOldProcessMayHaveGot(t *testing.T) {
	for _, isSilent := range []bool{false, true} { // as after the crash of a host
		simulate(t, func(w *network) {
			a, old := w.pair()
			w.learnsOf(a, "b")
			old.delay.Store(int64(40 * time.Second))
			open := w.askForWork(a, "b", large)
			if isSilent {
				w.cutStreamsOf("b")
			}
			next := &service{}
			w.restart(next)
			time.Sleep(time.Second)
			sent := inBackground(func() error { return a.Send(w.Context(), "b", "t", []byte("message")) })
			w.echoes(a, "b", padded("request", 2000))
			w.fails(<-open, ErrNoMember)
			if isSilent {
				w.fails(<-sent, ErrNoMember)
				expect(w, next.handled(), "request")
			} else {
				w.ok(<-sent)
				expect(w, next.handled(), "message", "request")
			}
		})
	}
}

func TestARequestWhoseConfirmationIsLostInARestartIsNotHandledAgain(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.echoes(a, "b", []byte(large))
		w.cutStreamsOf("b")
		open, next := w.askForWork(a, "b", large), &service{}
		w.restart(next)
		w.fails(<-open, ErrNoResponse)
		expect(w, next.handled())
	})
}

func TestAMemberMayGoBackToAReleaseWithoutConnectionsAndForward(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		for _, isOld := range []bool{false, true, false} {
			if b := w.restart(s); isOld {
				withoutConnections(b)
			}
			time.Sleep(longestPauseOfDials)
			for _, size := range []int{0, 2000, 90_000} {
				w.ok(a.Send(w.Context(), "b", "t", padded("m", size)))
				w.echoes(a, "b", padded("r", size))
			}
			time.Sleep(time.Second)
			expect(w, []bool{a.dialedCount.Load() == 0}, isOld)
		}
		expect(w, []int{len(s.handled())}, 18)
	})
}

func TestAnOldMemberIsDialedAboutOnceAMinute(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		withoutConnections(w.nodes[1])
		streams := len(w.streamsOf("a"))
		for range 600 {
			w.ok(a.Send(w.Context(), "b", "t", nil))
			time.Sleep(time.Second)
		}
		expect(w, []int{len(w.streamsOf("a")) - streams}, 3+9)
	})
}

func (w *network) blockTCP() {
	w.drop(func(_, _ string, packet []byte) bool { return packet == nil })
	w.cutStreamsOf("a")
}

func TestSmallCallsTakePacketsIfTCPNeverGetsThrough(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		w.blockTCP()
		w.ok(a.Post(w.Context(), "b", "t", []byte("posted")))
		expect(w, []bool{timeOf(func() { w.echoes(a, "b", []byte("asked")) }) < 20*time.Millisecond}, true)
		time.Sleep(time.Second)
		expect(w, s.handled(), "asked", "posted")
		w.ok(a.Send(w.Context(), "b", "t", []byte("sent")))
		for range 100 {
			expect(w, []time.Duration{timeOf(func() { w.ok(a.Send(w.Context(), "b", "t", nil)) })}, 0)
			time.Sleep(time.Second)
		}
		w.fails(a.Send(w.Context(), "b", "t", []byte(large)), ErrStream)
		w.drop(nil)
		w.echoes(a, "b", []byte(large))
	})
}

func TestRequestsGoOnInPacketsIfTCPIsCutLater(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		w.learnsOf(a, "b")
		w.echoes(a, "b", []byte(large))
		w.blockTCP()
		stuck := w.askForWork(a, "b", "stuck")
		w.echoes(a, "b", []byte("behind"))
		for range 2 { // the second knows that TCP does not get through
			w.fails(a.Send(w.Context(), "b", "t", []byte("unconfirmed")), ErrStream)
		}
		w.fails(<-stuck, ErrStream)
		w.ok(a.Post(w.Context(), "b", "t", []byte("posted")))
		time.Sleep(time.Second)
		expect(w, s.handled()[2:], "behind", "posted")
	})
}

func TestAnAnswerTakesAPacketIfOnlyItsDirectionIsBlocked(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.drop(func(from, _ string, packet []byte) bool { return from == "b" && packet == nil })
		for range 20 {
			expect(w, []bool{timeOf(func() { w.echoes(a, "b", nil) }) < time.Second}, true)
			time.Sleep(time.Second)
		}
	})
}

func TestAnAnswerWhosePacketIsLostTakesTheLateConnection(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.drop(func(from, _ string, _ []byte) bool { return from == "b" })
		call := w.askForWork(a, "b", "")
		time.Sleep(time.Second)
		w.drop(nil)
		w.ok(<-call)
	})
}

func TestAConnectionThatFallsSilentIsReplaced(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		w.learnsOf(a, "b")
		w.cutStreamsOf("a")
		took := timeOf(func() { w.ok(a.Send(w.Context(), "b", "t", []byte("again"))) })
		expect(w, []time.Duration{took.Round(time.Second)}, shortestSilence)
		expect(w, s.handled()[1:], "again")
	})
}

func TestASmallRequestDoesNotWaitForLargeOnes(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.throttle("b", 800*time.Nanosecond) // 10 Mbit/s
		w.echoes(a, "b", []byte(large))
		bulk := w.askForWork(a, "b", strings.Repeat("x", 12<<20))
		for range 10 {
			expect(w, []bool{timeOf(func() { w.echoes(a, "b", nil) }) < 300*time.Millisecond}, true)
			time.Sleep(500 * time.Millisecond)
		}
		w.ok(<-bulk)
	})
}

func TestOnlyASlowLinkGetsCompressedBatches(t *testing.T) {
	for _, size := range []int{4000, 64_000, 1_000_000} {
		for timePerByte, compresses := range map[time.Duration]bool{1: false, 80: size > 4000, 800: true} {
			simulate(t, func(w *network) {
				a, _ := w.pair(func(c *memberlist.Config) { c.EnableCompression = true })
				cable, payload := w.throttle("b", timePerByte), make([]byte, size)
				rand.Read(payload[:size/2])
				for range 40 {
					w.ok(a.Send(w.Context(), "b", "t", payload))
				}
				if share := float64(cable.bytes.Load()) / float64(40*size); compresses && share > 0.6 || timePerByte == 1 && share < 0.9 {
					w.Errorf("%d bytes at %v each: %.2f are on the wire", size, timePerByte, share)
				}
			})
		}
	}
}

func TestAPauseKeepsCompressionOffButASlowerLinkDoesNot(t *testing.T) {
	const size = 100_000
	var s linkSpeed
	s.onConfirmed(size, 300, 100*time.Microsecond, 0) // zeros prove nothing
	expect(t, []bool{s.compresses(size)}, true)
	for range 100 {
		s.onConfirmed(size, size, time.Millisecond, 0)
	}
	s.onConfirmed(size, size, 15*time.Millisecond, 0)
	expect(t, []bool{s.compresses(size), s.compresses(5 * size)}, false, true)
	s.onConfirmed(size, size, 15*time.Millisecond, 0)
	expect(t, []bool{s.compresses(size)}, true)
}
