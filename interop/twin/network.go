package main

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

const port = 7946

// The quality of one direction of a link.
type quality struct {
	delay, jitter time.Duration
	loss          float64
}

// A network carries the packets and streams of Go nodes by the rules of src/testing/world: a
// partition drops packets and stalls streams, and a host without a process refuses dials.
type network struct {
	hasLossyStreams bool // as in sim-false-deaths; memberlist::testing::Network loses only packets
	packets, bytes  atomic.Int64

	sync.Mutex // guards the rest, whose keys are addresses
	usual      quality
	links      map[[2]string]quality
	cutOff     map[string]bool
	hosts      map[string]*transport
}

// trip decides how long a packet or a segment of a stream travels, and whether it arrives.
func (n *network) trip(from, to string, isStream bool) (time.Duration, bool) {
	n.Lock()
	defer n.Unlock()
	link, isSpecial := n.links[[2]string{from, to}]
	if !isSpecial {
		link = n.usual
	}
	isLost := (!isStream || n.hasLossyStreams) && rand.Float64() < link.loss
	return link.delay + rand.N(link.jitter+1), !isLost && n.cutOff[from] == n.cutOff[to]
}

func (n *network) listen(address string) *transport {
	n.Lock()
	defer n.Unlock()
	n.hosts[address] = &transport{
		network: n, address: address, udp: net.UDPAddrFromAddrPort(netip.MustParseAddrPort(address)),
		packets: make(chan *memberlist.Packet), streams: make(chan net.Conn), down: make(chan struct{}),
	}
	return n.hosts[address]
}

// host returns the latest process at an address. Nodes know only addresses that have had one.
func (n *network) host(address string) *transport {
	n.Lock()
	defer n.Unlock()
	return n.hosts[address]
}

// A transport is the memberlist.Transport of one process.
type transport struct {
	network *network
	address string
	udp     *net.UDPAddr
	packets chan *memberlist.Packet
	streams chan net.Conn
	down    chan struct{}
	isDown  atomic.Bool
}

func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) { return t.udp.IP, port, nil }
func (t *transport) PacketCh() <-chan *memberlist.Packet                 { return t.packets }
func (t *transport) StreamCh() <-chan net.Conn                           { return t.streams }

func (t *transport) Shutdown() error {
	if !t.isDown.Swap(true) {
		close(t.down)
	}
	return nil
}

func (t *transport) WriteTo(data []byte, to string) (time.Time, error) {
	if t.isDown.Load() {
		return time.Now(), net.ErrClosed
	}
	t.network.packets.Add(1)
	t.network.bytes.Add(int64(len(data)))
	if delay, arrives := t.network.trip(t.address, to, false); arrives {
		packet := &memberlist.Packet{Buf: bytes.Clone(data), From: t.udp, Timestamp: time.Now().Add(delay)}
		time.AfterFunc(delay, func() {
			peer := t.network.host(to)
			select {
			case peer.packets <- packet:
			case <-peer.down:
			}
		})
	}
	return time.Now(), nil
}

// DialTimeout takes a round trip. A lost handshake is repeated after 1, 2, 4... seconds.
func (t *transport) DialTimeout(to string, timeout time.Duration) (net.Conn, error) {
	deadline := time.Now().Add(timeout)
	for pause := time.Second; time.Now().Before(deadline) && !t.isDown.Load(); pause *= 2 {
		there, arrives := t.network.trip(t.address, to, true)
		back, returns := t.network.trip(to, t.address, true)
		if arrives && returns && there+back < time.Until(deadline) {
			time.Sleep(there)
			conn, err := t.network.host(to).accept(t)
			time.Sleep(back)
			return conn, err
		}
		time.Sleep(min(pause, time.Until(deadline)))
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
}

func (t *transport) accept(dialer *transport) (net.Conn, error) {
	near, far := newStream(t, dialer), newStream(dialer, t)
	if !t.isDown.Load() {
		select {
		case t.streams <- near:
			go near.carryTo(far)
			go far.carryTo(near)
			return far, nil
		case <-t.down:
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
}

// A stream is one end of a connection. Writing does not wait for the reader.
type stream struct {
	local, remote *transport
	sent, arrived chan segment
	unread        []byte
	deadline      time.Time
}

type segment struct {
	data    []byte // nil ends the stream
	written time.Time
}

func newStream(local, remote *transport) *stream {
	const window = 8 // memberlist writes one message to a stream, in one piece
	return &stream{local: local, remote: remote, sent: make(chan segment, window), arrived: make(chan segment, window)}
}

// carryTo delivers segments in order, until this end closes or its process ends.
func (s *stream) carryTo(peer *stream) {
	defer close(peer.arrived)
	for {
		var next segment
		select {
		case next = <-s.sent:
		case <-s.local.down:
			next.written = time.Now()
		}
		if !s.travel(next.written) || next.data == nil {
			return
		}
		peer.arrived <- next
	}
}

// travel waits until a segment arrives, repeating it if it is lost. It gives up when all of
// memberlist's deadlines have passed.
func (s *stream) travel(written time.Time) bool {
	departure := written
	for pause := 200 * time.Millisecond; time.Since(written) < time.Minute; pause = min(2*pause, 5*time.Second) {
		delay, arrives := s.local.network.trip(s.local.address, s.remote.address, true)
		time.Sleep(time.Until(departure.Add(delay)))
		if arrives {
			return true
		}
		time.Sleep(pause)
		departure = time.Now()
	}
	return false
}

func (s *stream) Read(buffer []byte) (int, error) {
	if len(s.unread) == 0 {
		var expired <-chan time.Time
		if !s.deadline.IsZero() {
			expired = time.After(time.Until(s.deadline))
		}
		select {
		case next, isOpen := <-s.arrived:
			if !isOpen {
				return 0, io.EOF
			}
			s.unread = next.data
		case <-expired:
			return 0, os.ErrDeadlineExceeded
		}
	}
	count := copy(buffer, s.unread)
	s.unread = s.unread[count:]
	return count, nil
}

func (s *stream) Write(data []byte) (int, error) {
	if s.local.isDown.Load() {
		return 0, net.ErrClosed
	}
	s.local.network.bytes.Add(int64(len(data)))
	s.sent <- segment{bytes.Clone(data), time.Now()}
	return len(data), nil
}

func (s *stream) Close() error                       { s.sent <- segment{nil, time.Now()}; return nil }
func (s *stream) LocalAddr() net.Addr                { return (*net.TCPAddr)(s.local.udp) }
func (s *stream) RemoteAddr() net.Addr               { return (*net.TCPAddr)(s.remote.udp) }
func (s *stream) SetDeadline(at time.Time) error     { s.deadline = at; return nil }
func (s *stream) SetReadDeadline(at time.Time) error { return s.SetDeadline(at) }
func (s *stream) SetWriteDeadline(time.Time) error   { return nil }
