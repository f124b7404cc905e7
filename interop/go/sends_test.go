//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestABurstOfRequestsIsAnswered(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		s.delay.Store(int64(time.Millisecond))
		w.echoes(a, "b", []byte(large))
		var callers sync.WaitGroup
		for _, word := range numbers(3000) {
			callers.Go(func() {
				if _, err := a.Request(w.Context(), "b", "work", []byte(word)); err != nil {
					w.Error(err)
				}
			})
		}
		callers.Wait()
		expect(w, []int{len(s.handled())}, 3001)
	})
}

func TestMessagesWaitAtTheirSenderWhileTheInboxIsFull(t *testing.T) {
	simulate(t, func(w *network) {
		a, s := w.pair()
		s.delay.Store(int64(time.Second))
		for _, word := range numbers(40) {
			w.ok(a.Post(w.Context(), "b", "t", padded(word, 1<<20)))
		}
		time.Sleep(2 * time.Second)
		expect(w, []bool{a.postedBytes.Load() > 10<<20, timeOf(func() { w.echoes(a, "b", []byte("x")) }) < 2*time.Second}, true, true)
		w.ok(a.Leave(0))
		w.ok(w.nodes[1].Leave(0))
		expect(w, slices.DeleteFunc(s.handled(), func(word string) bool { return word == "x" }), numbers(40)...)
	})
}

func TestAHandlerGetsItsReplyAlthoughTheInboxIsFull(t *testing.T) {
	simulate(t, func(w *network) {
		var handled atomic.Int64
		a := w.start("a", answersAfter(time.Millisecond))
		w.start("b", Options{OnMessage: func(m Message) {
			if _, err := m.Node.Request(w.within(time.Second), "a", "work", m.Payload[:20_000]); err != nil {
				w.Error(err)
			}
			time.Sleep(100 * time.Millisecond)
			handled.Add(1)
		}})
		for range 40 {
			w.ok(a.Post(w.Context(), "b", "t", make([]byte, 1<<20)))
		}
		w.eventually("all are handled", func() bool { return handled.Load() == 40 })
	})
}

func TestASenderThatOwesAnAnswerIsNotToldToWait(t *testing.T) {
	simulate(t, func(w *network) {
		released := make(chan struct{})
		defer close(released)
		w.start("a", answersAfter(time.Second))
		b := w.start("b", Options{OnMessage: func(Message) { <-released }})
		takes := func() (count int, verdict byte) {
			for e := (envelope{sender: "a", topic: "t", payload: make([]byte, 1<<20-2), arrival: arrival{way: inRecord}}); ; count++ {
				if verdict, _ = b.receive(e); verdict != verdictAccepted {
					return count, verdict
				}
				synctest.Wait()
			}
		}
		count, verdict := takes()
		expect(w, []int{count, int(verdict)}, 1+24, verdictFull)
		call := w.askForWork(b, "a", large)
		count, verdict = takes()
		expect(w, []int{count, int(verdict)}, 256-24, verdictOverloaded)
		w.ok(<-call)
		_, verdict = takes()
		expect(w, []byte{verdict}, verdictFull)
	})
}

func TestPostsInPacketsLeaveInOrder(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		withoutConnections(w.nodes[1])
		w.learnsOf(a, "b")
		sent := make(chan string, 1000)
		w.drop(func(_, _ string, packet []byte) bool {
			if _, word, isPost := bytes.Cut(packet, []byte("orderedaword")); isPost {
				sent <- string(word)
			}
			return false
		})
		for _, word := range numbers(1000) {
			w.ok(a.Post(w.Context(), "b", "ordered", []byte("word"+word)))
		}
		expect(w, []int{len(sent)}, 1000)
		expect(w, drain(sent), numbers(1000)...)
	})
}

func TestALostRequestIsRepeatedToAMemberThatHasJustLeft(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.drop(func(_, _ string, packet []byte) bool { return packet != nil })
		call := w.askForWork(a, "b", "")
		w.nodes[1].isLeaving.Store(true)
		a.onLeave("b")
		w.fails(<-call, ErrLeaving)
	})
}

func TestAMemberThatClosesAfterEachGreetingIsNotDialedWithoutEnd(t *testing.T) {
	simulate(t, func(w *network) {
		p := w.play(true)
		p.step([]string{"sends"}, nil)
		for range maxLinkFailures {
			p.step([]string{"dials", "1"}, nil)
			p.conn.Close()
		}
		w.fails(<-p.sends[0], ErrStream)
	})
}

func TestHandlersMaySendToEachOther(t *testing.T) {
	simulate(t, func(w *network) {
		var ended atomic.Int64
		bounce := Options{OnMessage: func(m Message) {
			if len(m.Payload) == 0 {
				ended.Add(1)
			} else if err := m.Node.Send(w.Context(), m.Sender, "t", m.Payload[1:]); err != nil {
				w.Error(err)
			}
		}}
		a, _ := w.start("a", bounce), w.start("b", bounce)
		for range 10 {
			w.ok(a.Post(w.Context(), "b", "t", make([]byte, 20)))
		}
		synctest.Wait()
		expect(w, []int64{ended.Load()}, 10)
	})
}

func TestPostsToASilentMemberAreBoundedAndReported(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.learnsOf(a, "b")
		w.isolate("b")
		log := w.listenTo(a)
		for range maxPostsPerMember {
			w.ok(a.Post(w.Context(), "b", "t", nil))
		}
		w.fails(a.Post(w.within(time.Second), "b", "t", nil), context.DeadlineExceeded)
		time.Sleep(time.Minute)
		expect(w, []int{len(log.linesWith(`A post to "b" has failed`)), int(a.postedBytes.Load())}, 1, 0)

		payload, taken := make([]byte, 16<<20), 0
		for ; a.Post(w.Context(), "b", "t", payload) == nil; taken++ {
		}
		w.fails(a.Post(w.Context(), "b", "t", payload), ErrBusy)
		expect(w, []int{taken}, maxHeldBytes/len(payload)-1)
		w.givesUp(a.Leave(0), strconv.Itoa(taken)+" unsent messages")
	})
}

func TestANewcomersMessageWaitsUntilItsReceiverListsIt(t *testing.T) {
	for _, isListed := range []bool{true, false} {
		simulate(t, func(w *network) {
			s := &service{}
			job, b := w.create("j", Options{}, quiet), w.create("b", s.options(), quiet)
			w.drop(func(_, _ string, packet []byte) bool { return packet != nil })
			job.onAlive(b.LocalNode())
			sent := inBackground(func() error { return job.Send(w.Context(), "b", "t", []byte("early")) })
			if time.Sleep(3 * time.Second); isListed {
				b.onAlive(job.LocalNode())
				w.ok(<-sent)
				expect(w, s.handled(), "early")
			} else {
				w.fails(<-sent, errUnlisted)
				expect(w, s.handled())
			}
		})
	}
}

func TestALeaveHandlesEachMessageThatItHasConfirmed(t *testing.T) {
	simulate(t, func(w *network) {
		s := &service{}
		s.delay.Store(int64(20 * time.Millisecond))
		a, b := w.start("a", Options{}, quiet), w.start("b", s.options())
		// The sender does not hear of the leave.
		w.drop(func(_, to string, packet []byte) bool { return to == "a" && packet != nil })
		left, confirmed := make(chan error, 1), 0
		for ; a.Send(w.within(time.Second), "b", "t", nil) == nil; confirmed++ {
			if time.Sleep(10 * time.Millisecond); confirmed == 100 {
				go func() { left <- errors.Join(b.Leave(0), b.Shutdown()) }()
			}
		}
		w.ok(<-left)
		expect(w, []int{len(s.handled())}, confirmed)
	})
}

func TestALeaveRepeatsTheAnswersWhosePacketsMayBeLost(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), w.start("b", answersAfter(0))
		w.drop(func(from, _ string, packet []byte) bool {
			// The answer is lost, and no repeat gets through.
			return (from == "b" && bytes.Contains(packet, []byte(magic))) || (from == "a" && packet == nil)
		})
		call := w.askForWork(a, "b", "")
		w.ok(<-leaveAndStop(b, time.Minute))
		w.ok(<-call)
	})
}

func TestRequestOwnerMovesOnIfAnUnsentRequestsMemberLeaves(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.pair()
		w.isolate("b")
		call := w.askForWork(a, "b", large)
		a.onLeave("b")
		err := <-call
		w.fails(err, ErrNoMember)
		expect(w, []bool{errors.As(err, &goneMeanwhile{})}, false)
	})
}
