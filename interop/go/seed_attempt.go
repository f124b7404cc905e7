// One exchange of member lists with one address, and what its result means.

package cluster

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

// seedName is a seed in one of the forms of memberlist's Join: "host", "host:port" or
// "name/host:port".
type seedName struct {
	member, host string
	port         uint16
}

func (s seedName) String() string { return net.JoinHostPort(s.host, strconv.Itoa(int(s.port))) }

func (n *Node) parseSeed(text string) (seedName, error) {
	seed, address := seedName{port: n.bindPort}, text
	member, rest, hasMember := strings.Cut(text, "/")
	if hasMember {
		seed.member, address = member, rest
	}
	isValid := true
	if host, port, err := net.SplitHostPort(address); err == nil {
		number, err := strconv.ParseUint(port, 10, 16)
		seed.host, seed.port, isValid = host, uint16(number), err == nil
	} else {
		seed.host = strings.Trim(address, "[]")
		isValid = !strings.Contains(seed.host, ":") || net.ParseIP(seed.host) != nil
	}
	switch {
	case !isValid || seed.host == "":
		return seed, fmt.Errorf("%w: the seed %q must have the form host:port", ErrInvalid, text)
	case seed.member == "" && (hasMember || n.config.RequireNodeNames):
		return seed, fmt.Errorf("%w: the seed %q must have the form name/host:port", ErrInvalid, text)
	}
	return seed, nil
}

// resolve returns the addresses of a seed, or none if its lookup fails. Join would do that too, but
// it tries them one after the other, and does not say what has become of each.
func (n *Node) resolve(seed seedName) (addresses []memberlist.Address) {
	ctx, cancel := context.WithTimeout(n.ctx, n.config.TCPTimeout)
	defer cancel()
	ips, err := n.lookUp(ctx, "ip", seed.host)
	if err != nil {
		n.logger.Printf("[DEBUG] cluster: The seed %q has no address: %v", seed, err)
	}
	for _, ip := range ips {
		addresses = append(addresses, memberlist.Address{Name: seed.member, Addr: netip.AddrPortFrom(ip.Unmap(), seed.port).String()})
	}
	return addresses
}

// isOwnAddress spares us a join with ourselves, which would look like a success.
func (n *Node) isOwnAddress(address string) bool {
	n.mu.Lock()
	self := n.members[n.config.Name] // nil once we have left
	isAdvertised := self != nil && address == self.node.Address()
	n.mu.Unlock()
	if isAdvertised {
		return true
	}
	to, err := net.ResolveTCPAddr("tcp", address) // a literal
	if err != nil || to.Port != int(n.bindPort) || n.config.Transport != nil {
		return false
	}
	if !meansAllHosts(n.config.BindAddr) {
		return to.IP.Equal(net.ParseIP(n.config.BindAddr))
	}
	interfaces, _ := net.InterfaceAddrs() // without them, the join shows that it has led to us
	return to.IP.IsLoopback() || slices.ContainsFunc(interfaces, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(to.IP)
	})
}

// tryJoin exchanges member lists with one address, and checks that the node there lists us. It
// reports joinPending when it dials, and then joinConnected.
func (n *Node) tryJoin(to memberlist.Address, report func(joinOutcome)) joinOutcome {
	if n.isOwnAddress(to.Addr) {
		return joinReachedUs
	}
	// After a restart, the first list tells us of our own end, and the second push refutes that.
	for range 2 {
		if outcome := n.push(to, report); outcome != joinUnlisted {
			return outcome
		}
		switch n.listingAt(to) {
		case listedAsAlive:
			return joinSucceeded
		case notListed:
			return joinUnlisted
		}
	}
	return joinUnlisted
}

// push returns joinUnlisted if only the check is missing.
func (n *Node) push(to memberlist.Address, report func(joinOutcome)) joinOutcome {
	var conn *joinConn // Join dials on our goroutine
	alias, undo := n.transport.divert(func(timeout time.Duration) (net.Conn, error) {
		report(joinPending)
		dialed, err := n.transport.DialAddressTimeout(to, timeout)
		if err != nil {
			return nil, err
		}
		report(joinConnected)
		conn = &joinConn{Conn: dialed}
		return conn, nil
	})
	defer undo()
	_, isNameTaken, err := n.exchangeLists([]string{alias + "/" + to.Addr})
	if conn != nil {
		defer conn.Conn.Close()
	}
	if err != nil {
		return conn.failure()
	}
	n.outbidEarlierRun()
	switch {
	case isNameTaken:
		return joinShowedNameTaken
	case n.NumMembers() <= 1: // as through a proxy in front of this node
		return joinReachedUs
	}
	// The other side sends its list before it decides about us, and closes the stream afterwards.
	defer context.AfterFunc(n.ctx, func() { conn.Conn.Close() })()
	_, _ = conn.Conn.Read(make([]byte, 1)) // until then, or until memberlist's deadline
	return joinUnlisted
}

// exchangeLists calls memberlist's Join, and also reports whether a list had our name at another
// address. memberlist does not say whose list it is merging, so that may have been the list of
// another join at the same time. The mistake costs one more attempt.
func (n *Node) exchangeLists(seeds []string) (joined int, isNameTaken bool, err error) {
	before := n.listsWithNameTaken.Load()
	joined, err = n.Memberlist.Join(seeds)
	return joined, n.listsWithNameTaken.Load() != before, err
}

// noteOwnRecord takes what the other side of a join lists under our name. It needs n.mu.
func (n *Node) noteOwnRecord(record *memberlist.Node) {
	if record.State == memberlist.StateAlive {
		n.wasListed.Store(true)
	}
	// A dead member may keep its name, too. Only the next exchange shows whether we have got it.
	self := n.members[n.config.Name] // nil until Create has added it
	if self != nil && record.State != memberlist.StateLeft && record.Address() != self.node.Address() {
		n.listsWithNameTaken.Add(1)
	}
}

// joinConn notes what the errors of Join tell only in their texts. One goroutine uses it.
type joinConn struct {
	net.Conn
	opening []byte // the first byte that has arrived, if any
	err     error  // of the last read or write
}

func (c *joinConn) Read(buffer []byte) (count int, err error) {
	count, c.err = c.Conn.Read(buffer)
	if count > 0 && len(c.opening) == 0 {
		c.opening = []byte{buffer[0]}
	}
	return count, c.err
}

func (c *joinConn) Write(data []byte) (count int, err error) {
	count, c.err = c.Conn.Write(data)
	return count, c.err
}

// Close leaves the connection to tryJoin.
func (c *joinConn) Close() error { return nil }

// failure says why a join has failed. A nil connection means that the dial has.
func (c *joinConn) failure() joinOutcome {
	openingsOfMemberlist := []byte{streamPushPull, streamCompressed, streamEncrypted, streamFailure}
	switch {
	case c == nil || os.IsTimeout(c.err):
		return joinUnanswered
	case len(c.opening) == 0:
		return joinHungUp
	case slices.Contains(openingsOfMemberlist, c.opening[0]):
		return joinRefused
	}
	return joinUnanswered // some other service
}
