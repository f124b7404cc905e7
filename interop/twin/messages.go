package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The statements that send one message.
var (
	serfMessages  = []string{"event", "query"}
	plainMessages = []string{"broadcast", "topic"}
)

const (
	mostPayloadBytes = 450     // with its name and encoding, an event then fits Serf's 512 bytes
	mostLoadMessages = 100_000 // of one sender, in one flow or burst
)

func isMessage(verb string) bool {
	return slices.Contains(serfMessages, verb) || slices.Contains(plainMessages, verb)
}

// messageStatement plans single messages and loads, and reports whether it knows the statement.
func (p *planner) messageStatement(w []string) bool {
	switch {
	case matches(w, "payload _"):
		p.payloadBytes = int(p.number(w[1], 0, mostPayloadBytes))
	case matches(w, "queue-multiplier _"):
		p.queueMultiplier = int(p.number(w[1], 1, 100))
	case matches(w, "passing-on off"):
		p.passesOn = false
	case len(w) == 2 && isMessage(w[0]):
		p.send(w[0], w[1], false)
	case matches(w, "burst _ _ _") && isMessage(w[1]):
		p.sendLoad(w[1], p.known(w[2]), int(p.number(w[3], 1, mostLoadMessages)), 0)
	case matches(w, "flow _ _ _ for _") && isMessage(w[1]):
		digits, isRate := strings.CutSuffix(w[3], "/s")
		p.require(isRate, w[3]+" is not a rate such as 100/s")
		rate, length := p.number(digits, 1, 10_000), p.duration(w[5])
		p.sendLoad(w[1], p.known(w[2]), int(rate*length.Seconds()), length)
	default:
		return false
	}
	return true
}

// sendLoad lets the senders take turns until each has sent `count` messages. A message goes at a
// random moment of its turn, so that a flow does not keep step with the rounds of gossip.
func (p *planner) sendLoad(verb string, senders []string, count int, length time.Duration) {
	p.require(count >= 1 && count <= mostLoadMessages, fmt.Sprintf("a sender sends 1 to %d messages", mostLoadMessages))
	began, turns := p.now, count*len(senders)
	for turn := 0; turn < turns && p.err == nil; turn++ {
		progress := (float64(turn) + p.random.Float64()) / float64(turns)
		p.now = began + time.Duration(progress*float64(length))
		p.send(verb, senders[turn%len(senders)], true)
	}
	p.now = began + length
}

func (p *planner) send(verb, node string, isOfLoad bool) {
	p.require(p.serf == slices.Contains(serfMessages, verb), "Serf sends events and queries, and only Serf does")
	p.call(verb, node, p.freshWord())
	sent := &p.steps[len(p.steps)-1]
	sent.payload, sent.isOfLoad = p.drawPayload(), isOfLoad
}

// drawPayload returns random letters, because a repeated one would vanish in compression.
func (p *planner) drawPayload() string {
	letters := make([]byte, p.payloadBytes)
	for i := range letters {
		letters[i] = byte('a' + p.random.IntN(26))
	}
	return string(letters)
}

// text returns what a broadcast carries. Unlike an event, it has no field for its name.
func (s step) text() string {
	if s.payload == "" {
		return s.arg
	}
	return s.arg + " " + s.payload
}

// nameIn returns the name of the broadcast with this text.
func nameIn(text string) string {
	name, _, _ := strings.Cut(text, " ")
	return name
}
