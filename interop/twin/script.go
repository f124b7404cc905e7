package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A script is a text in the language of README.md.
type script struct{ name, text string }

// statements returns the words of each line that is neither empty nor a comment.
func (s script) statements() (all [][]string) {
	for line := range strings.Lines(s.text) {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.Fields(line); len(words) > 0 {
			all = append(all, words)
		}
	}
	return all
}

// A step is one thing that a runner does. Both runners get the same steps.
type step struct {
	at              time.Duration
	verb, node, arg string
	link            quality
	setup                  // of the node
	payload         string // of a message, whose name is `arg`
	isOfLoad        bool   // the message belongs to a flow or a burst
}

// A setup has the settings in which the nodes of a script may differ.
type setup struct {
	key   byte     // the value of each of its bytes; 0: none
	seeds []string // addresses
}

const mostNodes = 250 // their addresses differ in one byte

// A plan is a script with its repetitions unrolled and its random times drawn.
type plan struct {
	seed              uint64
	timing            string
	serf, compression bool
	isOwnCluster      bool
	lacksTCPPings     bool
	passesOn          bool // receivers queue a delegate's broadcast that is new to them
	queueMultiplier   int  // of the delegates' queues; 0: that of the timing
	steps             []step
	runs              int
	goals             []goal
}

type planner struct {
	plan
	random       *rand.Rand
	now          time.Duration
	link         quality
	names        []string
	addresses    map[string]string
	running      map[string]bool
	next         setup // for new nodes
	setups       map[string]setup
	payloadBytes int // of the next messages
	err          error
}

func (s script) plan(seed uint64) (plan, error) {
	p := planner{
		plan:      plan{seed: seed, timing: "lan", compression: true, passesOn: true, runs: 100},
		random:    rand.New(rand.NewPCG(seed, 0)),
		link:      quality{delay: time.Millisecond},
		addresses: map[string]string{},
		running:   map[string]bool{},
		setups:    map[string]setup{},
	}
	for _, words := range s.statements() {
		if p.statement(words); p.err != nil {
			return plan{}, fmt.Errorf("%s: '%s': %w", s.name, strings.Join(words, " "), p.err)
		}
	}
	p.add("end", "-", "-")
	return p.plan, nil
}

// matches reports whether the words fit a pattern, in which _ stands for any word.
func matches(words []string, pattern string) bool {
	return slices.EqualFunc(words, strings.Fields(pattern), func(w, p string) bool { return p == "_" || p == w })
}

func (p *planner) statement(w []string) {
	switch {
	case matches(w, "serf"):
		p.serf = true
	case matches(w, "timing lan"), matches(w, "timing local"), matches(w, "timing fast"):
		p.timing = w[1]
	case matches(w, "own-cluster"):
		p.require(len(p.names) == 0, "it must precede the nodes")
		p.isOwnCluster, p.next.key = true, max(1, p.next.key)
	case matches(w, "key _"):
		p.next.key = byte(p.number(w[1], 1, 255))
	case matches(w, "seeds none"):
		p.next.seeds = nil
	case matches(w, "seeds _"):
		p.next.seeds = nil
		for _, name := range p.known(w[1]) {
			p.next.seeds = append(p.next.seeds, p.addresses[name])
		}
	case matches(w, "compression off"):
		p.compression = false
	case matches(w, "tcp-pings off"):
		p.lacksTCPPings = true
	case matches(w, "runs _"):
		p.runs = int(p.number(w[1], 1, 1e6))
	case matches(w, "expect _ at most _"), matches(w, "expect _ at most _ times go"),
		matches(w, "expect _ at most _ times default-go"):
		name, isOfTail := strings.CutPrefix(w[1], tailPrefix)
		p.require(slices.Contains(measures, measure(name)), "unknown measure")
		p.goals = append(p.goals, goal{measure: measure(name), bound: p.number(w[4], 0, 1e9),
			isRelative: len(w) > 5, isOfTail: isOfTail, usesDefaults: w[len(w)-1] == "default-go"})
	case matches(w, "measure"):
		p.add("measure", "-", "-")
	case matches(w, "run _"):
		p.now += p.duration(w[1])
	case len(w) > 2 && w[0] == "repeat":
		for range int(p.number(w[1], 1, 1000)) {
			for part := range strings.SplitSeq(strings.Join(w[2:], " "), ";") {
				p.statement(strings.Fields(part))
			}
		}
	default:
		p.require(p.nodeStatement(w) || p.messageStatement(w) || p.networkStatement(w), "unknown statement")
	}
}

func (p *planner) nodeStatement(w []string) bool {
	switch {
	case matches(w, "nodes _"):
		// Go nodes that start together would probe and gossip in lockstep for ever.
		for range int(p.number(w[1], 1, mostNodes)) {
			p.start(nodeName(len(p.names)), "")
			p.now += p.duration("0s..1s")
		}
	case matches(w, "grow"):
		p.start(nodeName(len(p.names)), "")
		p.join(p.names[len(p.names)-1], "a")
	case matches(w, "start _"), matches(w, "restart _"):
		p.start(w[1], p.addresses[w[1]])
	case matches(w, "start _ at _"):
		p.start(w[1], p.addresses[p.known(w[3])[0]])
	case matches(w, "mesh"):
		for i, name := range p.names {
			for _, seed := range p.names[:i] {
				p.join(name, seed)
			}
		}
	case matches(w, "join _ _"):
		for _, name := range p.known(w[1]) {
			p.join(name, w[2])
		}
	case matches(w, "update _"):
		p.call(w[0], w[1], p.freshWord())
	case matches(w, "leave _"), matches(w, "crash _"):
		p.call(w[0], w[1], "-")
		p.running[w[1]] = false
	default:
		return false
	}
	return true
}

func (p *planner) networkStatement(w []string) bool {
	switch {
	case matches(w, "partition _"):
		p.add("partition", strings.Join(p.known(w[1]), ","), "-")
	case matches(w, "heal"):
		p.add("heal", "-", "-")
	case matches(w, "delay _"):
		p.link.delay = p.duration(w[1])
		p.add("quality", "-", "-")
	case matches(w, "jitter _"):
		p.link.jitter = p.duration(w[1])
		p.add("quality", "-", "-")
	case matches(w, "loss _"):
		p.link.loss = p.number(w[1], 0, 100) / 100
		p.add("quality", "-", "-")
	case matches(w, "loss _ to _"):
		p.lose(p.names, p.known(w[3]), p.number(w[1], 0, 100)/100)
	case matches(w, "lose-packets _"):
		p.lose(p.names, p.known(w[1]), 1)
		p.lose(p.known(w[1]), p.names, 1)
	default:
		return false
	}
	return true
}

// nodeName counts from a to z, and goes on with aa.
func nodeName(index int) string {
	if index >= 26 {
		return nodeName(index/26-1) + nodeName(index%26)
	}
	return string(rune('a' + index))
}

func (p *planner) add(verb, node, arg string) {
	p.steps = append(p.steps, step{at: p.now, verb: verb, node: node, arg: arg, link: p.link, setup: p.setups[node]})
}

// freshWord returns a name for the next step's message or metadata, which no other step has.
func (p *planner) freshWord() string { return fmt.Sprint("m", len(p.steps)) }

func (p *planner) call(verb, node, arg string) {
	p.require(p.running[node], node+" is not running")
	p.add(verb, node, arg)
}

func (p *planner) join(node, seed string) { p.call("join", node, p.addresses[p.known(seed)[0]]) }

// start starts a node at an address, or at a new one if that is empty.
func (p *planner) start(name, address string) {
	p.require(len(name) <= 2 && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz") == "",
		"a name has one or two small letters")
	if address == "" {
		address = fmt.Sprintf("10.0.0.%d:%d", len(p.names)+1, port)
	}
	for _, other := range p.names {
		if other == name || p.addresses[other] == address {
			p.require(!p.running[other], other+" is still running")
			p.add("crash", other, "-") // it may still be leaving
		}
	}
	if !slices.Contains(p.names, name) {
		p.require(len(p.names) < mostNodes, "too many nodes")
		p.names, p.setups[name] = append(p.names, name), p.next
	}
	p.addresses[name], p.running[name] = address, true
	p.add("start", name, address)
}

func (p *planner) lose(senders, receivers []string, share float64) {
	link := quality{p.link.delay, p.link.jitter, share}
	for _, from := range senders {
		for _, to := range receivers {
			p.steps = append(p.steps, step{at: p.now, verb: "link", node: from, arg: to, link: link})
		}
	}
}

func (p *planner) known(list string) []string {
	names := strings.Split(list, ",")
	for _, name := range names {
		p.require(slices.Contains(p.names, name), "there is no node "+name)
	}
	return names
}

func (p *planner) number(word string, least, most float64) float64 {
	value, err := strconv.ParseFloat(strings.TrimSuffix(word, "%"), 64)
	if err == nil && value >= least && value <= most {
		return value
	}
	p.require(false, fmt.Sprintf("%s is not a number from %.0f to %.0f", word, least, most))
	return least
}

// duration reads "5s", or draws a time from "5s..2min".
func (p *planner) duration(word string) time.Duration {
	if first, last, isRange := strings.Cut(word, ".."); isRange {
		least := p.duration(first)
		return least + time.Duration(p.random.Float64()*float64(p.duration(last)-least))
	}
	value, err := time.ParseDuration(strings.Replace(word, "min", "m", 1))
	p.require(err == nil && value >= 0 && value <= time.Hour, word+" is not a time from 0s to 1h")
	return value
}

func (p *planner) require(holds bool, complaint string) {
	if !holds && p.err == nil {
		p.err = errors.New(complaint)
	}
}
