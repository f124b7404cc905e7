// Keeping a burst of small messages from overflowing their receiver's socket. A socket is read in
// order, so the ack of a ping shows that the packets before it have been read.

package cluster

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/memberlist"
)

// With its stock limits, Linux gives a socket 425,984 bytes. That is room for six senders.
const windowBytes = 64 << 10

// socketCharge estimates the room that a packet takes in a socket, with the kernel's own records.
func socketCharge(messageBytes int) int { return 1024 + messageBytes*5/4 }

// pacer counts the small messages that one member may not have read yet.
type pacer struct {
	turn  semaphore     // has one place, and guards the next three fields
	began time.Time     // of the current window
	bytes int           // the charges of the packets in that window
	acked chan struct{} // nil until that window is pinged, and closed when the ping has ended
}

// sendPaced sends a message that fits a packet. If the member's window is full, it first waits for
// the ack of a ping. A window also ends after a ProbeTimeout, so a slow sender sends no ping.
func (n *Node) sendPaced(ctx context.Context, p *pacer, to *memberlist.Node, message []byte) error {
	if !p.turn.acquire(ctx) {
		return context.Cause(ctx)
	}
	defer p.turn.release()
	isFull := p.bytes >= windowBytes
	if isFull {
		if err := n.awaitAck(ctx, p, to); err != nil {
			return err
		}
	}
	if !n.isMember(to.Name) { // it has gone while we waited
		return fmt.Errorf("%w: %q", ErrNoMember, to.Name)
	}
	if isFull || time.Since(p.began) >= n.config.ProbeTimeout {
		p.began, p.bytes, p.acked = time.Now(), 0, nil
	}
	p.bytes += socketCharge(len(message))
	return n.SendBestEffort(to, message)
}

// awaitAck fails only if the context ends. Without an ack, it returns after a ProbeTimeout, or one
// lost packet would stop the sender.
func (n *Node) awaitAck(ctx context.Context, p *pacer, to *memberlist.Node) error {
	if p.acked == nil {
		ended := make(chan struct{})
		p.acked = ended
		go func() {
			defer close(ended)
			_, _ = n.Ping(to.Name, &net.UDPAddr{IP: to.Addr, Port: int(to.Port)})
		}()
	}
	select {
	case <-p.acked:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
