//go:build go1.25

package cluster

import (
	"context"
	"hash/crc32"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

const burst = 5000

// counts returns options whose OnMessage takes that long.
func counts(delay time.Duration) (*atomic.Int64, Options) {
	handled := &atomic.Int64{}
	return handled, Options{OnMessage: func(Message) {
		time.Sleep(delay)
		handled.Add(1)
	}}
}

// inject hands a node a packet with a message, as from a sender that does not pace itself.
func inject(n *Node, sender string, payload []byte) {
	p, e := n.config.Transport.(*port), envelope{sender: sender, topic: "t", payload: payload}
	p.packets <- &memberlist.Packet{Buf: e.appendTo([]byte{packetUser}), From: p.address, Timestamp: time.Now()}
}

func TestABurstWaitsInOrderForASlowHandler(t *testing.T) {
	simulate(t, func(w *network) {
		got := make(chan string, burst)
		b := w.start("b", Options{OnMessage: func(m Message) {
			time.Sleep(time.Millisecond)
			got <- string(m.Payload)
		}})
		w.start("a", Options{})
		var sent []string
		for i := range burst {
			sent = append(sent, strconv.Itoa(i))
			inject(b, "a", []byte(sent[i]))
		}
		w.eventually("all are handled", func() bool { return len(got) == burst })
		expect(w, drain(got), sent...)
	})
}

func TestABurstArrivesWithEverySetting(t *testing.T) {
	for bits := range 16 {
		simulate(t, func(w *network) {
			settings := func(c *memberlist.Config) {
				c.EnableCompression, c.ProtocolVersion, c.BindPort = bits&1 != 0, uint8(1+bits&2), 1
				c.SecretKey, c.Label, c.HandoffQueueDepth = make([]byte, 4*(bits&4)), "my label"[:bits&8], 8
			}
			handled, options := counts(time.Millisecond)
			a, _ := w.start("a", Options{}, settings), withoutConnections(w.start("b", options, settings))
			for range 100 {
				w.ok(a.Send(w.Context(), "b", "t", make([]byte, 500)))
			}
			w.eventually("all are handled", func() bool { return handled.Load() == 100 })
		})
	}
}

func TestAFloodTakesBoundedMemoryAndWarns(t *testing.T) {
	for size, room := range map[int]int{64_000: maxInboxBytes / 64_002, 0: maxInboxMessages} {
		simulate(t, func(w *network) {
			var handled atomic.Int64
			released := make(chan struct{})
			b := w.start("b", Options{OnMessage: func(Message) { <-released; handled.Add(1) }})
			a, log := w.start("a", Options{}), w.listenTo(b)
			for i := range room + 100 {
				if inject(b, "a", make([]byte, size)); i%100 == 0 {
					synctest.Wait()
				}
			}
			_, err := a.Request(w.within(time.Second), "b", "t", nil)
			close(released)
			w.fails(err, ErrNoHandler) // the backlog delays no answer
			synctest.Wait()
			expect(w, []int{int(handled.Load()), len(log.linesWith("OnMessage is too slow"))}, room+1, 1)
		})
	}
}

// stockSocket holds as many small packets as a socket does under Linux's default limits. Its reader
// gets no processor for 200 ms at a time.
type stockSocket struct {
	*port
	read chan *memberlist.Packet
}

func (s stockSocket) PacketCh() <-chan *memberlist.Packet { return s.read }

func (s stockSocket) run(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(200 * time.Millisecond)
		for i := range len(s.packets) {
			if packet := <-s.packets; i < 512 {
				s.read <- packet
			}
		}
	}
}

func TestASenderDoesNotOverrunTheSocketOfABusyMember(t *testing.T) {
	for _, senders := range []int{1, 50} {
		simulate(t, func(w *network) {
			handled, options := counts(0)
			b := w.create("b", options, func(c *memberlist.Config) {
				socket := stockSocket{c.Transport.(*port), make(chan *memberlist.Packet, 4096)}
				socket.packets = make(chan *memberlist.Packet, 2*burst)
				c.Transport = socket
				go socket.run(w.within(20 * time.Second))
			}, quiet)
			withoutConnections(b)
			a := w.create("a", Options{}, quiet)
			w.joinOnly(a, "b")
			var sending sync.WaitGroup
			for range senders {
				sending.Go(func() {
					for range burst / senders {
						if err := a.Send(w.Context(), "b", "t", []byte("small")); err != nil {
							w.Error(err)
						}
					}
				})
			}
			sending.Wait()
			w.eventually("all are handled", func() bool { return handled.Load() == burst })
		})
	}
}

func TestAMemberWithoutThisPackageDoesNotDelayABurst(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("b", quiet)
		a, began := w.start("a", Options{}, quiet), time.Now()
		for range burst {
			w.ok(a.Send(w.Context(), "b", "t", nil))
		}
		expect(w, []int{int(time.Since(began) / a.config.ProbeTimeout)}, 0)
	})
}

// learnsOf has a node find out whether a member keeps connections.
func (w *network) learnsOf(n *Node, member string) {
	w.ok(n.Send(w.Context(), member, "first", nil))
	time.Sleep(n.config.ProbeTimeout)
}

// silence drops every packet from now on.
func (w *network) silence() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.drops = func(string, string, []byte) bool { return true }
}

func TestASilentMemberGetsOneWindowInEachProbeTimeout(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("b", quiet)
		a := w.start("a", Options{}, quiet)
		w.learnsOf(a, "b")
		w.silence()
		charge, began := socketCharge(len(envelope{sender: "a", topic: "t"}.encode())), time.Now()
		for sent := 0; sent < 9*windowBytes/2; sent += charge {
			w.ok(a.Send(w.Context(), "b", "t", nil))
		}
		expect(w, []int{int(time.Since(began) / a.config.ProbeTimeout)}, 4)
	})
}

func TestASlowSenderSendsNothingButItsMessages(t *testing.T) {
	simulate(t, func(w *network) {
		a, b := w.start("a", Options{}), withoutConnections(w.start("b", Options{}))
		for range 500 {
			w.ok(a.Send(w.Context(), "b", "t", nil))
			time.Sleep(10 * time.Millisecond)
		}
		expect(w, []uint64{b.Stats().Received}, 500)
	})
}

func compound(first, second []byte) []byte {
	head := be.AppendUint16(be.AppendUint16([]byte{packetCompound, 2}, uint16(1+len(first))), uint16(1+len(second)))
	return slices.Concat(head, []byte{packetUser}, first, []byte{packetUser}, second)
}

func TestOnlyPacketsThatMemberlistWouldAcceptBypassIt(t *testing.T) {
	configure := func(label string, keyByte byte) *memberlist.Config {
		c := memberlist.DefaultLANConfig()
		if c.Label = label; keyByte != 0 {
			c.Keyring, _ = memberlist.NewKeyring(nil, slices.Repeat([]byte{keyByte}, 16))
		}
		return c
	}
	message := envelope{sender: "a", topic: "t", payload: make([]byte, 200)}.encode()
	packetOf := func(c *memberlist.Config, second []byte) []byte {
		packet := compound(message, second)
		packet = append(be.AppendUint32([]byte{packetChecksum}, crc32.ChecksumIEEE(packet)), packet...)
		if c.Keyring != nil {
			gcm, _ := cipherOf(c.Keyring.GetPrimaryKey())
			packet = gcm.Seal([]byte{encryptionUnpadded}, nil, packet, []byte(c.Label))
		}
		packet, _ = memberlist.AddLabelHeaderToPacket(packet, c.Label)
		return packet
	}
	configs := []*memberlist.Config{configure("", 0), configure("x", 0), configure("", 1), configure("x", 1), configure("y", 1), configure("x", 2)}
	for _, receiver := range configs {
		reader := packetReader{config: receiver}
		for _, sender := range configs {
			expect(t, []bool{reader.envelopesOf(packetOf(sender, message)) != nil}, sender == receiver)
		}
		expect(t, []int{len(reader.envelopesOf(packetOf(receiver, []byte("no envelope"))))}, 0)
		packet := packetOf(receiver, message)
		for i := range packet {
			damaged := slices.Clone(packet)
			damaged[i] ^= 0x40
			expect(t, []int{len(reader.envelopesOf(packet[:i])), len(reader.envelopesOf(damaged))}, 0, 0)
		}
	}
}

func TestABurstArrivesOverSocketsWithTheStockBuffer(t *testing.T) {
	var handled atomic.Int64
	all := make(chan struct{})
	patient := func(name string) *memberlist.Config {
		config := loopbackConfig(name)
		config.ProbeTimeout, config.ProbeInterval, config.TCPTimeout = time.Minute, time.Hour, time.Minute
		return config
	}
	b, err := Create(patient("b"), Options{OnMessage: func(Message) {
		if handled.Add(1) == burst {
			close(all)
		}
	}})
	expect(t, []error{err}, nil)
	defer withoutConnections(b).Shutdown()
	const stockLimit = 212_992 // net.core.rmem_max
	expect(t, []error{b.transport.NodeAwareTransport.(*sockets).udp.SetReadBuffer(stockLimit)}, nil)
	a := createOnLoopback(t, patient("a"))
	_, err = b.Join([]string{a.LocalNode().Address()})
	expect(t, []error{err}, nil)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	pollUntil(ctx, func() bool { return a.isMember("b") })
	for range burst {
		expect(t, []error{a.Send(ctx, "b", "t", []byte("small"))}, nil)
	}
	select {
	case <-all:
	case <-ctx.Done():
		t.Fatalf("only %d have arrived", handled.Load())
	}
}

func TestTheSocketsAdvertiseWhatMemberlistsOwnWould(t *testing.T) {
	for _, host := range []string{"127.0.0.1", "0.0.0.0", ""} {
		logger := createOnLoopback(t, loopbackConfig("a")).logger
		ours, err := listen(&memberlist.Config{BindAddr: host}, logger)
		expect(t, []error{err}, nil)
		defer ours.Shutdown()
		theirs, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{host}, Logger: logger})
		expect(t, []error{err}, nil)
		defer theirs.Shutdown()
		for _, given := range []string{"", "10.1.2.3", "::1", "no address"} {
			ip, port, err := ours.FinalAdvertiseAddr(given, 7)
			theirIP, theirPort, theirErr := theirs.FinalAdvertiseAddr(given, 7)
			if theirPort == theirs.GetAutoBindPort() {
				theirPort = ours.port()
			}
			expect(t, []bool{ip.Equal(theirIP), port == theirPort, (err == nil) == (theirErr == nil)}, true, true, true)
		}
	}
}

func TestABusyTableDelaysNoPing(t *testing.T) {
	a, b := createOnLoopback(t, loopbackConfig("a")), createOnLoopback(t, loopbackConfig("b"))
	_, err := a.Join([]string{b.LocalNode().Address()})
	expect(t, []error{err}, nil)
	table, err := b.Table("t")
	expect(t, []error{err}, nil)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pollUntil(ctx, func() bool { return b.isMember("a") })
	table.mu.Lock()
	defer table.mu.Unlock()
	expect(t, []error{a.send(ctx, "b", envelope{topic: table.topic, payload: tablePayload{typ: typeNews}.encode()}, false)}, nil)
	pollUntil(ctx, func() bool { return b.Stats().Received > 0 })
	pollUntil(ctx, func() bool {
		_, err = a.Ping("b", b.transport.NodeAwareTransport.(*sockets).udp.LocalAddr())
		return err == nil
	})
	expect(t, []error{err}, nil)
}

func TestAMessageThatWaitsFailsIfItsMemberGoesMeanwhile(t *testing.T) {
	simulate(t, func(w *network) {
		w.plain("b", quiet)
		a := w.start("a", Options{}, quiet)
		w.learnsOf(a, "b")
		w.silence()
		charge := socketCharge(len(envelope{sender: "a", topic: "t"}.encode()))
		for sent := 0; sent < windowBytes; sent += charge {
			w.ok(a.Send(w.Context(), "b", "t", nil))
		}
		sent := inBackground(func() error { return a.Send(w.Context(), "b", "t", nil) })
		a.onLeave("b")
		w.fails(<-sent, ErrNoMember)
	})
}
