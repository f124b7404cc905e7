// Sending a message on a stream of its own, for tables and for members without connections.
// memberlist's SendReliable does not serve: it waits forever for a member that does not read, and
// its compression can push a message over the limit.

package cluster

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	maxStreams          = 256
	maxStreamsPerMember = 16
	// These are written, and wait for their receivers to close them. A frozen member takes a quarter.
	maxClosingStreams          = 256
	maxClosingStreamsPerMember = 64
	// A member gets one larger payload at a time, so it can take only a quarter of maxHeldBytes.
	largePayloadBytes = 800 << 10
	// A stream fails if this much takes longer than TCPTimeout.
	progressBytes = 64 << 10
)

// lane bounds the streams to one member. A message waits here before it takes anything that all
// members share, so a frozen member delays only its own messages.
type lane struct {
	streams, largeStreams semaphore
	closingStreams        semaphore
	bytes                 atomic.Int64 // of the payloads whose callers wait
}

func newLane() *lane {
	return &lane{
		streams: make(semaphore, maxStreamsPerMember), largeStreams: make(semaphore, 1),
		closingStreams: make(semaphore, maxClosingStreamsPerMember),
	}
}

func (n *Node) sendOnStream(ctx context.Context, l *lane, to memberlist.Address, e envelope) error {
	size := len(e.payload)
	defer l.bytes.Add(-int64(size))
	if l.bytes.Add(int64(size)) > maxHeldBytes {
		return ErrBusy
	}
	places := []semaphore{l.streams, n.streams}
	if size > largePayloadBytes {
		places = slices.Insert(places, 0, l.largeStreams)
	}
	if !acquireAll(ctx, places) {
		return context.Cause(ctx)
	}
	buffers := streamBufferPool.Get().(*streamBuffers)
	buffers.message = e.appendTo(buffers.message[:0])
	if !n.hold(len(buffers.message)) {
		releaseAll(places)
		return ErrBusy
	}
	// A transport's dial cannot be canceled, so a stream keeps its places when its caller gives up.
	done := make(chan error, 1)
	go func() {
		err := n.writeStream(l, to, buffers)
		n.release(len(buffers.message))
		buffers.recycle()
		releaseAll(places)
		done <- err
	}()
	select {
	case err := <-done:
		if err == nil {
			return nil
		}
		if n.ctx.Err() != nil {
			return ErrShutdown
		}
		return streamError{err}
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func acquireAll(ctx context.Context, places []semaphore) bool {
	for i, place := range places {
		if !place.acquire(ctx) {
			releaseAll(places[:i])
			return false
		}
	}
	return true
}

func tryAcquireAll(places []semaphore) bool {
	for i, place := range places {
		if !place.tryAcquire() {
			releaseAll(places[:i])
			return false
		}
	}
	return true
}

func releaseAll(places []semaphore) {
	for _, place := range places {
		place.release()
	}
}

func (n *Node) writeStream(l *lane, to memberlist.Address, buffers *streamBuffers) error {
	// This comes before the dial, because the receiver's timeout begins with the connection.
	data, err := buffers.encodeStream(&n.config)
	if err != nil {
		return err
	}
	s, err := n.openStream(n.ctx, to, n.config.TCPTimeout, data)
	if err != nil {
		return err
	}
	// The side that closes first keeps its port for a minute, and the receiver needs only one port
	// for all streams. It closes once it has read the message.
	places := []semaphore{l.closingStreams, n.closingStreams}
	switch {
	case n.isLeaving.Load(): // the news of our leave must not overtake a reply
		s.closeAfterReceiver()
	case tryAcquireAll(places):
		go func() {
			defer releaseAll(places)
			s.closeAfterReceiver()
		}()
	default: // a port costs less than holding up further messages
		s.close()
	}
	return nil
}

// stream is a connection that we have dialed. It closes when its context ends.
type stream struct {
	conn           net.Conn
	forgetShutdown func() bool
}

// openStream dials, and writes the label and the data. The receiver then has the timeout to react.
func (n *Node) openStream(ctx context.Context, to memberlist.Address, timeout time.Duration, data []byte) (*stream, error) {
	conn, err := n.dial(ctx, to, timeout)
	if err != nil {
		return nil, err
	}
	s := &stream{conn: conn, forgetShutdown: context.AfterFunc(ctx, func() { conn.Close() })}
	extendDeadline(conn, timeout)
	if err := memberlist.AddLabelHeaderToStream(conn, n.config.Label); err != nil {
		s.close()
		return nil, err
	}
	n.countBytes("tcp", "sent", len(data))
	for piece := range slices.Chunk(data, progressBytes) {
		if _, err := conn.Write(piece); err != nil {
			s.close()
			return nil, err
		}
		extendDeadline(conn, timeout)
	}
	return s, nil
}

// openStreamWith opens a stream with one of memberlist's own messages.
func (n *Node) openStreamWith(ctx context.Context, to memberlist.Address, timeout time.Duration, messageType byte, fields any) (*stream, error) {
	data, err := pack(messageType, fields)
	if err == nil {
		data, err = new(streamBuffers).frameStream(&n.config, data)
	}
	if err != nil {
		return nil, err
	}
	return n.openStream(ctx, to, timeout, data)
}

func (s *stream) close() {
	s.forgetShutdown()
	s.conn.Close()
}

func (s *stream) closeAfterReceiver() {
	_, _ = s.conn.Read(make([]byte, 1))
	s.close()
}

func (n *Node) dial(ctx context.Context, to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	switch transport := n.config.Transport.(type) {
	case nil:
		dialer := net.Dialer{Timeout: timeout}
		return dialer.DialContext(ctx, "tcp", to.Addr)
	case memberlist.NodeAwareTransport:
		return transport.DialAddressTimeout(to, timeout)
	default:
		return transport.DialTimeout(to.Addr, timeout)
	}
}
