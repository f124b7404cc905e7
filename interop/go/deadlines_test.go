//go:build go1.25

package cluster

import (
	"bytes"
	"context"
	"encoding/hex"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// recordRequests returns the packets in which a sends a request of this topic, or its preface.
func (w *network) recordRequests(topic string) chan []byte {
	packets := make(chan []byte, 1024)
	w.drop(func(from, _ string, packet []byte) bool {
		if from == "a" && bytes.Contains(packet, []byte(topic+"a")) {
			packets <- bytes.Clone(packet)
		}
		return false
	})
	return packets
}

func hasPreface(packet []byte) bool { return bytes.Contains(packet, []byte(prefaceTopic)) }

// answerDials plays the member b on each stream, once the keep request has come, and counts them.
func (w *network) answerDials(answer func(net.Conn)) *atomic.Int32 {
	dials := &atomic.Int32{}
	w.shapeStreamsTo("b", func(conn net.Conn) net.Conn {
		conn.Close()
		near, far := net.Pipe()
		dials.Add(1)
		go func() {
			request := make([]byte, 20)
			if _, _ = io.ReadFull(far, request); hex.EncodeToString(request) != "0882a44b656570c3aa557365724d73674c656e00" {
				w.Errorf("%q is no keep request", request)
			}
			answer(far)
		}()
		return near
	})
	return dials
}

func greet(conn net.Conn) { _, _ = conn.Write([]byte("a greeting")) }

func TestARequestTellsItsTimeLeftAndItsAddressee(t *testing.T) {
	for timeout, timeLeft := range map[time.Duration]string{2 * time.Second: "0000000077359400", 3 * maxTimeLeft: "00e013a65b460000"} {
		simulate(t, func(w *network) {
			a, _ := w.start("a", Options{}, quiet), w.start("b", answersAfter(0), quiet)
			packets := w.recordRequests("work")
			_, err := a.Request(w.within(timeout), "b", "work", []byte("hi"))
			w.ok(err)
			expected := "07 02 0020 001a 08 894d4c54 01 06 03 00 0001 0000000000000019 24746f 61" + timeLeft + "62 08 894d4c54 01 04"
			afterChecksum := hex.EncodeToString((<-packets)[5:])
			if !strings.HasPrefix(afterChecksum, strings.ReplaceAll(expected, " ", "")) {
				w.Fatalf("got %s, expected %s", afterChecksum, expected)
			}
		})
	}
}

func TestADeadlineThatHasJustPassedIsNotToldAsNone(t *testing.T) {
	for _, timeLeft := range []time.Duration{0, -time.Second} {
		expect(t, []uint64{be.Uint64((&Node{}).prefaceOf(nil, "b", timeLeft).payload)}, 1)
	}
}

func TestMemberlistReadsOurPrefacesWithEverySetting(t *testing.T) {
	for bits := range 16 {
		simulate(t, func(w *network) {
			settings := func(c *memberlist.Config) {
				c.EnableCompression, c.ProtocolVersion, c.BindPort = bits&1 != 0, uint8(1+bits&2), 1
				c.SecretKey, c.Label = make([]byte, 4*(bits&4)), "my label"[:bits&8]
			}
			a, b := w.start("a", Options{}, settings), w.start("b", answersAfter(0), settings)
			log := w.listenTo(b)
			reply, err := a.Request(w.within(time.Second), "b", "work", []byte(large[:1000]))
			w.ok(err)
			expect(w, []string{string(reply)}, large[:1000])
			expect(w, []Stats{b.Stats()}, Stats{Received: 1})
			expect(w, log.linesWith("[ERR]"))
			expect(w, []bool{a.mayReadPrefaces(a.members["b"])}, false)
		})
	}
}

func TestOnlyAHangUpStopsPrefacesAndAMemberIsDialedOnce(t *testing.T) {
	for name, row := range map[string]struct {
		answer       func(net.Conn)
		getsPrefaces bool
	}{
		"it greets":    {greet, true},
		"it is silent": {func(net.Conn) {}, true},
		"it hangs up":  {func(conn net.Conn) { conn.Close() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *network) {
				a, _ := w.start("a", Options{}, quiet), w.start("b", answersAfter(0), quiet)
				dials, packets := w.answerDials(row.answer), w.recordRequests("work")
				for _, expected := range []bool{true, row.getsPrefaces, row.getsPrefaces} {
					w.ok(<-w.askForWork(a, "b", ""))
					expect(w, []bool{hasPreface(<-packets)}, expected)
					time.Sleep(time.Minute)
				}
				expect(w, []int{int(dials.Load()), len(a.streams)}, 1, 0)
			})
		})
	}
}

func TestOnlyTheApplicationsRequestsWithADeadlineHaveAPreface(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", answersAfter(0), quiet), w.start("b", answersAfter(0), quiet)
		dials, packets := w.answerDials(greet), w.recordRequests(prefaceTopic)
		_, err := a.Request(context.Background(), "b", "work", nil)
		w.ok(err)
		w.ok(a.Send(w.within(time.Second), "b", "news", nil))
		w.ok(<-w.askForWork(b, "a", ""))
		w.open(b)
		w.sync(w.open(a))
		synctest.Wait()
		expect(w, []int{len(packets), int(dials.Load())}, 0, 0)
	})
}

func TestAPrefaceDoesNotMakeAPacketTooLarge(t *testing.T) {
	simulate(t, func(w *network) {
		a, _ := w.start("a", Options{}, quiet), w.start("b", answersAfter(0), quiet)
		w.answerDials(greet)
		packets := w.recordRequests("work")
		fits := a.packetRoom("work") - 36 - len("a") - len("b")
		for _, size := range []int{fits, fits + 1} {
			w.ok(<-w.askForWork(a, "b", large[:size]))
			expect(w, []bool{hasPreface(<-packets)}, size == fits)
		}
	})
}

func TestAnApplicationMayUseTheTopicOfPrefaces(t *testing.T) {
	simulate(t, func(w *network) {
		a := w.start("a", Options{})
		w.start("b", Options{OnRequest: map[string]Handler{prefaceTopic: answersAfter(0).OnRequest["work"]}})
		_, err := a.Request(w.within(time.Second), "b", prefaceTopic, nil)
		w.ok(err)
	})
}

func TestOnlyAMemberThatReadsChecksumsGetsOne(t *testing.T) {
	for protocol, opening := range map[uint8]byte{4: 7, 5: 12} {
		packet, err := encodeCompound(&memberlist.Config{}, &memberlist.Node{PMax: protocol}, nil, nil)
		expect(t, []error{err}, nil)
		expect(t, packet[:1], opening)
	}
}
