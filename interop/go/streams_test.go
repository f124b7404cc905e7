package cluster

import (
	"crypto/rand"
	"net"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

func TestMemberlistReadsOurStreamsWithEverySetting(t *testing.T) {
	for bits := range 16 {
		simulate(t, func(w *network) {
			settings := func(c *memberlist.Config) {
				c.EnableCompression, c.ProtocolVersion, c.BindPort = bits&1 != 0, uint8(1+bits&2), 1
				c.SecretKey, c.Label = make([]byte, 4*(bits&4)), "my label"[:bits&8]
			}
			a, _ := w.start("a", Options{}, settings), w.start("b", answersAfter(0), settings)
			reply, err := a.Request(w.within(time.Second), "b", "work", []byte(large))
			w.ok(err)
			expect(w, []string{string(reply)}, large)
		})
	}
}

func TestAStreamIsCompressedOnlyIfThatShrinksIt(t *testing.T) {
	random := make([]byte, len(large))
	rand.Read(random)
	for message, most := range map[string]int{large: 300, string(random): len(random) + 20} {
		if data, err := encodeStream(memberlist.DefaultLANConfig(), []byte(message)); err != nil || len(data) > most {
			t.Fatalf("got %d bytes and %v, expected at most %d", len(data), err, most)
		}
	}
}

func TestAFrozenMemberTakesLittleRoomAndGivesItBack(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("bc", quiet)
		a, payload := w.start("a", Options{}, quiet), make([]byte, 1<<20)
		w.shapeStreamsTo("b", func(net.Conn) net.Conn {
			unread, _ := net.Pipe()
			return unread
		})
		send := func() error { return a.Send(w.within(time.Hour), "b", "t", payload) }
		stuck := []chan error{inBackground(send), inBackground(send), inBackground(send)}
		expect(w, []int64{a.heldBytes.Load() >> 20}, 1)
		w.ok(a.Send(w.within(time.Second), "c", "t", payload))
		for _, result := range stuck {
			w.fails(<-result, os.ErrDeadlineExceeded)
		}
		expect(w, []int64{a.heldBytes.Load(), a.members["b"].lane.bytes.Load(), int64(len(a.streams))}, 0, 0, 0)
	})
}

func TestASendThatGivesUpWaitingKeepsNoPlace(t *testing.T) {
	simulate(t, func(w *network) {
		free, full := make(semaphore, 1), make(semaphore)
		expect(w, []bool{acquireAll(w.within(time.Second), []semaphore{free, full}), free.tryAcquire()}, false, true)
	})
}

func TestRepliesToAnUnreachableCallerDoNotBlockOtherCallers(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", answersAfter(0), quiet)
		b, c := w.start("b", Options{}, quiet), w.start("c", Options{}, quiet)
		w.drop(func(_, to string, _ []byte) bool { return to == "b" })
		ctx := w.within(time.Minute)
		for range cap(a.handlers) {
			go func() { _, _ = b.RequestReliable(ctx, "a", "work", nil) }()
		}
		time.Sleep(2 * a.config.ProbeTimeout)
		w.ok(<-w.askForWork(c, "a", ""))
		_, err := c.RequestReliable(ctx, "b", "work", nil)
		w.fails(err, ErrStream)
	})
}
