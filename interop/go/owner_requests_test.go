//go:build go1.25

package cluster

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// saysItsName answers "who" at once, and "work" after a minute.
func saysItsName() Options {
	return Options{OnRequest: map[string]Handler{
		"who": func(_ context.Context, m Message) ([]byte, error) { return []byte(m.Node.config.Name), nil },
		"work": func(ctx context.Context, _ Message) ([]byte, error) {
			select {
			case <-ctx.Done():
			case <-time.After(time.Minute):
			}
			return nil, nil
		},
	}}
}

// keyOf returns a key whose owners are these letters, in this order.
func keyOf(names string) string {
	var members []*memberlist.Node
	for _, name := range names {
		members = append(members, &memberlist.Node{Name: string(name)})
	}
	for number := 0; ; number++ {
		order := ""
		for _, owner := range Owners(members, strconv.Itoa(number), len(names)) {
			order += owner.Name
		}
		if order == names {
			return strconv.Itoa(number)
		}
	}
}

func (w *network) askOwner(n *Node, owners, topic, expected string, filter func(*memberlist.Node) bool) chan error {
	return inBackground(func() error {
		reply, err := n.RequestOwner(w.within(time.Hour), keyOf(owners), topic, nil, filter)
		if string(reply) != expected {
			w.Errorf("the reply is %q, not %q", reply, expected)
		}
		return err
	})
}

func TestRequestOwnerSkipsMembersThatAreFilteredOutOrLeaving(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", saysItsName()), w.start("b", saysItsName())
		w.start("c", Options{})
		serves := func(m *memberlist.Node) bool { return m.Name != "c" }
		w.ok(<-w.askOwner(a, "cba", "who", "b", serves))
		w.fails(<-w.askOwner(a, "cba", "who", "", func(*memberlist.Node) bool { return false }), ErrNoMember)

		work := w.askOwner(b, "abc", "work", "", nil)
		left := leaveAndStop(b, time.Hour)
		w.ok(<-w.askOwner(a, "cba", "who", "a", serves))
		w.ok(<-work)
		w.ok(<-left)
	})
}

func TestRequestOwnerDoesNotRepeatWhatMayHaveBeenHandled(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", saysItsName())
		w.start("b", saysItsName())
		call := w.askOwner(a, "ba", "work", "", nil)
		w.isolate("b")
		w.fails(<-call, ErrNoMember)
	})
}

func TestRequestOwnerWaitsUntilTheNodeIsReady(t *testing.T) {
	simulate(t, func(w *network) {
		a, c := w.create("a", saysItsName()), w.create("c", saysItsName())
		for _, n := range []*Node{a, c} {
			w.fails(n.JoinUntilReady(w.within(time.Second), seed("b")), context.DeadlineExceeded)
		}
		_, err := a.RequestOwner(w.within(time.Second), "key", "who", nil, nil)
		w.fails(err, context.DeadlineExceeded)
		_, err = a.RequestOwner(w.within(time.Second), "key", "who", make([]byte, maxPayloadBytes+1), nil)
		w.fails(err, ErrLimit)

		abandoned := w.askOwner(c, "c", "who", "", nil)
		w.ok(c.Leave(time.Second))
		w.fails(<-abandoned, ErrShutdown)

		call := w.askOwner(a, "ba", "who", "b", nil)
		w.create("b", saysItsName())
		w.ok(<-call)
	})
}

func TestAllWaitingCallsOfRequestOwnerWakeAtOnce(t *testing.T) {
	for name, row := range map[string]struct {
		endWait func(*Node)
		err     error
	}{
		"ready":     {func(n *Node) { n.countJoins(-1) }, ErrNoMember}, // the filter accepts nobody
		"leaving":   {func(n *Node) { go n.Leave(time.Second) }, ErrShutdown},
		"shut down": {func(n *Node) { _ = n.Shutdown() }, ErrShutdown},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *network) {
				a := w.create("a", saysItsName())
				a.countJoins(+2)
				var calls []chan error
				for range 10 {
					calls = append(calls, w.askOwner(a, "a", "who", "", func(*memberlist.Node) bool { return false }))
				}
				a.countJoins(-1)
				synctest.Wait()
				a.mu.Lock()
				open := len(a.openWork)
				a.mu.Unlock()
				expect(w, []int{open}, 10)
				began := time.Now() // on virtual time, which passes only if a call sleeps
				row.endWait(a)
				for _, call := range calls {
					w.fails(<-call, row.err)
				}
				expect(w, []time.Duration{time.Since(began)}, 0)
			})
		})
	}
}

// startsToServe gives a running node the handlers of saysItsName, as a C++ member can do. No
// request may be under way.
func startsToServe(n *Node) {
	synctest.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.options.OnRequest = saysItsName().OnRequest
}

func TestRequestOwnerSkipsAMemberWithoutAHandlerForOneSecond(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", saysItsName()), w.start("b", answersAfter(0))
		for range 3 {
			w.ok(<-w.askOwner(a, "ba", "who", "a", nil))
		}
		expect(w, []uint64{b.Stats().Received}, 1)
		w.ok(<-w.askOwner(a, "ba", "work", "", nil)) // the refusal was for another topic
		expect(w, []uint64{b.Stats().Received}, 2)
		time.Sleep(700 * time.Millisecond) // askOwner takes 100 ms of virtual time
		w.ok(<-w.askOwner(a, "ba", "who", "a", nil))
		expect(w, []uint64{b.Stats().Received}, 3)
	})
}

func TestRequestOwnerAsksRefusersAgainBeforeItFails(t *testing.T) {
	for _, hasLeaver := range []bool{false, true} {
		simulate(t, func(w *network) {
			a, b, expected := w.start("a", Options{}), w.start("b", Options{}), ErrNoHandler
			if hasLeaver {
				w.start("c", saysItsName()).isLeaving.Store(true)
				expected = ErrNoMember
			}
			for range 2 {
				err := <-w.askOwner(a, "cab", "who", "", nil)
				w.fails(err, expected)
				expect(w, []bool{errors.Is(err, ErrNoHandler) == errors.Is(err, ErrNoMember)}, false)
			}
			expect(w, []uint64{b.Stats().Received}, 2)
			startsToServe(b)
			w.ok(<-w.askOwner(a, "cab", "who", "b", nil))
			expect(w, []bool{a.refusers.has("who", "a"), a.refusers.has("who", "b")}, true, false)
		})
	}
}

func TestRequestOwnerAsksAtMost64Members(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.create("a", Options{}, quiet)
		var others []*Node
		for i := range 70 {
			others = append(others, w.create(string([]byte{byte(128 + i)}), Options{}, quiet))
			w.joinOnly(others[i], "a")
		}
		askAll := func() (asked uint64, err error) {
			_, err = a.RequestOwner(w.within(time.Minute), "key", "who", nil, func(m *memberlist.Node) bool { return m.Name != "a" })
			for _, n := range others {
				asked += min(n.Stats().Received, 1)
			}
			return asked, err
		}
		for _, expected := range []uint64{64, 70} { // the second call begins with the other six
			asked, err := askAll()
			w.fails(err, ErrNoHandler)
			expect(w, []uint64{asked}, expected)
			expect(w, []bool{strings.HasSuffix(err.Error(), "a filter")}, true)
		}
	})
}

func TestTheMemoryOfRefusalsIsBounded(t *testing.T) {
	simulate(t, func(w *network) {
		var r refusers
		for i := range 2 * maxRefusers {
			r.add(strconv.Itoa(i), "a")
		}
		expect(w, []int{len(r.until), len(r.order)}, maxRefusers, maxRefusers)
		time.Sleep(refusalMemory)
		r.add("t", "a")
		expect(w, []int{len(r.until), len(r.order)}, 1, 1)
	})
}
