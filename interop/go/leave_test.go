//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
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

func TestLeaveGivesUpAfterHalfOfItsTimeout(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", answersAfter(15*time.Second))
		call := w.askForWork(a, "b", "")
		w.ok(<-leaveAndStop(b, 20*time.Second))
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
		_, b := w.start("a", Options{}), w.start("b", Options{})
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
