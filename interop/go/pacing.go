// Keeping a burst of small messages from overflowing their receiver's socket. A socket is read in
// order, so the answer to a request shows that the packets before it have been read.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// With its stock limits, Linux gives a socket 425,984 bytes. That is room for three senders.
	windowBytes = 128 << 10
	// No table has an empty name, so each member refuses a request on this topic when it reads it,
	// and no handler of the application sees it.
	receiptTopic = tablePrefix
	// A member refuses only maxRefusalsPerSecond requests, and other callers need some of those.
	shortestWindowTime = 4 * time.Millisecond
	// A member that does not answer, such as one without this package, gets a window in this time.
	silentWindowTime = 10 * time.Millisecond
)

// socketCharge estimates the room that a packet takes in a socket, with the kernel's own records.
func socketCharge(messageBytes int) int { return 1024 + messageBytes*5/4 }

// pacer counts the small messages that one member may not have read yet.
type pacer struct {
	turn  semaphore     // has one place, and guards the next three fields
	began time.Time     // of the current window
	bytes int           // the charges of the packets in that window
	asked chan struct{} // closed when the last request for a receipt has ended

	isAsking atomic.Bool // such a request is open
	isSilent atomic.Bool // the last one that has ended got no answer
}

// sendPaced sends a message that fits a packet. If the member's window is full, it first waits for
// a receipt. A window also ends after a ProbeTimeout, so a slow sender asks for none.
func (n *Node) sendPaced(ctx context.Context, p *pacer, to *memberlist.Node, message []byte) error {
	if !p.turn.acquire(ctx) {
		return context.Cause(ctx)
	}
	defer p.turn.release()
	isFull := p.bytes >= windowBytes
	if isFull {
		if err := n.awaitReceipt(ctx, p, to.Name); err != nil {
			return err
		}
	}
	if !n.isMember(to.Name) { // it has gone while we waited
		return fmt.Errorf("%w: %q", ErrNoMember, to.Name)
	}
	if isFull || time.Since(p.began) >= n.config.ProbeTimeout {
		p.began, p.bytes = time.Now(), 0
	}
	p.bytes += socketCharge(len(message))
	return n.SendBestEffort(to, message)
}

// awaitReceipt fails only if the context ends. Without an answer, it returns after a ProbeTimeout.
func (n *Node) awaitReceipt(ctx context.Context, p *pacer, name string) error {
	wasSilent := p.isSilent.Load()
	if p.isAsking.CompareAndSwap(false, true) {
		ended := make(chan struct{})
		p.asked = ended
		// The request outlasts the wait, so that a late answer ends the member's silence.
		go func() {
			defer close(ended)
			defer p.isAsking.Store(false)
			ctx, cancel := context.WithTimeout(n.ctx, n.config.ProbeTimeout)
			defer cancel()
			_, err := n.request(ctx, name, receiptTopic, nil, false)
			p.isSilent.Store(errors.Is(err, context.DeadlineExceeded))
		}()
	}
	windowTime := silentWindowTime
	if !wasSilent {
		windowTime = shortestWindowTime
		select {
		case <-p.asked:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	select {
	case <-time.After(time.Until(p.began.Add(windowTime))):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
