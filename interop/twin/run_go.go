package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"log"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

const (
	firstMeta     = "m0"
	ownLabel      = "own"
	gossipTimeout = 5 * time.Second // of leaves and updates, as in Serf
)

// goRunner runs plans on HashiCorp's code. tests/interop/twin/runner.cpp is its counterpart.
func goRunner(t *testing.T, hasLossyStreams bool) runner {
	return func(p plan) []observation {
		c := cluster{plan: p, nodes: map[string]*node{}, network: &network{
			hasLossyStreams: hasLossyStreams, usual: quality{delay: time.Millisecond},
			links: map[[2]string]quality{}, cutOff: map[string]bool{}, hosts: map[string]*transport{},
		}}
		synctest.Test(t, func(*testing.T) {
			c.began = time.Now()
			for _, s := range p.steps {
				time.Sleep(s.at - time.Since(c.began))
				c.perform(s)
				synctest.Wait()
			}
			for _, n := range c.nodes {
				n.crash()
			}
			time.Sleep(time.Hour) // synctest requires that all goroutines end
		})
		return c.observations
	}
}

type cluster struct {
	plan
	network *network
	nodes   map[string]*node
	began   time.Time

	sync.Mutex
	observations []observation
}

func (c *cluster) observe(node, verb, subject, value string) {
	c.Lock()
	defer c.Unlock()
	c.observations = append(c.observations, observation{time.Since(c.began), node, verb, subject, value})
}

func (c *cluster) perform(s step) {
	switch n := c.nodes[s.node]; s.verb {
	case "start":
		n = startNode(c, s)
		c.nodes[s.node] = n
		n.calls.Go(func() { n.retryJoin(s.seeds) })
	case "join":
		n.calls.Go(func() { n.join([]string{s.arg}, true) })
	case "broadcast", "topic":
		n.gossip(s.text())
	case "event":
		check(n.serf.UserEvent(s.arg, []byte(s.payload), false))
	case "query":
		go n.followAnswers(s.arg, must(n.serf.Query(s.arg, []byte(s.payload), nil)))
	case "update":
		n.calls.Go(func() { n.update(s.arg) })
	case "leave":
		n.calls.Go(n.leave)
	case "crash":
		n.crash()
	case "measure", "end":
		c.observe("-", "sent", fmt.Sprint(c.network.packets.Swap(0)), fmt.Sprint(c.network.bytes.Swap(0)))
	default:
		c.changeNetwork(s)
	}
}

func (c *cluster) changeNetwork(s step) {
	c.network.Lock()
	defer c.network.Unlock()
	switch s.verb {
	case "quality":
		c.network.usual = s.link
	case "link":
		c.network.links[[2]string{c.nodes[s.node].host.address, c.nodes[s.arg].host.address}] = s.link
	case "partition":
		clear(c.network.cutOff)
		for name := range strings.SplitSeq(s.node, ",") {
			c.network.cutOff[c.nodes[name].host.address] = true
		}
	case "heal":
		clear(c.network.cutOff)
		clear(c.network.links)
	}
}

// A node is an application on Serf, or on memberlist alone. It ignores the errors of joins, updates
// and leaves: only their effects are measured.
type node struct {
	cluster   *cluster
	name      string
	host      *transport
	calls     sync.WaitGroup
	isLeaving atomic.Bool

	serf    *serf.Serf
	events  chan serf.Event
	joining chan struct{}

	list    *memberlist.Memberlist
	meta    atomic.Value
	members atomic.Int64
	seen    sync.Map
	queue   memberlist.TransmitLimitedQueue
}

func (p plan) goConfig(key byte) *memberlist.Config {
	config := memberlist.DefaultLANConfig()
	switch p.timing {
	case "local":
		config = memberlist.DefaultLocalConfig()
	case "fast":
		config.ProbeInterval, config.ProbeTimeout = 200*time.Millisecond, 100*time.Millisecond
		config.GossipInterval = 50 * time.Millisecond
	}
	config.DisableTcpPings = p.lacksTCPPings
	if key != 0 {
		config.SecretKey = bytes.Repeat([]byte{key}, 16)
	}
	if p.isOwnCluster { // as much of Config::own_cluster() as Go has
		config.Label, config.DeadNodeReclaimTime = ownLabel, time.Second
	}
	return config
}

func startNode(c *cluster, start step) *node {
	name, config := start.node, c.goConfig(start.key)
	n := &node{cluster: c, name: name, host: c.network.listen(start.arg)}
	config.Name, config.Transport, config.EnableCompression = name, n.host, c.compression
	config.Logger = log.New(io.Discard, "", 0)
	if !c.serf {
		n.meta.Store(firstMeta)
		n.queue.RetransmitMult = cmp.Or(c.queueMultiplier, config.RetransmitMult)
		n.queue.NumNodes = func() int { return int(n.members.Load()) }
		config.Delegate, config.Events = n, n
		n.list = must(memberlist.Create(config))
		return n
	}
	n.events, n.joining = make(chan serf.Event), make(chan struct{}, 1)
	go n.followSerf()
	outer := serf.DefaultConfig()
	outer.NodeName, outer.MemberlistConfig, outer.EventCh = name, config, n.events
	outer.Logger, outer.LogOutput = config.Logger, nil
	outer.ProtocolVersion, outer.Tags = 5, map[string]string{"v": firstMeta}
	n.serf = must(serf.Create(outer))
	return n
}

// retryJoin gives Go the meaning of Config::seeds: it tries the other seeds until one has answered,
// and again whenever the node is alone. Only the first join skips earlier events.
func (n *node) retryJoin(seeds []string) {
	seeds = slices.DeleteFunc(slices.Clone(seeds), func(seed string) bool { return seed == n.host.address })
	hasJoined, hadCompany := false, false
	for pause := time.Second; len(seeds) > 0 && !n.isLeaving.Load(); pause = min(2*pause, 30*time.Second) {
		hasCompany := n.hasCompany()
		if hadCompany && !hasCompany {
			pause = time.Second
		}
		hadCompany = hasCompany
		if !hasJoined || !hasCompany {
			hasJoined = n.join(seeds, !hasJoined) || hasJoined
		}
		select {
		case <-time.After(pause):
		case <-n.host.down:
			return
		}
	}
}

func (n *node) hasCompany() bool {
	if n.serf == nil {
		return n.list.NumMembers() > 1
	}
	return n.serf.Memberlist().NumMembers() > 1
}

// join reports whether a node has answered.
func (n *node) join(addresses []string, skipsOldEvents bool) bool {
	if n.serf == nil {
		reached, _ := n.list.Join(addresses)
		return reached > 0
	}
	// Serf's joins would queue at a mutex, and virtual time stands still while one waits there.
	n.joining <- struct{}{}
	reached, _ := n.serf.Join(addresses, skipsOldEvents)
	<-n.joining
	return reached > 0
}

func (n *node) update(meta string) {
	if n.serf == nil {
		n.meta.Store(meta)
		n.list.UpdateNode(gossipTimeout)
	} else {
		n.serf.SetTags(map[string]string{"v": meta})
	}
}

func (n *node) leave() {
	n.isLeaving.Store(true)
	if n.serf == nil {
		n.list.Leave(gossipTimeout)
	} else {
		n.serf.Leave()
	}
	n.crash()
}

// crash silences the node at once. It shuts down later, because Leave panics after Shutdown.
func (n *node) crash() {
	if n.host.isDown.Load() {
		return
	}
	n.host.Shutdown()
	go func() {
		n.calls.Wait()
		if n.serf == nil {
			n.list.Shutdown()
			return
		}
		n.serf.Shutdown()
		time.Sleep(time.Second) // for its last events
		n.events <- nil
	}()
}

func (n *node) observe(verb, subject, value string) {
	if !n.host.isDown.Load() {
		n.cluster.observe(n.name, verb, subject, value)
	}
}

func (n *node) followSerf() {
	for event := <-n.events; event != nil; event = <-n.events {
		switch event := event.(type) {
		case serf.UserEvent:
			n.observe("got", event.Name, "-")
		case *serf.Query:
			event.Respond(nil) // an answer that fails counts as missed
		case serf.MemberEvent:
			for _, member := range event.Members {
				if event.Type == serf.EventMemberJoin || event.Type == serf.EventMemberUpdate {
					n.observe("lists", member.Name, member.Tags["v"])
				} else {
					n.observe("drops", member.Name, event.Type.String())
				}
			}
		}
	}
}

func (n *node) followAnswers(query string, response *serf.QueryResponse) {
	for answer := range response.ResponseCh() {
		if !n.host.isDown.Load() {
			n.cluster.observe(answer.From, "got", query, "-")
		}
	}
}

func (n *node) gossip(text string) {
	n.seen.Store(nameIn(text), true)
	n.queue.QueueBroadcast(message(text))
}

func (n *node) NotifyMsg(data []byte) {
	text := string(data)
	if _, isOld := n.seen.LoadOrStore(nameIn(text), true); isOld {
		return
	}
	n.observe("got", nameIn(text), "-")
	if n.cluster.passesOn {
		n.gossip(text)
	}
}

func (n *node) GetBroadcasts(overhead, limit int) [][]byte {
	return n.queue.GetBroadcasts(overhead, limit)
}

func (n *node) NodeMeta(int) []byte             { return []byte(n.meta.Load().(string)) }
func (n *node) LocalState(bool) []byte          { return nil }
func (n *node) MergeRemoteState([]byte, bool)   {}
func (n *node) NotifyJoin(m *memberlist.Node)   { n.members.Add(1); n.NotifyUpdate(m) }
func (n *node) NotifyUpdate(m *memberlist.Node) { n.observe("lists", m.Name, string(m.Meta)) }
func (n *node) NotifyLeave(m *memberlist.Node)  { n.members.Add(-1); n.observe("drops", m.Name, "-") }

type message string

func (m message) Message() []byte                     { return []byte(m) }
func (message) Invalidates(memberlist.Broadcast) bool { return false }
func (message) UniqueBroadcast()                      {}
func (message) Finished()                             {}
