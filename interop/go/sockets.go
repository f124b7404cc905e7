// The node's sockets, unless the configuration has a transport. memberlist's NetTransport does not
// serve: it allocates 64 kB for each packet, and so reads more slowly than one sender writes.

package cluster

import (
	"errors"
	"fmt"
	"log"
	"net"
	"slices"
	"sync"
	"time"

	sockaddr "github.com/hashicorp/go-sockaddr"
	"github.com/hashicorp/memberlist"
)

const (
	// A port that the system picks for TCP may be taken for UDP.
	triesToPickPort = 10
	maxPacketBytes  = 64 << 10
	// Linux cuts this to net.core.rmem_max. Other systems refuse a size that is too large.
	wantedReadBufferBytes = 4 << 20
	pauseAfterSocketError = 100 * time.Millisecond
)

// sockets is a transport whose reader does nothing but move packets into a queue.
type sockets struct {
	tcp     *net.TCPListener
	udp     *net.UDPConn
	host    string // as configured
	logger  *log.Logger
	packets *packetQueue
	streams chan net.Conn
	closed  chan struct{}
	close   sync.Once
	readers sync.WaitGroup
}

func listen(config *memberlist.Config, logger *log.Logger) (*sockets, error) {
	s := &sockets{
		host: config.BindAddr, logger: logger, packets: newPacketQueue(logger),
		streams: make(chan net.Conn), closed: make(chan struct{}),
	}
	err := s.bind(config.BindPort)
	for try := 1; err != nil && config.BindPort == 0 && try < triesToPickPort; try++ {
		err = s.bind(0)
	}
	if err != nil {
		return nil, fmt.Errorf("could not set up network transport: %w", err)
	}
	for size := wantedReadBufferBytes; size >= maxPacketBytes; size /= 2 {
		if s.udp.SetReadBuffer(size) == nil {
			break
		}
	}
	goIn(&s.readers, s.readPackets)
	goIn(&s.readers, s.acceptStreams)
	return s, nil
}

func (s *sockets) bind(port int) (err error) {
	ip := net.ParseIP(s.host)
	if s.tcp, err = net.ListenTCP("tcp", &net.TCPAddr{IP: ip, Port: port}); err != nil {
		return err
	}
	if s.udp, err = net.ListenUDP("udp", &net.UDPAddr{IP: ip, Port: s.port()}); err != nil {
		s.tcp.Close()
	}
	return err
}

func (s *sockets) port() int { return s.tcp.Addr().(*net.TCPAddr).Port }

func (s *sockets) readPackets() {
	buffer := make([]byte, maxPacketBytes)
	for {
		size, from, err := s.udp.ReadFromUDP(buffer)
		if err != nil && !s.outlasts(err) {
			return
		}
		if err == nil && size > 0 {
			s.packets.add(&memberlist.Packet{Buf: slices.Clone(buffer[:size]), From: from, Timestamp: time.Now()})
		}
	}
}

func (s *sockets) acceptStreams() {
	for {
		conn, err := s.tcp.Accept()
		if err != nil {
			if !s.outlasts(err) {
				return
			}
			continue
		}
		select {
		case s.streams <- conn:
		case <-s.closed:
			conn.Close()
		}
	}
}

// outlasts reports whether the sockets are still open. It then logs the error and pauses, because
// a cause such as a lack of descriptors lasts for a while.
func (s *sockets) outlasts(err error) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	s.logger.Printf("[ERR] cluster: A socket has failed: %v", err)
	select {
	case <-s.closed:
		return false
	case <-time.After(pauseAfterSocketError):
		return true
	}
}

func (s *sockets) FinalAdvertiseAddr(host string, port int) (net.IP, int, error) {
	switch {
	case host != "":
	case s.host != "0.0.0.0":
		return s.tcp.Addr().(*net.TCPAddr).IP, s.port(), nil
	default:
		private, err := sockaddr.GetPrivateIP()
		if err != nil || private == "" {
			return nil, 0, errors.Join(errors.New("no private IP address found; set AdvertiseAddr or BindAddr"), err)
		}
		return net.ParseIP(private), s.port(), nil
	}
	ip := net.ParseIP(host)
	if ip == nil {
		return nil, 0, fmt.Errorf("AdvertiseAddr %q is no IP address", host)
	}
	if short := ip.To4(); short != nil {
		ip = short
	}
	return ip, port, nil
}

func (s *sockets) WriteTo(packet []byte, address string) (time.Time, error) {
	to, err := net.ResolveUDPAddr("udp", address)
	if err == nil {
		_, err = s.udp.WriteToUDP(packet, to)
	}
	return time.Now(), err
}

func (s *sockets) WriteToAddress(packet []byte, to memberlist.Address) (time.Time, error) {
	return s.WriteTo(packet, to.Addr)
}

func (s *sockets) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", address, timeout)
}

func (s *sockets) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return s.DialTimeout(to.Addr, timeout)
}

// PacketCh is nil, because the packets go into the queue.
func (s *sockets) PacketCh() <-chan *memberlist.Packet { return nil }
func (s *sockets) StreamCh() <-chan net.Conn           { return s.streams }

func (s *sockets) Shutdown() (err error) {
	s.close.Do(func() {
		close(s.closed)
		err = errors.Join(s.tcp.Close(), s.udp.Close())
	})
	s.readers.Wait()
	return err
}
