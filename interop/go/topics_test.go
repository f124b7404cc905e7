//go:build go1.25

package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

func inbox() (chan string, Options) {
	got := make(chan string, 100)
	return got, Options{OnMessage: func(m Message) { got <- fmt.Sprintf("%s %s %s", m.Sender, m.Topic, m.Payload) }}
}

func TestMessagesOfAnySizeArrive(t *testing.T) {
	simulate(t, func(w *network) {
		got, options := inbox()
		a, _ := w.start("a", Options{}), w.start("b", options)
		for _, payload := range []string{"", "hi", strings.Repeat("x", 90_000)} {
			w.ok(a.Send(w.Context(), "b", "chat", []byte(payload)))
			expect(w, []string{<-got}, "a chat "+payload)
		}
		w.fails(a.Send(w.Context(), "z", "chat", nil), ErrNoMember)
		w.fails(a.Send(w.Context(), "b", "", nil), ErrInvalid)
	})
}

func TestAMessageWaitsTwoSecondsForItsSenderToJoin(t *testing.T) {
	simulate(t, func(w *network) {
		got, options := inbox()
		a := w.start("a", options)
		for _, topic := range []string{"old", "recent"} {
			a.receive(envelope{sender: "b", topic: topic})
			time.Sleep(1500 * time.Millisecond)
		}
		w.start("b", Options{})
		expect(w, drain(got), "b recent ")
	})
}

func TestTopicsOfTablesNeverReachTheApplication(t *testing.T) {
	simulate(t, func(w *network) {
		got, options := inbox()
		a, _ := w.start("a", options), w.start("b", Options{})
		a.receive(envelope{sender: "b", topic: "$table/t"})
		a.receive(envelope{kind: kindBroadcast, number: 1, sender: "b", topic: "$table/t"})
		expect(w, drain(got))
		w.fails(a.Broadcast("$table/t", "", nil), ErrInvalid)
		_, err := Create(&a.config, Options{OnRequest: map[string]Handler{"$table/t": nil}})
		w.fails(err, ErrInvalid)
	})
}

func TestBroadcastsAreDeliveredOnceAndPassedOn(t *testing.T) {
	simulate(t, func(w *network) {
		got, options := inbox()
		a, _ := w.start("a", options), w.start("b", Options{})
		for _, e := range []envelope{
			{number: 5000, topic: "first"}, {number: 5000, topic: "again"}, {number: 3977, topic: "late"},
			{number: 3975, topic: "stale"}, {number: 1 << 62, topic: "future"},
			{number: 5002, topic: "keyed", key: "k"}, {number: 5001, topic: "keyed", key: "k"},
		} {
			e.kind, e.sender = kindBroadcast, "b"
			a.receive(e)
		}
		expect(w, drain(got), "b first ", "b late ", "b keyed ")
		expect(w, []int{len(a.takeBroadcasts(0, 1400))}, 3)
	})
}

func TestOwnBroadcastsAreBounded(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", Options{})
		w.fails(a.Broadcast("t", "", make([]byte, 1400)), ErrLimit)
		for range 2 * maxNumberSpread {
			w.ok(a.Broadcast("t", "replaced", nil))
		}
		for range maxNumberSpread {
			w.ok(a.Broadcast("t", "", nil))
		}
		w.fails(a.Broadcast("t", "", nil), ErrBusy)
	})
}

// talkative fills every packet that it is offered.
type talkative struct {
	noDelegate
	heard signal
}

func (talkative) NodeMeta(int) []byte { return []byte("meta") }
func (d talkative) NotifyMsg([]byte)  { d.heard.raise() }
func (talkative) GetBroadcasts(overhead, limit int) [][]byte {
	return [][]byte{make([]byte, limit-overhead)}
}

func TestTheApplicationsDelegatesWorkBesideTopics(t *testing.T) {
	simulate(t, func(w *network) {
		got, options := inbox()
		d, events := talkative{heard: make(signal, 1)}, make(chan memberlist.NodeEvent, 100)
		use := func(c *memberlist.Config) { c.Delegate, c.Events = d, &memberlist.ChannelEventDelegate{Ch: events} }
		a, _ := w.start("a", options, use), w.start("b", options, use)
		payload := strings.Repeat("x", a.packetRoom("t"))
		w.ok(a.Broadcast("t", "", []byte(payload)))
		time.Sleep(20 * time.Second)
		expect(w, drain(got), "a t "+payload)
		expect(w, []int{len(d.heard), len(events)}, 1, 4)
		expect(w, []string{string((<-events).Node.Meta)}, "meta")
	})
}

func TestARequestEndsWithItsReplyOrAReason(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", Options{})
		w.start("b", Options{OnRequest: map[string]Handler{
			"echo": func(_ context.Context, m Message) ([]byte, error) { return m.Payload, nil },
			"fail": func(context.Context, Message) ([]byte, error) { return nil, errors.New("no") },
			"hang": func(ctx context.Context, _ Message) ([]byte, error) { <-ctx.Done(); return nil, nil },
		}})
		for _, request := range []func(context.Context, string, string, []byte) ([]byte, error){a.Request, a.RequestReliable} {
			for _, payload := range []string{"hi", strings.Repeat("x", 90_000)} {
				reply, err := request(w.within(time.Second), "b", "echo", []byte(payload))
				w.ok(err)
				expect(w, []string{string(reply)}, payload)
			}
		}
		ask := func(topic string, timeout time.Duration) error {
			_, err := a.Request(w.within(timeout), "b", topic, nil)
			return err
		}
		w.fails(ask("other", time.Second), ErrNoHandler)
		w.fails(ask("fail", time.Second), ErrFailed)
		for range maxHandlers {
			w.fails(ask("hang", 20*time.Millisecond), context.DeadlineExceeded)
		}
		w.fails(ask("echo", time.Second), ErrFailed)
		w.fails(ask("echo", time.Second), ErrOverloaded)
		w.isolate("b")
		w.fails(ask("echo", time.Hour), ErrNoMember)
		w.ok(a.Shutdown())
		w.fails(ask("echo", time.Second), ErrShutdown)
	})
}

// The vectors are those of tests/unit/cluster/service_test.cpp.
func TestOwnersEqualThoseInCpp(t *testing.T) {
	members := []*memberlist.Node{{Name: "anna"}, {Name: "bert"}, {Name: "cleo"}}
	anna, bert, cleo := members[0], members[1], members[2]
	expect(t, Owners(members, "sky", 3), anna, cleo, bert)
	expect(t, Owners(members, "sea", 3), anna, bert, cleo)
	expect(t, Owners(members, "", 100), anna, cleo, bert)
	expect(t, Owners(members, "été", 3), cleo, bert, anna)
	expect(t, Owners(members, "grass", 1), cleo)
	expect(t, slices.Concat(Owners(members, "sky", -1), Owners(nil, "sky", 1)))
	expect(t, []*memberlist.Node{Owner(nil, "sky")}, nil)

	members, owners := []*memberlist.Node{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}, {Name: "e"}}, ""
	for i := range 30 {
		owners += Owner(members, fmt.Sprint("clé ", i)).Name
	}
	ranking := ""
	for _, owner := range Owners(members, "clé 0", 9) {
		ranking += owner.Name
	}
	expect(t, []string{owners, ranking}, "ccedeeabdccaecccecccacbcceacdd", "cebad")
}
