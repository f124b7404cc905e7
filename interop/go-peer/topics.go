//go:build !plain

// Messages on topics: those that arrive become events.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"memberlist-cpp/cluster"
)

const interopTopic = "interop"

func (p *eventPrinter) printMessage(m cluster.Message) {
	p.print(withPayload(event{Event: "topic", Node: &m.Sender, Topic: &m.Topic, ToAll: &m.Broadcast}, m.Payload))
}

// sendOnTopic alternates between one message to each other member and one broadcast to all.
func sendOnTopic(node *cluster.Node, every time.Duration, logger *log.Logger, stop <-chan struct{}) {
	if every == 0 {
		return
	}
	self := node.LocalNode().Name
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for round := 1; ; round++ {
		select {
		case <-stop:
			return
		case <-ticker.C:
		}
		if round%2 == 0 {
			if err := node.Broadcast(interopTopic, "round", fmt.Appendf(nil, "topic from %s to all #%d", self, round)); err != nil {
				logger.Printf("[WARN] go-peer: broadcast on a topic: %v", err)
			}
			continue
		}
		for _, peer := range node.Members() {
			if peer.Name == self {
				continue
			}
			payload := fmt.Appendf(nil, "topic from %s to %s #%d", self, peer.Name, round)
			if err := node.Send(context.Background(), peer.Name, interopTopic, payload); err != nil {
				logger.Printf("[WARN] go-peer: message on a topic to %s: %v", peer.Name, err)
			}
		}
	}
}
