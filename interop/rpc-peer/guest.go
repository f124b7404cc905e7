package main

import (
	"encoding/base64"
	"io"

	"github.com/hashicorp/serf/serf"
)

const guestName = "guest"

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
	return func() int {
		sum := int(succeeded.Load())
		for _, member := range node.Members() {
			if member.Status == serf.StatusAlive {
				sum += len(member.Tags["role"])
			}
		}
		return sum
	}
}

// findByRole joins a pool. Its operation counts the living members whose role is the payload.
func findByRole(s setup) operation {
	config := guestConfig(s, nil)
	config.MemberlistConfig.PushPullInterval = 0
	node, role := joinPool(s, config), string(s.payload)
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
