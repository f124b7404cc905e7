// The way of a packet from the transport to OnMessage. memberlist's own queue for user messages
// does not serve: it is short, hands out the newest message first, counts no bytes, and shares its
// room and its goroutine with the news of failed members. So a packet takes these steps:
//
//  1. A goroutine of its own moves it into the packetQueue, before the socket overflows.
//  2. sortPackets takes out its envelopes, or passes it on to memberlist if it has anything else.
//  3. Messages and broadcasts wait in the inbox for the goroutine that calls OnMessage.

package cluster

import (
	"bytes"
	"log"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// Pings wait in this queue too, so it holds no more than is sorted in a fraction of a second.
	maxQueuedPackets     = 16_384
	maxQueuedPacketBytes = 16 << 20

	maxInboxMessages = 65_536
	maxInboxBytes    = 32 << 20
	// With this factor, the inbox takes all that a C++ member can have queued.
	inboxStretch = 8

	timeBetweenDropWarnings = time.Minute
)

// packetQueue has one writer and one reader.
type packetQueue struct {
	packets chan *memberlist.Packet
	bytes   atomic.Int64
	drops   dropWarning

	added, sorted atomic.Uint64 // packets since the start
}

func newPacketQueue(logger *log.Logger) *packetQueue {
	return &packetQueue{
		packets: make(chan *memberlist.Packet, maxQueuedPackets),
		drops:   dropWarning{logger: logger, cause: "Packets arrive faster than the node can read them"},
	}
}

// add never blocks. The packet's buffer must have no large spare capacity.
func (q *packetQueue) add(packet *memberlist.Packet) {
	size := int64(len(packet.Buf))
	if len(q.packets) == cap(q.packets) || q.bytes.Load()+size > maxQueuedPacketBytes {
		q.drops.count()
		return
	}
	q.bytes.Add(size)
	q.added.Add(1)
	q.packets <- packet
}

func (n *Node) sortPackets() {
	t, reader := n.transport, packetReader{config: &n.config, onLeave: n.excuseSendsTo}
	_, hasOwnSockets := t.NodeAwareTransport.(*sockets)
	for {
		var packet *memberlist.Packet
		select {
		case <-n.ctx.Done():
			return
		case packet = <-t.arrived.packets:
		}
		t.arrived.bytes.Add(-int64(len(packet.Buf)))
		if hasOwnSockets { // another transport counts for itself
			n.countBytes("udp", "received", len(packet.Buf))
		}
		envelopes := reader.envelopesOf(packet.Buf)
		if envelopes == nil || slices.ContainsFunc(envelopes, isNewsOfTable) {
			select {
			case <-n.ctx.Done():
			case t.forMemberlist <- packet:
			}
		} else {
			for _, message := range envelopes {
				if !n.onEnvelope(message, inPacket) {
					break
				}
			}
		}
		t.arrived.sorted.Add(1)
	}
}

// isNewsOfTable finds the envelopes that wait for a table's lock. They take memberlist's queue, so
// that a busy table delays no ping. Tables repair what that queue drops.
func isNewsOfTable(message []byte) bool {
	const kindOffset = 5
	return len(message) > envelopeHeadBytes && message[kindOffset] == kindMessage &&
		bytes.HasPrefix(message[envelopeHeadBytes:], []byte(tablePrefix))
}

// messageQueue is the inbox. It holds the messages that wait for OnMessage, and knows which ones
// are being handled. Each message gets a ticket, which is higher than all earlier ones.
type messageQueue struct {
	filled signal

	mu       sync.Mutex // is held with no other lock of the node
	tickets  uint64
	waiting  []waitingMessage // oldest first
	bytes    int              // of the waiting
	running  map[uint64]struct{}
	drops    dropWarning
	isClosed bool // to messages that would be confirmed
}

type waitingMessage struct {
	Message
	ticket uint64
}

func newMessageQueue(logger *log.Logger) *messageQueue {
	return &messageQueue{
		filled: make(signal, 1), running: map[uint64]struct{}{},
		drops: dropWarning{logger: logger, cause: "OnMessage is too slow, and its queue is full"},
	}
}

func sizeOf(m Message) int { return len(m.Sender) + len(m.Topic) + len(m.Payload) }

func (q *messageQueue) add(m Message) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) >= maxInboxMessages || q.bytes+sizeOf(m) > maxInboxBytes {
		q.drops.count()
		return
	}
	q.push(m)
}

// offer is for a message whose sender gets the verdict. Usually, it leaves a quarter of the room to
// packets. If the sender must not wait, it has more room, and refuses the message beyond that.
func (q *messageQueue) offer(m Message, mustNotWait bool) (verdict byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	maxMessages, maxBytes, refusal := maxInboxMessages*3/4, maxInboxBytes*3/4, byte(verdictFull)
	if mustNotWait {
		maxMessages, maxBytes, refusal = inboxStretch*maxInboxMessages, inboxStretch*maxInboxBytes, verdictOverloaded
	}
	if q.isClosed || len(q.waiting) >= maxMessages || q.bytes+sizeOf(m) > maxBytes {
		return refusal
	}
	q.push(m)
	return verdictAccepted
}

func (q *messageQueue) push(m Message) {
	q.tickets++
	q.waiting, q.bytes = append(q.waiting, waitingMessage{m, q.tickets}), q.bytes+sizeOf(m)
	q.filled.raise()
}

// take returns the oldest message, which counts as being handled until end.
func (q *messageQueue) take() (m waitingMessage, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		q.waiting = nil // releases the memory of a peak
		return m, false
	}
	m, q.waiting[0] = q.waiting[0], waitingMessage{}
	q.waiting, q.bytes = q.waiting[1:], q.bytes-sizeOf(m.Message)
	q.running[m.ticket] = struct{}{}
	return m, true
}

// begin is for a message that is handled without waiting here.
func (q *messageQueue) begin() (ticket uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.tickets++
	q.running[q.tickets] = struct{}{}
	return q.tickets
}

func (q *messageQueue) end(ticket uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.running, ticket)
}

// close returns the last ticket. Later messages might not be handled, so none is confirmed.
func (q *messageQueue) close() (last uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.isClosed = true
	return q.tickets
}

func (q *messageQueue) unhandledUpTo(last uint64) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	count := sort.Search(len(q.waiting), func(i int) bool { return q.waiting[i].ticket > last })
	for ticket := range q.running {
		if ticket <= last {
			count++
		}
	}
	return count
}

func (q *messageQueue) clear() (dropped int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	dropped, q.waiting, q.bytes, q.isClosed = len(q.waiting), nil, 0, true
	return dropped
}

func (n *Node) deliverMessages() {
	for n.ctx.Err() == nil {
		if m, ok := n.inbox.take(); ok {
			n.options.OnMessage(m.Message)
			n.inbox.end(m.ticket)
			continue
		}
		select {
		case <-n.ctx.Done():
		case <-n.inbox.filled:
		}
	}
}

// dropWarning logs the first drop at once, and later ones at intervals.
type dropWarning struct {
	logger *log.Logger
	cause  string
	total  uint64
	next   time.Time
}

func (w *dropWarning) count() {
	w.total++
	if now := time.Now(); !now.Before(w.next) {
		w.next = now.Add(timeBetweenDropWarnings)
		w.logger.Printf("[WARN] cluster: %s. It has dropped %d so far", w.cause, w.total)
	}
}
