// The node's transport. memberlist neither shares a transport that it has made, nor says how far a
// failed join has come, so the node gives it one that stands in front of the real one.

package cluster

import (
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// A port that the system picks for TCP may be taken for UDP.
const triesToPickPort = 10

// transport passes everything on, and lets a caller of Join take the place of its dial.
type transport struct {
	memberlist.NodeAwareTransport
	dials sync.Map // the dial functions of open joins, by their aliases
}

type dialFunc func(timeout time.Duration) (net.Conn, error)

// newTransport wraps the transport of a configuration. If that has none, it opens the sockets, and
// writes a port that it has picked into the configuration, as memberlist would.
func newTransport(config *memberlist.Config, logger *log.Logger) (*transport, error) {
	switch given := config.Transport.(type) {
	case nil:
		sockets, err := listen(config, logger)
		if err != nil {
			return nil, err
		}
		if config.BindPort == 0 {
			config.BindPort = sockets.GetAutoBindPort()
			config.AdvertisePort = config.BindPort
			logger.Printf("[DEBUG] cluster: Using dynamic bind port %d", config.BindPort)
		}
		return &transport{NodeAwareTransport: sockets}, nil
	case memberlist.NodeAwareTransport:
		return &transport{NodeAwareTransport: given}, nil
	default:
		return &transport{NodeAwareTransport: namelessTransport{given}}, nil
	}
}

func listen(config *memberlist.Config, logger *log.Logger) (*memberlist.NetTransport, error) {
	for try := 1; ; try++ {
		sockets, err := memberlist.NewNetTransport(&memberlist.NetTransportConfig{
			BindAddrs: []string{config.BindAddr}, BindPort: config.BindPort, Logger: logger, MetricLabels: config.MetricLabels,
		})
		if err == nil {
			return sockets, nil
		}
		if config.BindPort != 0 || try == triesToPickPort {
			return nil, fmt.Errorf("could not set up network transport: %w", err)
		}
	}
}

// discard closes sockets that no memberlist reads. Their Shutdown waits until what has arrived is
// taken.
func (t *transport) discard() {
	closed := make(chan error)
	go func() { closed <- t.Shutdown() }()
	for {
		select {
		case <-closed:
			return
		case <-t.PacketCh():
		case conn := <-t.StreamCh():
			conn.Close()
		}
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
