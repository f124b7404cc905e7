//go:build go1.25

package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
)

// network connects real memberlist nodes in memory, on virtual time.
type network struct {
	*testing.T
	nodes []*Node

	mu    sync.Mutex
	ports map[string]*port // by address
	drops func(from, to string, packet []byte) bool
	pipes []*pipe
	// shape may replace the dialer's end of a stream.
	shape func(to string, conn net.Conn) net.Conn
}

func simulate(t *testing.T, test func(*network)) {
	synctest.Test(t, func(t *testing.T) {
		w := &network{T: t, ports: map[string]*port{}}
		defer func() {
			for _, n := range w.nodes {
				w.ok(n.Shutdown())
			}
			time.Sleep(time.Minute) // synctest then reports any goroutine that is left
		}()
		test(w)
	})
}

// configure connects a node, whose name is one letter, to the network.
func (w *network) configure(name string, adjust ...func(*memberlist.Config)) *memberlist.Config {
	p := &port{network: w, name: name, address: &net.UDPAddr{IP: net.IPv4(127, 0, 0, name[0]), Port: 1},
		packets: make(chan *memberlist.Packet, 4096), streams: make(chan net.Conn, 256)}
	w.mu.Lock()
	w.ports[p.address.String()] = p
	w.mu.Unlock()
	config := memberlist.DefaultLANConfig()
	config.Name, config.Transport, config.LogOutput, config.EnableCompression = name, p, io.Discard, false
	for _, change := range adjust {
		change(config)
	}
	return config
}

// create adds a node that joins nobody.
func (w *network) create(name string, options Options, adjust ...func(*memberlist.Config)) *Node {
	n, err := Create(w.configure(name, adjust...), options)
	w.ok(err)
	w.nodes = append(w.nodes, n)
	return n
}

// start adds a node, and joins all that run.
func (w *network) start(name string, options Options, adjust ...func(*memberlist.Config)) *Node {
	n := w.create(name, options, adjust...)
	w.join(n)
	return n
}

// plain adds a member without this package for each letter. Nodes that start later join them.
func (w *network) plain(names string, adjust ...func(*memberlist.Config)) {
	for _, name := range names {
		config := w.configure(string(name), adjust...)
		list, err := memberlist.Create(config)
		w.ok(err)
		n := &Node{Memberlist: list, config: *config, inbox: newMessageQueue(nil)}
		n.ctx, n.cancel = context.WithCancel(context.Background())
		w.nodes = append(w.nodes, n)
	}
}

func seed(name string) []string { return []string{fmt.Sprintf("127.0.0.%d:1", name[0])} }

func (w *network) joinOnly(n *Node, name string) {
	_, err := n.Join(seed(name))
	w.ok(err)
	synctest.Wait()
}

func (w *network) join(n *Node) {
	for _, other := range w.nodes {
		if other != n && other.ctx.Err() == nil {
			_, err := n.Join([]string{other.config.Transport.(*port).address.String()})
			w.ok(err)
		}
	}
	synctest.Wait()
}

// drop sets what is lost. A stream has no packet.
func (w *network) drop(drops func(from, to string, packet []byte) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.drops = drops
}

func (w *network) shapeStreamsTo(name string, shape func(net.Conn) net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.shape = func(to string, conn net.Conn) net.Conn {
		if to == name {
			return shape(conn)
		}
		return conn
	}
}

// throttle has all streams to a member share one link.
func (w *network) throttle(name string, timePerByte time.Duration) *cable {
	l := &cable{timePerByte: timePerByte, turn: make(semaphore, 1)}
	w.shapeStreamsTo(name, func(conn net.Conn) net.Conn { return slowConn{conn, l} })
	return l
}

type cable struct {
	timePerByte time.Duration
	turn        semaphore
	bytes       atomic.Int64
}

type slowConn struct {
	net.Conn
	*cable
}

func (c slowConn) Write(data []byte) (int, error) {
	c.turn <- struct{}{}
	time.Sleep(time.Duration(len(data)) * c.timePerByte)
	c.turn.release()
	c.bytes.Add(int64(len(data)))
	return c.Conn.Write(data)
}

// withoutConnections has a node hang up on each dialer, as release 0.10.0 does.
func withoutConnections(n *Node) *Node {
	for n.accepted.tryAcquire() {
	}
	return n
}

func (w *network) isolate(name string) {
	w.drop(func(from, to string, _ []byte) bool { return from == name || to == name })
	w.cutStreamsOf(name)
}

func (w *network) lose(percent int) {
	w.drop(func(_, _ string, packet []byte) bool { return packet != nil && rand.N(100) < percent })
}

// logLines is a log that keeps its lines.
type logLines struct {
	mu    sync.Mutex
	lines []string
}

func (l *logLines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, strings.TrimSpace(string(line)))
	return len(line), nil
}

func (l *logLines) linesWith(text string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.lines), func(line string) bool { return !strings.Contains(line, text) })
}

// listenTo returns what a node logs from now on.
func (w *network) listenTo(n *Node) *logLines {
	log := &logLines{}
	n.logger.SetOutput(io.MultiWriter(n.logger.Writer(), log))
	return log
}

func (w *network) ok(err error) { w.Helper(); w.fails(err, nil) }

func (w *network) fails(err, expected error) {
	w.Helper()
	if !errors.Is(err, expected) {
		w.Fatalf("got %v, expected %v", err, expected)
	}
}

func (w *network) within(timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(w.Context(), timeout)
	w.Cleanup(cancel)
	return ctx
}

func (w *network) eventually(what string, holds func() bool) {
	w.Helper()
	for deadline := time.Now().Add(10 * time.Minute); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			w.Fatal("never true: " + what)
		}
	}
}

func expect[T comparable](t testing.TB, got []T, expected ...T) {
	t.Helper()
	if !slices.Equal(got, expected) {
		t.Fatalf("got %.500s, expected %.500s", fmt.Sprint(got), fmt.Sprint(expected))
	}
}

func drain[T any](values chan T) (all []T) {
	for synctest.Wait(); len(values) > 0; synctest.Wait() {
		all = append(all, <-values)
	}
	return all
}

type port struct {
	network *network
	name    string
	address *net.UDPAddr
	packets chan *memberlist.Packet
	streams chan net.Conn
}

func (p *port) reach(address string, packet []byte) *port {
	w := p.network
	w.mu.Lock()
	defer w.mu.Unlock()
	to := w.ports[address]
	if to == nil || w.ports[p.address.String()] != p || (w.drops != nil && w.drops(p.name, to.name, packet)) {
		return nil
	}
	return to
}

func (p *port) WriteTo(packet []byte, address string) (time.Time, error) {
	if to := p.reach(address, packet); to != nil {
		arrival := &memberlist.Packet{Buf: slices.Clone(packet), From: p.address, Timestamp: time.Now()}
		time.AfterFunc(rand.N(5*time.Millisecond), func() { to.packets <- arrival })
	}
	return time.Now(), nil
}

func (p *port) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	to := p.reach(address, nil)
	if to == nil {
		time.Sleep(timeout)
		return nil, fmt.Errorf("unreachable: %w", os.ErrDeadlineExceeded)
	}
	dialer, receiver := net.Pipe()
	ends := &pipe{from: p.name, to: to.name, dialer: dialer}
	near := pipeEnd{dialer, ends}
	to.streams <- pipeEnd{receiver, ends}
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	p.network.pipes = append(p.network.pipes, ends)
	if p.network.shape != nil {
		return p.network.shape(to.name, near), nil
	}
	return near, near.SetDeadline(time.Now().Add(timeout))
}

// pipe is a stream. Once it is cut, nothing crosses it any more, not even its end.
type pipe struct {
	from, to string
	dialer   net.Conn
	isCut    atomic.Bool
	isClosed atomic.Bool
}

type pipeEnd struct {
	net.Conn
	*pipe
}

func (e pipeEnd) Write(data []byte) (int, error) {
	if e.isCut.Load() {
		return len(data), nil
	}
	return e.Conn.Write(data)
}

func (e pipeEnd) Close() error {
	if e.isClosed.Store(true); e.isCut.Load() {
		return e.SetDeadline(time.Now()) // ends the reads of this end alone
	}
	return e.Conn.Close()
}

// streamsOf returns all streams that a node has dialed or accepted.
func (w *network) streamsOf(name string) []*pipe {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.pipes), func(p *pipe) bool { return p.from != name && p.to != name })
}

func (w *network) cutStreamsOf(name string) {
	for _, p := range w.streamsOf(name) {
		p.isCut.Store(true)
	}
}

func (p *port) Shutdown() error {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	delete(p.network.ports, p.address.String())
	return nil
}

func (p *port) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return p.address.IP, p.address.Port, nil
}
func (p *port) PacketCh() <-chan *memberlist.Packet { return p.packets }
func (p *port) StreamCh() <-chan net.Conn           { return p.streams }
