// The receiver's end of a kept connection.

package cluster

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// Further dialers get no greeting, and so do without a connection.
	maxAcceptedConnections = 4096
	minRememberedChannels  = 2 * maxAcceptedConnections
	// The requests of a batch wait this long for handlers to end, because a burst arrives faster
	// than even quick handlers start.
	waitForHandlers = 50 * time.Millisecond
)

func (n *Node) sortStreams() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case conn, isOpen := <-n.transport.NodeAwareTransport.StreamCh():
			if !isOpen {
				return
			}
			go n.sortStream(conn)
		}
	}
}

// sortStream serves a stream that asks to be kept, and passes any other on to memberlist.
func (n *Node) sortStream(conn net.Conn) {
	forgetShutdown := context.AfterFunc(n.ctx, func() { conn.Close() })
	defer forgetShutdown()
	extendDeadline(conn, n.config.TCPTimeout)
	var seen bytes.Buffer
	first := framer{config: &n.config, in: bufio.NewReaderSize(io.TeeReader(conn, &seen), 512)}
	err := first.readMessage(len(keepRequest), func(s *scanner) bool {
		s.expect(keepRequest)
		return true
	})
	switch {
	case err == nil && n.accepted.tryAcquire():
		(&accepted{node: n, conn: conn}).serve()
		n.accepted.release()
	case !isTimeout(err):
		select {
		case n.transport.streams <- replayedConn{conn, io.MultiReader(&seen, conn)}:
			return
		case <-n.ctx.Done():
		}
	}
	conn.Close()
}

// replayedConn begins with the bytes that we have looked at.
type replayedConn struct {
	net.Conn
	in io.Reader
}

func (c replayedConn) Read(buffer []byte) (int, error) { return c.in.Read(buffer) }

// accepted is a connection that another node has dialed. It is for one goroutine.
type accepted struct {
	node       *Node
	conn       net.Conn
	token      uint64    // of our last frame
	answeredAt time.Time // the time of that frame
	begun      *assembly
}

// assembly is an envelope whose first pieces have come. All its bytes count as held.
type assembly struct {
	number     uint64
	totalBytes int
	bytes      []byte
}

func (a *accepted) serve() {
	defer a.discardPieces()
	n, f := a.node, newFramer(&a.node.config, a.conn, false)
	a.token = newToken(markLZ4)
	for next := (greeting{n.bootID, a.token, n.config.Name}).appendTo; a.write(next) == nil; {
		err := f.readFrame(maxBatchBytes, func(frame []byte) bool {
			b, ok := decodeBatch(frame)
			if !ok || b.returned != a.token || !a.canContinue(b) {
				return false
			}
			verdicts := a.onBatch(b)
			a.token = newToken(0)
			next = confirmation{returned: b.fresh, fresh: a.token, verdicts: verdicts}.appendTo
			return true
		})
		if err != nil {
			return
		}
	}
}

// write also sets the time for the next batch. It is the dialer that closes an idle connection.
func (a *accepted) write(appendFrame func([]byte) []byte) error {
	buffers := frameBufferPool.Get().(*streamBuffers)
	defer frameBufferPool.Put(buffers)
	buffers.setFrame(appendFrame)
	data, err := buffers.wrapFrame(&a.node.config, false, uncompressed)
	if err != nil {
		return err
	}
	a.answeredAt = time.Now()
	extendDeadline(a.conn, 2*idleTime+a.node.config.TCPTimeout)
	a.node.countBytes("tcp", "sent", len(data))
	_, err = a.conn.Write(data)
	return err
}

// canContinue reports whether only the first record continues an envelope, and the one that we
// have.
func (a *accepted) canContinue(b batch) bool {
	for i, r := range b.records {
		continues := i == 0 && a.begun != nil && a.begun.number == r.number &&
			len(a.begun.bytes) == r.before && a.begun.totalBytes == r.totalBytes()
		if r.before > 0 && !continues {
			return false
		}
	}
	return true
}

func (a *accepted) onBatch(b batch) (verdicts []byte) {
	if len(b.records) == 0 {
		a.discardPieces()
		return nil
	}
	c, now := a.node.channels.find(b.channel), time.Now()
	c.mu.Lock() // an abandoned connection of this channel may still bring a batch
	defer c.mu.Unlock()
	// A batch begins with the oldest record that its dialer has not seen confirmed.
	maps.DeleteFunc(c.refusals, func(number uint64, _ byte) bool { return number < b.records[0].number })
	for _, r := range b.records {
		verdict, isListed := a.onRecord(c, r, now)
		if isListed {
			verdicts = append(verdicts, verdict)
		}
		if verdict == verdictPiece {
			return verdicts
		}
		if !isListed || verdict == verdictFull {
			break
		}
	}
	a.discardPieces()
	return verdicts
}

func (a *accepted) onRecord(c *channel, r batchRecord, now time.Time) (verdict byte, isListed bool) {
	// We hold no message, so only a faulty dialer asks about one with an empty record.
	if r.number <= c.last || r.totalBytes() == 0 {
		return c.refusals[r.number], true
	}
	if len(c.refusals) >= 2*maxRecords {
		return verdictFull, true
	}
	e, verdict, ok := a.assemble(r)
	if verdict != verdictAccepted {
		return verdict, true
	}
	if ok {
		e.arrival = a.arrivalOf(r, now)
		verdict, isListed = a.node.receive(e)
		if !isListed || verdict == verdictFull {
			return verdict, isListed
		}
	} else {
		a.node.malformed.Add(1)
	}
	a.node.received.Add(1)
	if c.last = r.number; verdict != verdictAccepted {
		c.refusals[r.number] = verdict
	}
	return verdict, true
}

// assemble returns the envelope that a record completes, or else the record's verdict.
func (a *accepted) assemble(r batchRecord) (e envelope, verdict byte, ok bool) {
	if r.before == 0 {
		a.discardPieces()
		if r.after == 0 {
			e, ok = decodeEnvelope(r.piece)
			return e, verdictAccepted, ok
		}
		// The first piece reserves room for all, or partial envelopes could leave room for none.
		if !a.node.hold(r.totalBytes()) {
			return e, verdictFull, false
		}
		a.begun = &assembly{r.number, r.totalBytes(), slices.Grow([]byte(nil), r.totalBytes())}
	}
	if a.begun.bytes = append(a.begun.bytes, r.piece...); r.after > 0 {
		return e, verdictPiece, false
	}
	defer a.discardPieces()
	e, ok = viewEnvelope(a.begun.bytes)
	return e, verdictAccepted, ok
}

func (a *accepted) discardPieces() {
	if a.begun != nil {
		a.node.release(a.begun.totalBytes)
		a.begun = nil
	}
}

func (a *accepted) arrivalOf(r batchRecord, now time.Time) arrival {
	how := arrival{way: inRecord, mayWaitUntil: now.Add(waitForHandlers)}
	if r.timeLeft > 0 {
		how.deadline = now.Add(r.timeLeft)
	}
	// The dialer's clock may run faster or slower than ours, so 0.1 % keep this from being too late.
	if r.age != noAge {
		how.firstSent = a.answeredAt.Add(-r.age - r.age.Abs()/1024)
	}
	return how
}

// channel is what we know about the records of one link, which may come again on a new connection.
type channel struct {
	mu       sync.Mutex      // the first in the order of locks
	last     uint64          // the highest number that we have dealt with
	refusals map[uint64]byte // the verdicts of those that we have not accepted
}

// channels remembers at least the minRememberedChannels that were used last.
type channels struct {
	mu            sync.Mutex
	recent, older map[uint64]*channel
}

func (all *channels) find(id uint64) *channel {
	all.mu.Lock()
	defer all.mu.Unlock()
	c := all.recent[id]
	if c != nil {
		return c
	}
	if c = all.older[id]; c == nil {
		c = &channel{refusals: map[uint64]byte{}}
	}
	if all.recent == nil || len(all.recent) == minRememberedChannels {
		all.older, all.recent = all.recent, map[uint64]*channel{}
	}
	all.recent[id] = c
	return c
}
