package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"sync/atomic"
	"time"

	"github.com/hashicorp/serf/serf"
)

const (
	guestName     = "guest"
	channelEvents = 65_536 // as many as our EventChannel holds
)

func guestConfig(s setup, events chan<- serf.Event) *serf.Config {
	config := serf.DefaultConfig()
	config.NodeName, config.ProtocolVersion = guestName, serf.ProtocolVersionMax
	config.EventCh, config.LogOutput = events, io.Discard
	base := config.MemberlistConfig
	base.BindAddr, base.BindPort, base.LogOutput = s.host, 0, io.Discard
	base.SecretKey = must(base64.StdEncoding.DecodeString(s.key))
	return config
}

func joinPool(s setup, config *serf.Config) *serf.Serf {
	node := must(serf.Create(config))
	must(node.Join([]string{s.address()}, true))
	return node
}

// serfGuest joins a pool. Its operation adds up the roles of the living members, and the events.
func serfGuest(s setup) operation {
	events := make(chan serf.Event, 64)
	go func() {
		for event := range events {
			if event.EventType() == serf.EventUser {
				succeeded.Add(1)
			}
		}
	}()
	node := joinPool(s, guestConfig(s, events))
	return func() int { return int(succeeded.Load()) + sumOfRoles(node) }
}

func sumOfRoles(node *serf.Serf) (sum int) {
	for _, member := range node.Members() {
		if member.Status == serf.StatusAlive {
			sum += len(member.Tags["role"])
		}
	}
	return sum
}

// quietConfig has no periodic push/pulls, whose time would count toward some task.
func quietConfig(s setup, events chan<- serf.Event) *serf.Config {
	config := guestConfig(s, events)
	config.MemberlistConfig.PushPullInterval = 0
	return config
}

// loopOverPool joins a pool. Its operation adds up the roles of the living members.
func loopOverPool(s setup) operation {
	node := joinPool(s, quietConfig(s, nil))
	return func() int { return sumOfRoles(node) }
}

// loopAfterChanges is like loopOverPool, but each operation first waits until a member has changed.
func loopAfterChanges(s setup) operation {
	events := make(chan serf.Event, channelEvents)
	node := joinPool(s, quietConfig(s, events))
	return func() int {
		timeout := time.AfterFunc(10*time.Second, func() { log.Fatal("rpc-peer: no member has changed") })
		defer timeout.Stop()
		for (<-events).EventType() != serf.EventMemberUpdate {
		}
		return sumOfRoles(node)
	}
}

// recordPool joins a pool, with a snapshot file at the path in the payload. Its operation returns
// the number of living members. At its end, it prints how many joins and failures it has read.
func recordPool(s setup) operation {
	var joins, failures atomic.Int64
	events := make(chan serf.Event, channelEvents)
	go func() {
		for event := range events {
			switch news, _ := event.(serf.MemberEvent); event.EventType() {
			case serf.EventMemberJoin:
				joins.Add(int64(len(news.Members)))
			case serf.EventMemberFailed:
				failures.Add(int64(len(news.Members)))
			}
		}
	}()
	config := quietConfig(s, events)
	config.SnapshotPath = string(s.payload)
	node := joinPool(s, config)
	atEndOfInput = func() {
		check(node.Shutdown())
		fmt.Printf("%d\n%d\n", joins.Load(), failures.Load())
	}
	return node.Memberlist().NumMembers
}

// findByRole joins a pool. Its operation counts the living members whose role is the payload.
func findByRole(s setup) operation {
	node, role := joinPool(s, quietConfig(s, nil)), string(s.payload)
	return func() int {
		var found []serf.Member
		for _, member := range node.Members() {
			if member.Status == serf.StatusAlive && member.Tags["role"] == role {
				found = append(found, member)
			}
		}
		return len(found)
	}
}
