//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

func answersAfter(delay time.Duration) Options {
	return Options{OnRequest: map[string]Handler{"work": func(_ context.Context, m Message) ([]byte, error) {
		time.Sleep(delay)
		return m.Payload, nil
	}}}
}

func inBackground(call func() error) chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	time.Sleep(100 * time.Millisecond) // on virtual time, until its packets have arrived
	return result
}

func (w *network) askForWork(n *Node, member, payload string) chan error {
	return inBackground(func() error {
		_, err := n.Request(w.within(time.Minute), member, "work", []byte(payload))
		return err
	})
}

func leaveAndStop(n *Node, timeout time.Duration) chan error {
	return inBackground(func() error {
		defer n.Shutdown()
		return n.Leave(timeout)
	})
}

func (w *network) givesUp(err error, what string) {
	w.Helper()
	w.fails(err, context.DeadlineExceeded)
	if !strings.Contains(err.Error(), what) {
		w.Fatalf("%q lacks %q", err, what)
	}
}

func TestLeaveHandlesWhatHasArrivedOrSaysSo(t *testing.T) {
	for _, timeout := range []time.Duration{0, 25 * time.Second, 5 * time.Second} {
		simulate(t, func(w *network) {
			handled, options := counts(50 * time.Millisecond) // 20 s for all
			a, b := w.start("a", Options{}), w.start("b", options)
			for range 400 {
				inject(b, "a", nil)
			}
			began := time.Now()
			if err := b.Leave(timeout); timeout == 5*time.Second {
				w.givesUp(err, "received messages")
				expect(w, []time.Duration{time.Since(began)}, timeout)
			} else {
				w.ok(err)
				expect(w, []int64{handled.Load()}, 400)
			}
			expect(w, []bool{a.isMember("b")}, false)
		})
	}
}

// slowDelegate takes as long for a raw message as that function does.
type slowDelegate struct {
	noDelegate
	handle func(Message)
}

func (d slowDelegate) NotifyMsg([]byte) { d.handle(Message{}) }

func TestLeaveWaitsForTheHandlerOfAMessageFromAStream(t *testing.T) {
	for _, isRaw := range []bool{false, true} {
		simulate(t, func(w *network) {
			handled, options := counts(30 * time.Second)
			a := w.start("a", Options{})
			b := w.start("b", options, func(c *memberlist.Config) { c.Delegate = slowDelegate{handle: options.OnMessage} })
			if isRaw {
				w.ok(a.SendReliable(b.LocalNode(), []byte("raw")))
			} else {
				w.ok(a.Send(w.Context(), "b", "t", []byte(large)))
			}
			synctest.Wait()
			w.ok(b.Leave(0))
			expect(w, []int64{handled.Load()}, 1)
		})
	}
}

func TestAFloodDoesNotProlongALeave(t *testing.T) {
	simulate(t, func(w *network) {
		handled, options := counts(20 * time.Millisecond)
		_, b := w.start("a", Options{}), w.start("b", options)
		left := make(chan error, 1)
		for i := 0; i < 2000 && len(left) == 0; i++ { // twice as fast as the handler
			if i == 400 {
				go func() { left <- b.Leave(0) }()
			}
			inject(b, "a", nil)
			time.Sleep(10 * time.Millisecond)
		}
		expect(w, drain(left), nil)
		expect(w, []bool{handled.Load() >= 400}, true)
	})
}

func TestOwnBroadcastsGetHalfOfTheTimeoutOrAllTheyNeed(t *testing.T) {
	for _, timeout := range []time.Duration{0, 10 * time.Second} {
		simulate(t, func(w *network) {
			handled, options := counts(0)
			a, b := w.start("a", options), w.start("b", Options{})
			for range 200 { // they take longer than TCPTimeout
				w.ok(b.Broadcast("t", "", make([]byte, 1000)))
			}
			left := leaveAndStop(b, timeout)
			if timeout == 0 {
				w.ok(<-left)
				expect(w, []int64{handled.Load()}, 200)
				return
			}
			time.Sleep(timeout/2 - 200*time.Millisecond)
			expect(w, []bool{a.isMember("b")}, true)
			w.givesUp(<-left, "broadcasts")
			w.eventually("b has left", func() bool { return !a.isMember("b") })
		})
	}
}

func TestLaterBroadcastsDoNotStarveThoseThatALeaveWaitsFor(t *testing.T) {
	simulate(t, func(w *network) {
		_, b := w.start("a", Options{}), w.start("b", Options{})
		w.ok(b.Broadcast("t", "", make([]byte, 1000)))
		left := leaveAndStop(b, 20*time.Second)
		for range 900 {
			_ = b.Broadcast("t", "", make([]byte, 1000)) // fails after the shutdown
		}
		began := time.Now()
		w.ok(<-left)
		expect(w, []bool{time.Since(began) < 5*time.Second}, true)
	})
}

func TestAnUnfinishedSendFailsALeaveUnlessItsMemberHasLeft(t *testing.T) {
	for _, state := range []string{"well", "silent", "failed", "left"} {
		simulate(t, func(w *network) {
			patient := func(c *memberlist.Config) { c.TCPTimeout, c.ProbeInterval = 30*time.Second, time.Hour }
			a := w.start("a", Options{}, patient)
			w.start("c", Options{}, patient)
			b := w.start("b", Options{}, patient)
			w.shapeStreamsTo("a", func(net.Conn) net.Conn {
				unread, _ := net.Pipe()
				return unread
			})
			inBackground(func() error { return b.Send(w.Context(), "a", "t", []byte(large)) })
			switch began := time.Now(); state {
			case "well":
				w.givesUp(b.Leave(10*time.Second), "1 unsent messages")
			case "silent":
				w.isolate("a")
				w.givesUp(b.Leave(10*time.Second), "1 unsent messages")
			case "failed":
				b.onLeave("a")
				w.givesUp(b.Leave(0), "1 unsent messages")
				expect(w, []bool{time.Since(began) < 5*time.Second}, true)
			case "left":
				w.ok(a.Leave(0))
				w.ok(b.Leave(0))
				expect(w, []bool{time.Since(began) < 5*time.Second}, true)
			}
		})
	}
}

func TestTheMessageOfAShortJobArrives(t *testing.T) {
	simulate(t, func(w *network) {
		handled, options := counts(0)
		w.start("seed", Options{})
		withoutConnections(w.start("receiver", options))
		w.plain("x y z")
		for i := range 5 {
			job := w.create(fmt.Sprint("job", i), Options{})
			began := time.Now()
			w.joinOnly(job, "seed")
			w.ok(job.Send(w.Context(), "receiver", "t", nil))
			w.ok(<-leaveAndStop(job, time.Minute))
			expect(w, []int64{handled.Load()}, int64(i+1))
			gossipTime := roundsOfJoin * job.config.GossipInterval
			expect(w, []bool{time.Since(began) >= gossipTime, time.Since(began) < 2*gossipTime}, true, true)
			time.Sleep(time.Minute)
		}
	})
}

func TestAnEarlyMessageArrivesAlthoughItsSenderJoinsAndLeavesAtOnce(t *testing.T) {
	simulate(t, func(w *network) {
		handled, options := counts(0)
		a := w.start("a", options)
		inject(a, "job", nil)
		synctest.Wait()
		a.mu.Lock()
		a.former["job"] = &member{goneAt: time.Now()}
		a.mu.Unlock()
		a.joined.raise()
		synctest.Wait()
		expect(w, []int64{handled.Load()}, 1)
	})
}

func TestASendThatFailsDuringALeaveFailsIt(t *testing.T) {
	simulate(t, func(w *network) {
		_, b := w.start("a", Options{}), w.start("b", Options{})
		w.shapeStreamsTo("a", func(net.Conn) net.Conn {
			unread, _ := net.Pipe()
			return unread
		})
		sent := inBackground(func() error { return b.Send(w.within(time.Second), "a", "t", []byte(large)) })
		w.givesUp(b.Leave(time.Minute), "1 unsent messages")
		w.fails(<-sent, context.DeadlineExceeded)
	})
}

func TestALeaveWithoutATimeoutWaitsForASlowSend(t *testing.T) {
	simulate(t, func(w *network) {
		handled, options := counts(0)
		_, b := w.start("a", options, func(c *memberlist.Config) { c.TCPTimeout = time.Minute }), w.start("b", Options{})
		w.throttle("a", 50*time.Microsecond)
		// This message takes 20 s.
		sent := inBackground(func() error { return b.Send(w.Context(), "a", "t", make([]byte, 400_000)) })
		w.ok(<-leaveAndStop(b, 0))
		w.ok(<-sent)
		w.eventually("it arrives", func() bool { return handled.Load() == 1 })
	})
}

func TestALeaveThatCannotBeAnnouncedInTimeSaysSo(t *testing.T) {
	simulate(t, func(w *network) {
		_, b := w.start("a", Options{}), w.start("b", Options{})
		w.givesUp(b.Leave(time.Millisecond), "announcement")
	})
}

func TestLeaveWaitsForOpenRequestsAndRefusesNewOnes(t *testing.T) {
	for _, callerLeaves := range []bool{false, true} {
		simulate(t, func(w *network) {
			stays, leaves := w.start("a", answersAfter(5*time.Second)), w.start("b", answersAfter(5*time.Second))
			call := w.askForWork(stays, "b", large)
			if callerLeaves {
				w.ok(<-call)
				call = w.askForWork(leaves, "a", "")
			}
			began, left := time.Now(), leaveAndStop(leaves, 0)
			w.fails(<-w.askForWork(stays, "b", ""), ErrLeaving)
			w.ok(<-call)
			w.ok(<-left)
			expect(w, []bool{time.Since(began) < 8*time.Second}, true)
			w.fails(leaves.Leave(0), ErrShutdown)
		})
	}
}

func TestLeaveStaysForRequestsUnderWayOnlyIfTheNodeHasCallers(t *testing.T) {
	const ample, short = time.Minute, 450 * time.Millisecond
	timeOfLeave := func(hasCaller bool, timeout time.Duration) (took time.Duration) {
		simulate(t, func(w *network) {
			gossipsQuickly := func(config *memberlist.Config) { config.GossipInterval = 10 * time.Millisecond }
			a, b := w.start("a", Options{}), w.start("b", answersAfter(0), gossipsQuickly)
			if hasCaller {
				w.ok(<-w.askForWork(a, "b", ""))
			}
			began := time.Now()
			w.ok(b.Leave(timeout))
			took = time.Since(began)
		})
		return took
	}
	expect(t, []bool{timeOfLeave(false, ample) < short, timeOfLeave(true, ample) >= longestRoundTrip}, true, true)
	expect(t, []time.Duration{timeOfLeave(true, short)}, short)
}

func TestLeaveGivesUpRequestsAfterHalfOfItsTimeout(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", answersAfter(15*time.Second))
		call := w.askForWork(a, "b", "")
		w.givesUp(<-leaveAndStop(b, 20*time.Second), "1 open requests")
		w.fails(<-call, ErrNoMember)
	})
}

func TestLeaveWaitsForBroadcastsIfAnyoneCanHearThem(t *testing.T) {
	simulate(t, func(w *network) {
		got, options := inbox()
		a, b := w.start("a", options), w.start("b", Options{})
		for range 30 {
			w.ok(b.Broadcast("t", "", make([]byte, 1000)))
		}
		w.ok(<-leaveAndStop(b, time.Minute))
		expect(w, []int{len(drain(got))}, 30)
		time.Sleep(time.Minute)
		began := time.Now()
		w.ok(a.Broadcast("t", "", nil))
		w.ok(a.Leave(time.Minute))
		expect(w, []time.Duration{time.Since(began)}, 0)
	})
}

func TestLaterBroadcastsDoNotHoldALeaveBack(t *testing.T) {
	simulate(t, func(w *network) {
		_, b := w.start("a", Options{}), w.start("b", Options{})
		w.ok(b.Broadcast("t", "k", nil))
		left := leaveAndStop(b, time.Minute)
		for range 100 {
			for _, key := range "klmn" {
				_ = b.Broadcast("t", string(key), make([]byte, 1000)) // fails after the shutdown
			}
			time.Sleep(100 * time.Millisecond)
		}
		expect(w, drain(left), nil)
	})
}

func TestLeaveWaitsForASendUnderWay(t *testing.T) {
	simulate(t, func(w *network) {
		_, b := withoutConnections(w.start("a", Options{})), w.start("b", Options{})
		w.throttle("a", time.Millisecond)
		sent := inBackground(func() error { return b.Send(w.Context(), "a", "t", []byte(large)) })
		w.ok(<-leaveAndStop(b, time.Minute))
		w.ok(<-sent)
	})
}

// distantConn takes bytes at once, as a kernel does, and delivers them late.
type distantConn struct{ net.Conn }

func (c distantConn) Write(data []byte) (int, error) {
	data = bytes.Clone(data)
	time.AfterFunc(4*time.Second, func() { _, _ = c.Conn.Write(data) })
	return len(data), nil
}

func (distantConn) Close() error { return nil }

func TestALeaveDoesNotOvertakeAReplyOnAStream(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", answersAfter(time.Second))
		w.shapeStreamsTo("a", func(conn net.Conn) net.Conn { return distantConn{conn} })
		call := w.askForWork(a, "b", large)
		w.ok(<-leaveAndStop(b, time.Minute))
		w.ok(<-call)
	})
}

func TestAReplyJustBehindTheNewsOfALeaveCounts(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.start("a", Options{}), w.start("b", answersAfter(200*time.Millisecond))
		call := w.askForWork(a, "b", "")
		a.onLeave("b")
		w.ok(<-call)
	})
}

func TestARequestEndsOneProbeTimeoutAfterTheLeaveOfAMemberThatStaysAway(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.start("a", Options{}), w.start("b", answersAfter(2*time.Second))
		call := w.askForWork(a, "b", "")
		left := time.Now()
		a.onLeave("b")
		w.fails(<-call, ErrNoMember)
		expect(w, []time.Duration{time.Since(left)}, a.config.ProbeTimeout)
	})
}

// A busy caller may hear of a leave only when the member's next run has its request already.
func TestLateNewsOfALeaveSparesTheRequestsToTheNextRun(t *testing.T) {
	for delay, expected := range map[time.Duration]error{2 * time.Second: nil, 30 * time.Second: ErrNoMember} {
		simulate(t, func(w *network) {
			a, b := w.start("a", Options{}), w.start("b", answersAfter(delay))
			call := w.askForWork(a, "b", "")
			a.onLeave("b")
			time.Sleep(a.config.GossipInterval)
			a.onAlive(b.LocalNode())
			w.fails(<-call, expected)
		})
	}
}

func TestLateNewsOfALeaveDoesNotRemoveTheNextRun(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", Options{})
		time.Sleep(5 * time.Second)
		late, from := make(chan *memberlist.Packet, 100), b.config.Transport.(*port).address
		w.drop(func(_, to string, packet []byte) bool {
			if to != "a" || packet == nil {
				return false
			}
			late <- &memberlist.Packet{Buf: bytes.Clone(packet), From: from, Timestamp: time.Now()}
			return true
		})
		w.ok(<-leaveAndStop(b, time.Minute))
		w.drop(nil)
		w.start("b", Options{})
		time.Sleep(time.Second)
		w.isolate("b") // or the answer to a ping might tell it of the leave
		for _, packet := range drain(late) {
			a.config.Transport.(*port).packets <- packet
		}
		time.Sleep(time.Second)
		expect(w, []int{a.NumMembers()}, 2)
	})
}

// announcer counts a node's announcements, each of which asks for the metadata.
type announcer struct {
	noDelegate
	count atomic.Int64
}

func (d *announcer) NodeMeta(int) []byte {
	d.count.Add(1)
	return nil
}

func TestJoinAnnouncesAgainOnlyOnceAndOnlyIfTheSeedListsUs(t *testing.T) {
	simulate(t, func(w *network) {
		w.start("a", Options{})
		var d announcer
		b := w.create("b", Options{}, func(config *memberlist.Config) { config.Delegate = &d })
		var counts []int64
		for range 3 {
			w.joinOnly(b, "a")
			counts = append(counts, d.count.Load())
		}
		expect(w, counts, 1, 2, 2)
	})
}
