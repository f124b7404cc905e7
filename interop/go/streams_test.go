//go:build go1.25

package cluster

import (
	"context"
	"crypto/rand"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// sendOnce sends as to a member that is known to lack connections.
func sendOnce(ctx context.Context, n *Node, member string, payload []byte) error {
	return n.send(ctx, member, envelope{topic: "t", payload: payload}, false)
}

func TestMemberlistReadsOurStreamsWithEverySetting(t *testing.T) {
	for bits := range 16 {
		simulate(t, func(w *network) {
			settings := func(c *memberlist.Config) {
				c.EnableCompression, c.ProtocolVersion, c.BindPort = bits&1 != 0, uint8(1+bits&2), 1
				c.SecretKey, c.Label = make([]byte, 4*(bits&4)), "my label"[:bits&8]
			}
			a, _ := w.start("a", Options{}, settings), withoutConnections(w.start("b", answersAfter(0), settings))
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
		buffers := streamBuffers{message: []byte(message)}
		if data, err := buffers.encodeStream(memberlist.DefaultLANConfig()); err != nil || len(data) > most {
			t.Fatalf("got %d bytes and %v, expected at most %d", len(data), err, most)
		}
	}
}

func TestStreamsFollowEnableCompression(t *testing.T) {
	for _, compresses := range []bool{false, true} {
		simulate(t, func(w *network) {
			setting := func(c *memberlist.Config) { c.EnableCompression = compresses }
			a, _ := w.start("a", Options{}, quiet, setting), withoutConnections(w.start("b", answersAfter(0), quiet, setting))
			link := w.throttle("b", 0)
			const size = 64_000
			_, err := a.Request(w.within(time.Second), "b", "work", make([]byte, size))
			w.ok(err)
			expect(w, []bool{link.bytes.Load() < size}, compresses)
		})
	}
}

func TestOverlappingStreamsKeepTheirOwnBytes(t *testing.T) {
	simulate(t, func(w *network) {
		settings := func(c *memberlist.Config) { c.EnableCompression, c.SecretKey = false, make([]byte, 16) }
		a, _ := w.start("a", Options{}, settings), withoutConnections(w.start("b", answersAfter(0), settings))
		w.throttle("b", time.Microsecond)
		ctx := w.within(time.Minute)
		var callers sync.WaitGroup
		for i := range 3 * maxStreamsPerMember {
			callers.Go(func() {
				payload := strings.Repeat(rand.Text(), 200-i)
				if reply, err := a.Request(ctx, "b", "work", []byte(payload)); string(reply) != payload {
					w.Errorf("request %d got other bytes and %v", i, err)
				}
			})
		}
		callers.Wait()
	})
}

func TestAFrozenMemberTakesLittleRoomAndGivesItBack(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("bc", quiet)
		a, payload := w.start("a", Options{}, quiet), make([]byte, 1<<20)
		w.shapeStreamsTo("b", func(net.Conn) net.Conn {
			unread, _ := net.Pipe()
			return unread
		})
		send := func() error { return sendOnce(w.within(time.Hour), a, "b", payload) }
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

// keptConn is a stream whose receiver takes all bytes, and closes only when the test says so.
type keptConn struct {
	net.Conn
	open *atomic.Int32
	once sync.Once
}

func (c *keptConn) Write(data []byte) (int, error) { return len(data), nil }

func (c *keptConn) Close() error {
	c.once.Do(func() { c.open.Add(-1) })
	return c.Conn.Close()
}

// keepStreams returns the receivers' ends of all streams, and how many their senders have not
// closed.
func (w *network) keepStreams() (receivers chan net.Conn, open *atomic.Int32) {
	receivers, open = make(chan net.Conn, 1024), &atomic.Int32{}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.shape = func(_ string, conn net.Conn) net.Conn {
		conn.Close()
		near, far := net.Pipe()
		receivers <- far
		open.Add(1)
		return &keptConn{Conn: near, open: open}
	}
	return receivers, open
}

func TestTheReceiverClosesAStreamFirstWithoutDelayingItsSender(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("b", quiet)
		a := w.start("a", Options{}, quiet)
		receivers, open := w.keepStreams()
		for range 2 * maxClosingStreams { // each gives its place back
			began := time.Now()
			w.ok(sendOnce(w.Context(), a, "b", []byte(large)))
			expect(w, []time.Duration{time.Since(began)}, 0)
			synctest.Wait()
			expect(w, []int32{open.Load()}, 1)
			w.ok((<-receivers).Close())
			synctest.Wait()
			expect(w, []int32{open.Load()}, 0)
		}
	})
}

func TestStreamsThatNoReceiverClosesAreBoundedInNumberAndTime(t *testing.T) {
	simulate(t, func(w *network) {
		const names = "bcdef"
		w.plain(names, quiet)
		a := w.start("a", Options{}, quiet)
		_, open := w.keepStreams()
		for i, name := range names {
			for range maxClosingStreamsPerMember + 1 {
				w.ok(sendOnce(w.Context(), a, string(name), []byte(large)))
			}
			synctest.Wait()
			expect(w, []int{int(open.Load())}, min((i+1)*maxClosingStreamsPerMember, maxClosingStreams))
		}
		time.Sleep(a.config.TCPTimeout)
		synctest.Wait()
		expect(w, []int{int(open.Load()), len(a.closingStreams), len(a.members["f"].lane.closingStreams)}, 0, 0, 0)
	})
}
