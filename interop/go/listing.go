// Asking a node whether it lists us.

package cluster

import (
	"io"
	"net"
	"strconv"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

// For the members and the delegate's state of a push/pull, which memberlist limits to 20 MiB each.
const maxStateBytes = 64 << 20

// listing is what a node has under our name and address.
type listing int

const (
	// It has nothing, or could not be asked.
	notListed listing = iota
	listedAsGone
	listedAsAlive
)

// pushPullHeader and pushedNode are parts of the types in memberlist's net.go.
type pushPullHeader struct {
	Nodes, UserStateLen int
	Join                bool
}

type pushedNode struct {
	Name  string
	Addr  []byte
	Port  uint16
	State memberlist.NodeStateType
}

// listingAt fetches a node's member list. The push/pull carries no member and is no join, because
// Merge delegates see only joins, and a node that they have refused would slip in.
func (n *Node) listingAt(to memberlist.Address) (found listing) {
	s, err := n.openStreamWith(n.ctx, to, n.config.TCPTimeout, streamPushPull, pushPullHeader{})
	if err != nil {
		return notListed
	}
	defer s.close()
	// An error leaves the result at what the bytes before it have shown.
	_ = newFramer(&n.config, s.conn, true).readMessage(maxStateBytes, func(in *scanner) bool {
		if in.fixed(1) == streamPushPull {
			found = n.listingIn(in.reader())
		}
		return true
	})
	return found
}

// listingIn reads to the end, because unread bytes would reset the connection.
func (n *Node) listingIn(state io.Reader) (found listing) {
	decoder := codec.NewDecoder(state, &codec.MsgpackHandle{})
	var header pushPullHeader
	if decoder.Decode(&header) != nil {
		return notListed
	}
	for range header.Nodes {
		var record pushedNode
		if decoder.Decode(&record) != nil {
			return found
		}
		address := net.JoinHostPort(net.IP(record.Addr).String(), strconv.Itoa(int(record.Port)))
		switch {
		case record.Name != n.config.Name || !n.isOwnAddress(address):
		case record.State == memberlist.StateAlive || record.State == memberlist.StateSuspect:
			found = listedAsAlive
		default:
			found = listedAsGone
		}
	}
	_, _ = io.CopyN(io.Discard, state, int64(header.UserStateLen))
	return found
}
