// The task pool imitates a Serf cluster for one guest. The payload is the number of members. Each
// has an address of its own, counting from the given one, where it answers pings and push/pulls. An
// operation is one second of churn, and returns the number of push/pulls since the one before.
// The task mixed-pool is the same with several roles. In changing-pool, an operation changes one
// member instead. In failing-pool, it lets a fifth of the members fail.

package main

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/coordinate"
	"github.com/hashicorp/serf/serf"
)

// With LAN settings, a member sends 15 packets of gossip per second, and so receives as many. Among
// 1,000 to 9,999 members, it sends each message 16 times; here, the 16th comes with a ping.
const packetsPerSecond = 16

const (
	failingShare      = 5  // one in so many members fails
	failuresPerPacket = 25 // they fit into 1,400 bytes
)

// nodeState is a member in a push/pull.
type nodeState struct {
	Name            string
	Addr, Meta, Vsn []byte
	Port            uint16
	Incarnation     uint32
	State           memberlist.NodeStateType
}

func (n nodeState) alive() []byte {
	return encode(aliveType, fields{
		"Node": n.Name, "Addr": n.Addr, "Port": n.Port, "Meta": n.Meta, "Vsn": n.Vsn, "Incarnation": n.Incarnation,
	})
}

type poolMember struct {
	nodeState
	socket *net.UDPConn
}

type pool struct {
	sealer
	mutex       sync.Mutex // guards all that follows
	nextAddress netip.AddrPort
	members     []poolMember
	departed    int // the first members have left
	guest       nodeState
	guestNews   [][]byte // goes with acks, until the second after the guest's join has passed
	clock       uint64
	statusTimes map[string]uint64
	events      []fields
	pushPulls   int
	changes     int
}

func webRole(int) string { return "web" }

// mixedRole gives 5,000 members three servers of Consul, 50 caches and 500 web servers.
func mixedRole(number int) string {
	switch {
	case number%2000 == 2:
		return "consul"
	case number%100 == 0:
		return "cache"
	case number%10 == 1:
		return "web"
	}
	return "node"
}

func imitatePool(s setup, roleOf func(number int) string) *pool {
	block := must(aes.NewCipher(must(base64.StdEncoding.DecodeString(s.key))))
	p := &pool{
		sealer:      sealer{must(cipher.NewGCM(block))},
		nextAddress: netip.MustParseAddrPort(s.address()),
		statusTimes: map[string]uint64{},
	}
	for number := range must(strconv.Atoi(string(s.payload))) {
		p.addMember(roleOf(number))
	}
	return p
}

func (p *pool) addMember(role string) poolMember {
	number, address := len(p.members), p.nextAddress
	p.nextAddress = netip.AddrPortFrom(address.Addr().Next(), address.Port())
	name := fmt.Sprintf("member-%05d", number)
	id := sha256.Sum256([]byte(name))
	tags := fields{
		"role": role, "dc": "dc1", "zone": fmt.Sprint("europe-", number%3), "rack": fmt.Sprint("r", number%40),
		"id":    fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:16]),
		"build": fmt.Sprint("1.24.", number%7), "port": "8300", "vsn": "2", "vsn_min": "2", "vsn_max": "3",
	}
	member := poolMember{
		nodeState{
			Name: name, Addr: address.Addr().AsSlice(), Port: address.Port(), Incarnation: 1,
			Meta: encode(serfTags, tags), Vsn: []byte{1, 5, 2, 2, 5, 5},
		},
		must(net.ListenUDP("udp4", net.UDPAddrFromAddrPort(address))),
	}
	p.members = append(p.members, member)
	p.clock++
	p.statusTimes[name] = p.clock
	go p.servePackets(member.socket)
	go p.serveStreams(must(net.Listen("tcp4", address.String())))
	return member
}

func ack(ping []byte) []byte {
	position := coordinate.NewCoordinate(coordinate.DefaultConfig())
	return encode(ackType, fields{
		"SeqNo": decode[struct{ SeqNo uint32 }](ping).SeqNo, "Payload": encode(serf.PingVersion, position),
	})
}

func (p *pool) servePackets(socket *net.UDPConn) {
	for buffer := make([]byte, 2048); ; {
		size, source, err := socket.ReadFromUDP(buffer)
		check(err)
		p.mutex.Lock()
		for _, message := range p.open(buffer[:size], nil) {
			if message[0] == pingType {
				must(socket.WriteToUDP(p.packet(append([][]byte{ack(message)}, p.guestNews...)...), source))
			} else if message[0] == userType && message[1] == serfJoin {
				intent := decode[struct {
					LTime uint64
					Node  string
				}](message[1:])
				p.statusTimes[intent.Node] = max(p.statusTimes[intent.Node], intent.LTime)
				p.clock = max(p.clock, intent.LTime)
			}
		}
		p.mutex.Unlock()
	}
}

// serveStreams ignores a broken stream, because the guest may have given up on it.
func (p *pool) serveStreams(listener net.Listener) {
	for {
		stream := must(listener.Accept())
		check(stream.SetDeadline(time.Now().Add(10 * time.Second)))
		if message, err := p.readStream(stream); err == nil {
			switch message[0] {
			case pingType:
				_, _ = stream.Write(p.stream(ack(message)))
			case pushPullType:
				_, _ = stream.Write(p.stream(p.pushPull(message)))
			}
		}
		check(stream.Close())
	}
}

// pushPull returns the pool's state, and then learns of the guest, in the order of a Go node.
func (p *pool) pushPull(request []byte) []byte {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.pushPulls++
	reply := p.state()
	decoder := codec.NewDecoderBytes(request[1:], msgpack)
	var header struct{ Nodes int }
	check(decoder.Decode(&header))
	for range header.Nodes {
		var node nodeState
		check(decoder.Decode(&node))
		if node.Name == guestName && node.Incarnation > p.guest.Incarnation {
			p.guest, p.guestNews = node, [][]byte{node.alive()}
		}
	}
	return reply
}

func (p *pool) state() []byte {
	var nodes []any
	var left []string
	for _, i := range rand.Perm(len(p.members)) {
		node := p.members[i].nodeState
		if i < p.departed {
			node.State, left = memberlist.StateLeft, append(left, node.Name)
		}
		nodes = append(nodes, node)
	}
	if p.guest.Name != "" {
		nodes = append(nodes, p.guest)
	}
	serfState := encode(serfPushPull, fields{
		"LTime": p.clock + 1, "StatusLTimes": p.statusTimes, "LeftMembers": left,
		"EventLTime": len(p.events) + 1, "Events": p.events, "QueryLTime": 1,
	})
	header := fields{"Nodes": len(nodes), "UserStateLen": len(serfState), "Join": false}
	return append(encode(pushPullType, append([]any{header}, nodes...)...), serfState...)
}

// churn makes a join, a departure and an event. It returns their messages as two halves of a second
// hear them, because a member announces its departure before it is gone.
func (p *pool) churn() (early, late [][]byte) {
	newcomer, leaver := p.addMember("cache"), p.members[p.departed].Name
	p.departed++
	p.clock++
	p.statusTimes[leaver] = p.clock
	eventTime := len(p.events) + 1
	payload := fmt.Sprint("release-", eventTime)
	p.events = append(p.events, fields{"LTime": eventTime, "Events": []fields{{"Name": "deploy", "Payload": payload}}})
	early = [][]byte{
		newcomer.alive(),
		serfMessage(serfJoin, fields{"LTime": p.statusTimes[newcomer.Name], "Node": newcomer.Name}),
		serfMessage(serfLeave, fields{"LTime": p.clock, "Node": leaver, "Prune": false}),
		serfMessage(serfEvent, fields{"LTime": eventTime, "Name": "deploy", "Payload": payload, "CC": false}),
	}
	return early, append(early, encode(deadType, fields{"Node": leaver, "From": leaver, "Incarnation": 1}))
}

func (p *pool) guestAddress() *net.UDPAddr {
	return &net.UDPAddr{IP: p.guest.Addr, Port: int(p.guest.Port)}
}

// changeMember adds a letter to the role of the next member, and tells the guest. It returns 1.
func (p *pool) changeMember() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	member := &p.members[p.changes%len(p.members)]
	p.changes++
	tags := decode[map[string]string](member.Meta)
	tags["role"] += "x"
	member.Meta = encode(serfTags, tags)
	member.Incarnation++
	must(member.socket.WriteToUDP(p.packet(member.alive()), p.guestAddress()))
	return 1
}

// failMembers tells the guest at once that the last members are dead, and returns their number.
func (p *pool) failMembers() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	witness := p.members[0]
	var news, packets [][]byte
	for i := len(p.members) - len(p.members)/failingShare; i < len(p.members); i++ {
		member := &p.members[i]
		member.State = memberlist.StateDead
		news = append(news, encode(deadType, fields{"Node": member.Name, "From": witness.Name, "Incarnation": member.Incarnation}))
	}
	for messages := range slices.Chunk(news, failuresPerPacket) {
		packets = append(packets, p.packet(messages...))
	}
	for _, packet := range packets {
		must(witness.socket.WriteToUDP(packet, p.guestAddress()))
	}
	return len(news)
}

func (p *pool) runSecond() (pushPulls int) {
	began := time.Now()
	p.mutex.Lock()
	news, lateNews := p.churn()
	living, guest := p.members[p.departed:], p.guestAddress()
	p.mutex.Unlock()
	for i := 1; i <= packetsPerSecond; i++ {
		sender := living[rand.IntN(len(living))]
		if i > packetsPerSecond/2 {
			news = lateNews
		}
		if i == packetsPerSecond {
			news = append([][]byte{encode(pingType, fields{
				"SeqNo": rand.Uint32(), "Node": guestName,
				"SourceAddr": sender.Addr, "SourcePort": sender.Port, "SourceNode": sender.Name,
			})}, news...)
		}
		must(sender.socket.WriteToUDP(p.packet(news...), guest))
		time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / packetsPerSecond)))
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	pushPulls, p.pushPulls, p.guestNews = p.pushPulls, 0, nil
	return pushPulls
}
