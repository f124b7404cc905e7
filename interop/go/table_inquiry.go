package cluster

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"
)

const (
	maxInquiries     = 128
	pingCopies       = 3 // so that a lost packet does not void an inquiry
	maxIntroductions = 16
	// After this time, we trust gossip to have told a new member about us.
	introductionPeriod = 30 * time.Second
)

// inquiryStage is the progress of an inquiry, which tells a member that does not read requests from
// one that we cannot reach. See "Finding the holders" in docs/internals/tables.md.
type inquiryStage int

const (
	// The member has not been silent, or the last inquiry is over.
	noInquiry inquiryStage = iota
	// The member has been silent while unknown, and waits for one of maxInquiries places.
	inquiryDue
	// A goroutine runs the inquiry.
	inquiryOpen
)

// startInquiries waits until the node has joined. A holder that has refused the node acks its pings
// and drops its requests, just as a plain member does.
func (t *Table) startInquiries() {
	if t.isJoining {
		return
	}
	due := t.peers(func(p *peer) bool { return p.inquiry == inquiryDue && p.standing == unknown })
	for _, p := range due[:min(len(due), maxInquiries-t.inquiries)] {
		p.inquiry = inquiryOpen
		t.inquiries++
		epoch, sentAt := p.epoch, t.now()
		go func() {
			found := t.inquire(p.name)
			t.onEvent(func() { t.finishInquiry(p, epoch, sentAt, found) })
		}()
	}
}

func (t *Table) finishInquiry(p *peer, epoch, sentAt uint64, found standing) {
	p.inquiry = noInquiry
	t.inquiries--
	switch {
	case !t.isMember(p):
	case found == holder:
		t.noteHolder(p)
	case found == refusing:
		t.noteRefusal(p, epoch, sentAt)
	case found == ignoring && !t.isJoining && (p.standing == unknown || p.standing == unnamed):
		p.standing = ignoring
	}
}

// inquire sends empty pulls between two pings, and returns the standing that the result proves.
func (t *Table) inquire(name string) standing {
	n := t.node
	if !n.acks(name) || !n.introduce(name) {
		return unknown
	}
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	routes := []route{byStream, byPacket, byPacket}
	found := make(chan standing, len(routes)+1)
	for i, route := range routes {
		// Apart, so that one burst of loss does not take them all.
		defer startAfter(time.Duration(i)*n.config.ProbeTimeout/2, func() {
			reply, err := n.request(ctx, name, t.topic, tablePayload{typ: typePull}.encode(), route == byStream)
			if err == nil {
				_, err = n.decode(reply, typeAnswer, typeSettledAnswer)
			}
			switch {
			case err == nil:
				found <- holder
			case errors.Is(err, ErrNoHandler):
				found <- refusing
			case route == byPacket: // the pull has not left, or the member has read it
				found <- unknown
			}
		})()
	}
	// The pulls stay open during the last ping, for a member that wakes from a pause.
	defer time.AfterFunc(2*n.config.ProbeTimeout, func() {
		if n.acks(name) && !n.knowsTables(name) {
			found <- ignoring
		} else {
			found <- unknown
		}
	}).Stop()
	return <-found
}

// knowsTables takes the place of a greeting, because tables dial no connections. Such a member is
// never ignoring.
func (n *Node) knowsTables(name string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.members[name]
	return m != nil && m.knowsTables
}

// acks reports whether a member acks a ping.
func (n *Node) acks(name string) bool {
	n.mu.Lock()
	m := n.members[name]
	if m == nil || n.ctx.Err() != nil {
		n.mu.Unlock()
		return false
	}
	address := &net.UDPAddr{IP: m.node.Addr, Port: int(m.node.Port)}
	n.mu.Unlock()
	results := make(chan error, pingCopies)
	for range pingCopies {
		go func() {
			_, err := n.Ping(name, address)
			results <- err
		}()
	}
	for range pingCopies {
		if <-results == nil {
			return true
		}
	}
	return false
}

// introduce sees to it that a member lists us, and reports whether that has worked. A holder that
// does not list us acks our pings and drops our requests, just as a plain member does. Join is the
// only call of memberlist that tells one particular member about us.
func (n *Node) introduce(name string) bool {
	if !n.introductions.acquire(n.ctx) {
		return false
	}
	defer n.introductions.release()
	n.mu.Lock()
	m := n.members[name]
	if m == nil || m.listsUs || time.Since(m.joinedAt) >= introductionPeriod {
		n.mu.Unlock()
		return m != nil
	}
	seed := m.node.Address()
	n.mu.Unlock()
	if !strings.Contains(name, "/") {
		seed = name + "/" + seed // for RequireNodeNames; memberlist ends the name at the first slash
	}
	if _, isNameTaken, err := n.exchangeLists([]string{seed}); err != nil || isNameTaken {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	m.listsUs = true
	return true
}
