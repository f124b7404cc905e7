// The node's transport. memberlist neither shares a transport that it has made, nor says how far a
// failed join has come, so the node gives it one that stands in front of the real one.

package cluster

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// transport lets the node see each packet and stream before memberlist does, and lets a caller of
// Join take the place of its dial. It passes everything else on.
type transport struct {
	memberlist.NodeAwareTransport
	arrived       *packetQueue
	forMemberlist chan *memberlist.Packet
	streams       chan net.Conn // for memberlist
	stopReading   func()        // of the application's transport
	dials         sync.Map      // the dial functions of open joins, by their aliases
}

type dialFunc func(timeout time.Duration) (net.Conn, error)

// newTransport wraps the transport of a configuration. If that has none, it opens the sockets, and
// writes a port that it has picked into the configuration, as memberlist would.
func newTransport(config *memberlist.Config, logger *log.Logger) (*transport, error) {
	t := &transport{forMemberlist: make(chan *memberlist.Packet), streams: make(chan net.Conn), stopReading: func() {}}
	switch given := config.Transport.(type) {
	case nil:
		sockets, err := listen(config, logger)
		if err != nil {
			return nil, err
		}
		if config.BindPort == 0 {
			config.BindPort = sockets.port()
			config.AdvertisePort = config.BindPort
			logger.Printf("[DEBUG] cluster: Using dynamic bind port %d", config.BindPort)
		}
		t.NodeAwareTransport, t.arrived = sockets, sockets.packets
		return t, nil
	case memberlist.NodeAwareTransport:
		t.NodeAwareTransport = given
	default:
		t.NodeAwareTransport = namelessTransport{given}
	}
	ctx, cancel := context.WithCancel(context.Background())
	t.arrived, t.stopReading = newPacketQueue(logger), cancel
	go t.readPackets(ctx)
	return t, nil
}

func (t *transport) readPackets(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case packet, isOpen := <-t.NodeAwareTransport.PacketCh():
			if !isOpen {
				return
			}
			// Each packet of a NetTransport has a buffer of 64 kB.
			t.arrived.add(&memberlist.Packet{Buf: slices.Clone(packet.Buf), From: packet.From, Timestamp: packet.Timestamp})
		}
	}
}

func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.forMemberlist }
func (t *transport) StreamCh() <-chan net.Conn           { return t.streams }

// Shutdown reads to the end, because that of a NetTransport waits until its packets are taken.
func (t *transport) Shutdown() error {
	defer t.stopReading()
	return t.NodeAwareTransport.Shutdown()
}

// discard is for a node that has not started. The application's transport stays open.
func (t *transport) discard() {
	t.stopReading()
	if own, ok := t.NodeAwareTransport.(*sockets); ok {
		_ = own.Shutdown()
	}
}

// divert has a join of "alias/address" call dial. The name is all that memberlist carries from
// Join to the transport, so it tells this join's dial from others to the same address.
func (t *transport) divert(dial dialFunc) (alias string, undo func()) {
	alias = fmt.Sprintf("seed-%016x", rand.Uint64())
	t.dials.Store(alias, dial)
	return alias, func() { t.dials.Delete(alias) }
}

func (t *transport) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if dial, ok := t.dials.Load(to.Name); ok {
		return dial.(dialFunc)(timeout)
	}
	return t.NodeAwareTransport.DialAddressTimeout(to, timeout)
}

// namelessTransport adapts a transport that takes addresses without names.
type namelessTransport struct{ memberlist.Transport }

func (t namelessTransport) WriteToAddress(packet []byte, to memberlist.Address) (time.Time, error) {
	return t.WriteTo(packet, to.Addr)
}

func (t namelessTransport) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(to.Addr, timeout)
}
