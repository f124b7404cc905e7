package cluster

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

const (
	maxBroadcastKeyBytes = 255
	maxBroadcasts        = 4096 // in the queue; as many keys are remembered
	windowNumbers        = 1024
	maxNumberSpread      = 1000 // of our queued broadcasts, so that they fit each receiver's window
	maxClockLead         = 24 * time.Hour
)

// Broadcast gossips a message to all other members. If key is not empty, the message replaces this
// node's earlier ones with that topic and key. It never blocks. It fails with [ErrInvalid],
// [ErrShutdown], [ErrLimit] if the message does not fit a packet, or [ErrBusy] if gossip is 1,000
// broadcasts behind.
func (n *Node) Broadcast(topic, key string, payload []byte) error {
	if err := checkTopic(topic); err != nil {
		return err
	}
	if len(key) > maxBroadcastKeyBytes {
		return fmt.Errorf("%w: a broadcast's key may have %d bytes", ErrInvalid, maxBroadcastKeyBytes)
	}
	if room := n.packetRoom(topic) - len(key); len(payload) > room {
		return fmt.Errorf("%w: this broadcast's payload may have %d bytes", ErrLimit, room)
	}
	if err := n.checkUsable(); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	g := &n.gossip
	if isFromFuture(g.number) { // our clock has been set back
		g.queue = slices.DeleteFunc(g.queue, (*broadcast).isOwn)
		g.number = uint64(time.Now().UnixMicro())
	}
	if slices.ContainsFunc(g.queue, func(b *broadcast) bool { return b.isOwn() && g.number-b.number >= maxNumberSpread }) {
		return ErrBusy
	}
	g.number++
	e := envelope{kind: kindBroadcast, topic: topic, key: key, sender: n.config.Name, number: g.number, payload: payload}
	g.add(&broadcast{id: broadcastKey{nil, topic, key}, number: e.number, message: e.encode()})
	return nil
}

// isFromFuture reports whether members with our clock drop a broadcast with this number.
func isFromFuture(number uint64) bool {
	return number > uint64(time.Now().Add(maxClockLead).UnixMicro())
}

// packetRoom returns the size of the largest payload on this topic that fits a packet.
func (n *Node) packetRoom(topic string) int {
	return n.packetBytes - envelopeHeadBytes - len(topic) - len(n.config.Name)
}

// gossip queues broadcasts. memberlist's TransmitLimitedQueue cannot tell which numbers it holds.
type gossip struct {
	number   uint64       // of our last broadcast
	queue    []*broadcast // oldest first
	newest   map[broadcastKey]keyState
	arrivals uint64

	lastAwaited uint64 // the number of our last broadcast that a leave waits for; 0 before a leave
}

type broadcastKey struct {
	sender     *member // nil for this node; a member that returns is another one
	topic, key string
}

type keyState struct{ number, arrival uint64 }

type broadcast struct {
	id        broadcastKey
	number    uint64
	message   []byte
	transmits int
}

func (b *broadcast) isOwn() bool { return b.id.sender == nil }

// isAwaited reports whether the broadcast holds a leave back, because it still depends on us.
func (g *gossip) isAwaited(b *broadcast) bool {
	return b.isOwn() && b.number <= g.lastAwaited && b.transmits < transmitsBeforeLeaving
}

// byTurn puts those first that were sent least often. Before them come those that a leave waits
// for, or a flow of new ones could prolong it without bound.
func (g *gossip) byTurn(a, b *broadcast) int {
	switch {
	case g.isAwaited(a) == g.isAwaited(b):
		return a.transmits - b.transmits
	case g.isAwaited(a):
		return -1
	}
	return +1
}

func (g *gossip) add(b *broadcast) {
	if b.id.key != "" {
		g.queue = slices.DeleteFunc(g.queue, func(old *broadcast) bool { return old.id == b.id })
	}
	if len(g.queue) == maxBroadcasts {
		// At most maxNumberSpread are our own.
		i := slices.IndexFunc(g.queue, func(old *broadcast) bool { return !old.isOwn() })
		g.queue = slices.Delete(g.queue, i, i+1)
	}
	g.queue = append(g.queue, b)
}

// advanceKey records the number, and reports whether it is the highest of its key.
func (g *gossip) advanceKey(id broadcastKey, number uint64) bool {
	if number < g.newest[id].number {
		return false
	}
	g.arrivals++
	g.newest[id] = keyState{number, g.arrivals}
	if len(g.newest) > maxBroadcasts {
		oldest, arrival := id, g.arrivals
		for other, state := range g.newest {
			if state.arrival < arrival {
				oldest, arrival = other, state.arrival
			}
		}
		delete(g.newest, oldest)
	}
	return true
}

// admitBroadcast reports whether the broadcast is new, and then passes it on. It needs n.mu.
func (n *Node) admitBroadcast(sender *member, e envelope) bool {
	id := broadcastKey{sender, e.topic, e.key}
	if e.sender == n.config.Name || isFromFuture(e.number) {
		return false
	}
	if isFromFuture(sender.seen.highest) { // our clock has been set back, too
		sender.seen = window{}
		maps.DeleteFunc(n.gossip.newest, func(key broadcastKey, _ keyState) bool { return key.sender == sender })
	}
	if !sender.seen.add(e.number) || (e.key != "" && !n.gossip.advanceKey(id, e.number)) {
		return false
	}
	if message := e.encode(); len(message) < n.config.UDPBufferSize {
		n.gossip.add(&broadcast{id: id, number: e.number, message: message})
	}
	return true
}

// takeBroadcasts fills a packet.
func (n *Node) takeBroadcasts(overhead, limit int) (messages [][]byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	g := &n.gossip
	for _, b := range slices.SortedStableFunc(slices.Values(g.queue), g.byTurn) {
		if size := overhead + len(b.message); size <= limit {
			limit -= size
			b.transmits++
			messages = append(messages, b.message)
		}
	}
	enough := max(1, n.config.RetransmitMult*int(math.Ceil(math.Log10(float64(len(n.members)+1)))))
	g.queue = slices.DeleteFunc(g.queue, func(b *broadcast) bool { return b.transmits >= enough })
	return messages
}

// window records which of a sender's latest numbers have arrived. Older ones count as arrived.
type window struct {
	highest uint64
	bits    [windowNumbers / 64]uint64
}

// add reports whether the number is new.
func (w *window) add(number uint64) bool {
	if number > w.highest {
		for back := range min(number-w.highest, windowNumbers) {
			word, bit := w.locate(number - back)
			*word &^= bit
		}
		w.highest = number
	}
	word, bit := w.locate(number)
	if w.highest-number >= windowNumbers || *word&bit != 0 {
		return false
	}
	*word |= bit
	return true
}

func (w *window) locate(number uint64) (word *uint64, bit uint64) {
	return &w.bits[number%windowNumbers/64], 1 << (number % 64)
}
